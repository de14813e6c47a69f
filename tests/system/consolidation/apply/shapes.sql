-- Every kind of key and reference. A tag names a row in both databases.
CREATE TABLE country (code char(12) PRIMARY KEY, tag text);
CREATE TABLE team (
  id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, tag text NOT NULL UNIQUE, lead_id bigint,
  code char(12) REFERENCES country ON UPDATE CASCADE ON DELETE SET NULL);
CREATE TABLE person (
  id bigserial PRIMARY KEY, tag text, badge int NOT NULL UNIQUE, loud text GENERATED ALWAYS AS (upper(tag)) STORED,
  team_id int NOT NULL REFERENCES team ON DELETE CASCADE, boss_id bigint REFERENCES person ON DELETE SET NULL);
ALTER TABLE team ADD FOREIGN KEY (lead_id) REFERENCES person ON DELETE SET NULL DEFERRABLE INITIALLY DEFERRED;
CREATE TABLE profile (person_id bigint PRIMARY KEY REFERENCES person ON DELETE CASCADE, tag text);
CREATE TABLE "Order" (
  person_id bigint REFERENCES profile ON DELETE CASCADE, "line no" int, tag text, PRIMARY KEY (person_id, "line no"));
CREATE TABLE note (
  id uuid PRIMARY KEY, tag text, team_tag text REFERENCES team (tag) ON DELETE CASCADE, line int, person_id bigint,
  FOREIGN KEY (line, person_id) REFERENCES "Order" ("line no", person_id) ON DELETE CASCADE);

CREATE VIEW facts (tag, fact) AS
  SELECT tag, code::text FROM country
  UNION ALL SELECT t.tag, ROW(code, p.tag)::text FROM team t LEFT JOIN person p ON p.id = lead_id
  UNION ALL SELECT p.tag, ROW(p.badge, p.loud, t.tag, b.tag)::text
    FROM person p JOIN team t ON t.id = p.team_id LEFT JOIN person b ON b.id = p.boss_id
  UNION ALL SELECT f.tag, p.tag FROM profile f JOIN person p ON p.id = person_id
  UNION ALL SELECT o.tag, ROW("line no", p.tag)::text FROM "Order" o JOIN person p ON p.id = person_id
  UNION ALL SELECT n.tag, ROW(n.id, team_tag, line, p.tag)::text FROM note n LEFT JOIN person p ON p.id = person_id;
