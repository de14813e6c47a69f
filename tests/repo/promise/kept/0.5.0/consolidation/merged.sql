SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;
CREATE SCHEMA daybook_tables;
COMMENT ON SCHEMA public IS '';
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE daybook_tables.checkpoint (
    format integer NOT NULL,
    token text DEFAULT "left"(md5((random())::text), 8) NOT NULL,
    "position" bigint DEFAULT 0 NOT NULL,
    event text DEFAULT ''::text NOT NULL,
    plan text DEFAULT '{}'::text NOT NULL
);
CREATE TABLE daybook_tables.decisions (
    id bigint NOT NULL,
    decided_at timestamp with time zone DEFAULT now() NOT NULL,
    author text NOT NULL,
    database_user text DEFAULT SESSION_USER NOT NULL,
    name text NOT NULL,
    same_as text,
    overrides text
);
ALTER TABLE daybook_tables.decisions ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME daybook_tables.decisions_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE TABLE daybook_tables.keys (
    name text NOT NULL COLLATE pg_catalog."C",
    state text NOT NULL,
    target text NOT NULL,
    owner text COLLATE pg_catalog."C",
    overrides text,
    CONSTRAINT keys_state_check CHECK ((state = ANY (ARRAY['r'::text, 'w'::text, 's'::text])))
);
CREATE VIEW daybook_tables.key_map AS
 SELECT ((keys.name)::jsonb ->> 0) AS source,
    ((keys.name)::jsonb ->> 1) AS table_name,
    (((keys.name)::jsonb - 0) - 0) AS source_key,
    (keys.target)::jsonb AS destination_key,
    (keys.state = 's'::text) AS same_as
   FROM daybook_tables.keys
  WHERE ((keys.state = 's'::text) OR ((keys.state = 'w'::text) AND (keys.owner IS NULL)));
CREATE TABLE daybook_tables.ranges (
    counter text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    low bigint NOT NULL,
    high bigint NOT NULL,
    target bigint NOT NULL
);
CREATE TABLE daybook_tables.sources (
    name text NOT NULL,
    prefix text
);
CREATE TABLE daybook_tables.waiting (
    name text NOT NULL COLLATE pg_catalog."C",
    address text COLLATE pg_catalog."C",
    cells text,
    reason text NOT NULL,
    obstacle text COLLATE pg_catalog."C",
    detail text NOT NULL,
    holder text,
    due boolean DEFAULT false NOT NULL
);
CREATE TABLE public.account (
    id integer NOT NULL,
    label text,
    client_id integer NOT NULL
);
CREATE SEQUENCE public.account_id_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE public.account_id_seq OWNED BY public.account.id;
CREATE TABLE public.client (
    id integer NOT NULL,
    ref text NOT NULL,
    name text
);
CREATE SEQUENCE public.client_id_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE public.client_id_seq OWNED BY public.client.id;
CREATE TABLE public.country (
    code text NOT NULL
);
CREATE TABLE public.staging (
    id integer NOT NULL,
    note text
);
CREATE SEQUENCE public.staging_id_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE public.staging_id_seq OWNED BY public.staging.id;
ALTER TABLE ONLY public.account ALTER COLUMN id SET DEFAULT nextval('public.account_id_seq'::regclass);
ALTER TABLE ONLY public.client ALTER COLUMN id SET DEFAULT nextval('public.client_id_seq'::regclass);
ALTER TABLE ONLY public.staging ALTER COLUMN id SET DEFAULT nextval('public.staging_id_seq'::regclass);
COPY daybook_tables.checkpoint (format, token, "position", event, plan) FROM stdin;
2	630910ee	13	baf0935d-d0cc-88ef-939d-7c867b4ffe3b@1799153563797258	{"tables":[{"name":"public.client","columns":[{"name":"id","sqlType":"integer","type":"INTEGER"},{"name":"ref","sqlType":"text","type":"TEXT"},{"name":"name","sqlType":"text","type":"TEXT","nullable":true}],"primaryKey":["id"]},{"name":"public.account","columns":[{"name":"id","sqlType":"integer","type":"INTEGER"},{"name":"label","sqlType":"text","type":"TEXT","nullable":true},{"name":"client_id","sqlType":"integer","type":"INTEGER"}],"primaryKey":["id"],"references":[{"columns":["client_id"],"table":"public.client","to":["id"]}]},{"name":"public.country","columns":[{"name":"code","sqlType":"text","type":"TEXT"}],"primaryKey":["code"],"mergeEqual":true},{"name":"public.staging","columns":[{"name":"id","sqlType":"integer","type":"INTEGER","numbering":"COMPACT"},{"name":"note","sqlType":"text","type":"TEXT","nullable":true}],"primaryKey":["id"]}],"skippedTables":["public.recorded"],"version":3}
\.
COPY daybook_tables.decisions (id, decided_at, author, database_user, name, same_as, overrides) FROM stdin;
1	2027-01-05 12:52:43.5758+00	operations	bos	["eu","public.client","41"]	["1"]	\N
2	2027-01-05 12:52:43.620976+00	sales	bos	["eu","public.client","42"]	\N	{"ref":"b2"}
\.
COPY daybook_tables.keys (name, state, target, owner, overrides) FROM stdin;
["eu","public.country","ES"]	s	["ES"]	[null,"public.country","ES"]	\N
["eu","public.staging","7"]	w	["1"]	\N	\N
["eu","public.client","44"]	r	["47"]	\N	\N
["eu","public.client","43"]	w	["46"]	\N	\N
["eu","public.account","3"]	w	["3"]	\N	\N
["eu","public.account","4"]	r	["4"]	\N	\N
["eu","public.client","46"]	w	["49"]	\N	\N
["eu","public.client","41"]	s	["1"]	[null,"public.client","1"]	\N
["eu","public.client","42"]	w	["45"]	\N	{"ref":"b2","ref(source)":"1ae601e1c25c04d8"}
["eu","public.account","2"]	w	["2"]	\N	\N
["eu","public.account","1"]	w	["1"]	\N	\N
\.
COPY daybook_tables.ranges (counter, source, low, high, target) FROM stdin;
client_id_seq	eu	1	46	4
account_id_seq	eu	1	4	1
\.
COPY daybook_tables.sources (name, prefix) FROM stdin;
eu	tables-eu
\.
COPY daybook_tables.waiting (name, address, cells, reason, obstacle, detail, holder, due) FROM stdin;
["eu","public.account","4"]	\N	{"client_id":"44","id":"4","label":"of d"}	parent	["eu","public.client","44"]		\N	f
["eu","public.client","44"]	\N	{"id":"44","name":"theirs","ref":"d"}	collision	[null,"public.client","3"]	client_ref_key	[null,"public.client","3"]	f
\.
COPY public.account (id, label, client_id) FROM stdin;
3	of c	46
1	of a	1
2	of b	45
\.
COPY public.client (id, ref, name) FROM stdin;
1	a	ours
2	b	ours
3	d	ours
46	c	theirs
49	f	to delete
45	b2	theirs
\.
COPY public.country (code) FROM stdin;
ES
FR
\.
COPY public.staging (id, note) FROM stdin;
1	truncated
\.
SELECT pg_catalog.setval('daybook_tables.decisions_id_seq', 2, true);
SELECT pg_catalog.setval('public.account_id_seq', 4, true);
SELECT pg_catalog.setval('public.client_id_seq', 49, true);
SELECT pg_catalog.setval('public.staging_id_seq', 1, true);
ALTER TABLE ONLY daybook_tables.checkpoint
    ADD CONSTRAINT checkpoint_pkey PRIMARY KEY (format);
ALTER TABLE ONLY daybook_tables.decisions
    ADD CONSTRAINT decisions_pkey PRIMARY KEY (id);
ALTER TABLE ONLY daybook_tables.keys
    ADD CONSTRAINT keys_pkey PRIMARY KEY (name);
ALTER TABLE ONLY daybook_tables.ranges
    ADD CONSTRAINT ranges_pkey PRIMARY KEY (counter, source, high);
ALTER TABLE ONLY daybook_tables.sources
    ADD CONSTRAINT sources_pkey PRIMARY KEY (name);
ALTER TABLE ONLY daybook_tables.sources
    ADD CONSTRAINT sources_prefix_key UNIQUE (prefix) DEFERRABLE;
ALTER TABLE ONLY daybook_tables.waiting
    ADD CONSTRAINT waiting_pkey PRIMARY KEY (name);
ALTER TABLE ONLY public.account
    ADD CONSTRAINT account_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.client
    ADD CONSTRAINT client_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.client
    ADD CONSTRAINT client_ref_key UNIQUE (ref);
ALTER TABLE ONLY public.country
    ADD CONSTRAINT country_pkey PRIMARY KEY (code);
ALTER TABLE ONLY public.staging
    ADD CONSTRAINT staging_pkey PRIMARY KEY (id);
CREATE INDEX keys_owner_idx ON daybook_tables.keys USING btree (owner) WHERE (owner IS NOT NULL);
CREATE INDEX ranges_counter_target_idx ON daybook_tables.ranges USING btree (counter, target);
CREATE INDEX waiting_address_idx ON daybook_tables.waiting USING btree (address) WHERE (address IS NOT NULL);
CREATE INDEX waiting_due_idx ON daybook_tables.waiting USING btree (due) WHERE due;
CREATE INDEX waiting_obstacle_idx ON daybook_tables.waiting USING btree (obstacle);
CREATE INDEX waiting_reason_idx ON daybook_tables.waiting USING btree (reason) WHERE (reason <> 'parent'::text);
ALTER TABLE ONLY public.account
    ADD CONSTRAINT account_client_id_fkey FOREIGN KEY (client_id) REFERENCES public.client(id) ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED;
REVOKE USAGE ON SCHEMA public FROM PUBLIC;
