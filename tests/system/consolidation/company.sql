-- A self-reference, a cycle, composite and UUID keys, an undeclared reference, partitions, and every supported type.
CREATE EXTENSION citext;
CREATE TYPE mood AS ENUM ('calm', 'very busy');
CREATE DOMAIN price AS numeric(8, 2);
CREATE DOMAIN moment AS timestamp(3);
CREATE DOMAIN clock AS time(0);
CREATE SCHEMA "Sales";

CREATE TABLE team (id serial PRIMARY KEY, name text NOT NULL UNIQUE, lead_id bigint);
CREATE TABLE person (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name text NOT NULL, team_id int NOT NULL REFERENCES team,
  boss_id bigint REFERENCES person, shout text GENERATED ALWAYS AS (upper(name)) STORED, tags text[]);
ALTER TABLE team ADD FOREIGN KEY (lead_id) REFERENCES person;
CREATE TABLE "Sales"."Order" (id uuid PRIMARY KEY, "Sold by" bigint, terms text, scan bytea, details jsonb);
CREATE TABLE shift (person_id bigint REFERENCES person, day date, PRIMARY KEY (day, person_id)) PARTITION BY HASH (day);
CREATE TABLE shift_0 PARTITION OF shift FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE shift_1 PARTITION OF shift FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE task (
  id serial PRIMARY KEY, person_id bigint, day date, FOREIGN KEY (person_id, day) REFERENCES shift (person_id, day));
CREATE TABLE word (a text, b text, meaning text, PRIMARY KEY (a, b));
CREATE TABLE sample (
  name text PRIMARY KEY, flag boolean, small smallint DEFAULT 7, big bigint, single real, double float8, free numeric,
  fixed numeric(30, 4), price price, padded char(4), words varchar(20), folded citext, mood mood, raw json, doc jsonb,
  markup xml, bytes bytea, day date, time6 time, time3 time(3), clock clock, stamp6 timestamp, stamp0 timestamp(0),
  moment moment, zoned timestamptz, span interval, host inet, net cidr, mac macaddr, ints int4range, bigs int8range,
  nums numrange, days daterange, stamps tsrange, zones tstzrange);

-- A table without a primary key, and types that arrive as text.
CREATE TABLE "Équipe member" (
  team_id int NOT NULL REFERENCES team, "who, exactly" bigint NOT NULL REFERENCES person, badge uuid UNIQUE,
  UNIQUE ("who, exactly", team_id));
CREATE EXTENSION hstore;
CREATE TYPE pair AS (a text, b int[]);
CREATE DOMAIN labels AS varchar(5)[];
CREATE DOMAIN fee AS money;
CREATE DOMAIN flag AS bit;
CREATE DOMAIN opening AS timetz;
CREATE TABLE exotic (
  name text PRIMARY KEY, texts text[] NOT NULL DEFAULT '{}', grid int[], floats float8[], blobs bytea[], moods mood[],
  moments timestamptz[], labels labels, terms tsvector, query tsquery, map hstore DEFAULT '', cost money DEFAULT 0,
  zoned timetz, one bit DEFAULT '0', bits varbit, pair pair, spot point, area polygon, ranges int4multirange,
  letter "char", span interval day to second, fee fee, flag flag, opening opening, n int);
