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
COMMENT ON SCHEMA public IS '';
CREATE FUNCTION public.record() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN INSERT INTO recorded (change) VALUES (json_build_array(TG_ARGV[0], OLD, NEW)); RETURN NULL; END $$;
SET default_tablespace = '';
SET default_table_access_method = heap;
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
CREATE TABLE public.recorded (
    n integer NOT NULL,
    change json
);
CREATE SEQUENCE public.recorded_n_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE public.recorded_n_seq OWNED BY public.recorded.n;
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
ALTER TABLE ONLY public.recorded ALTER COLUMN n SET DEFAULT nextval('public.recorded_n_seq'::regclass);
ALTER TABLE ONLY public.staging ALTER COLUMN id SET DEFAULT nextval('public.staging_id_seq'::regclass);
COPY public.account (id, label, client_id) FROM stdin;
1	of a	41
2	of b	42
3	of c	43
4	of d	44
5	unapplied	43
\.
COPY public.client (id, ref, name) FROM stdin;
41	a	theirs
42	b	theirs
43	c	theirs
44	d	theirs
46	f	to delete
\.
COPY public.country (code) FROM stdin;
ES
\.
COPY public.recorded (n, change) FROM stdin;
\.
COPY public.staging (id, note) FROM stdin;
\.
SELECT pg_catalog.setval('public.account_id_seq', 1, false);
SELECT pg_catalog.setval('public.client_id_seq', 1, false);
SELECT pg_catalog.setval('public.recorded_n_seq', 14, true);
SELECT pg_catalog.setval('public.staging_id_seq', 1, false);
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
CREATE TRIGGER "A" AFTER INSERT OR DELETE OR UPDATE ON public.account FOR EACH ROW EXECUTE FUNCTION public.record('account');
CREATE TRIGGER "A" AFTER INSERT OR DELETE OR UPDATE ON public.client FOR EACH ROW EXECUTE FUNCTION public.record('client');
CREATE TRIGGER "A" AFTER INSERT OR DELETE OR UPDATE ON public.country FOR EACH ROW EXECUTE FUNCTION public.record('country');
CREATE TRIGGER "A" AFTER INSERT OR DELETE OR UPDATE ON public.staging FOR EACH ROW EXECUTE FUNCTION public.record('staging');
ALTER TABLE ONLY public.account
    ADD CONSTRAINT account_client_id_fkey FOREIGN KEY (client_id) REFERENCES public.client(id) ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED;
REVOKE USAGE ON SCHEMA public FROM PUBLIC;
