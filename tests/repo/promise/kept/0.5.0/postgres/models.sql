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
CREATE SCHEMA wallets_balances_v1;
COMMENT ON SCHEMA wallets_balances_v1 IS 'Daybook read model balances.v1, kSchema 2d06800538d394c2';
CREATE SCHEMA wallets_daybook;
CREATE SCHEMA wallets_totals_v1;
COMMENT ON SCHEMA wallets_totals_v1 IS 'Daybook read model totals.v1, kSchema e6187afb7bd9db20';
CREATE SCHEMA wallets_totals_v2;
COMMENT ON SCHEMA wallets_totals_v2 IS 'Daybook read model totals.v2, kSchema e6187afb7bd9db20';
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE wallets_balances_v1.daybook_checkpoints (
    partition integer NOT NULL,
    mark text NOT NULL,
    events bigint NOT NULL,
    parked_stamp text NOT NULL,
    log_end bigint,
    error text NOT NULL
);
CREATE TABLE wallets_balances_v1.daybook_folds (
    name text NOT NULL,
    value text NOT NULL
);
CREATE TABLE wallets_balances_v1.daybook_parked (
    partition integer NOT NULL,
    command bigint NOT NULL,
    "position" bigint NOT NULL,
    stream bytea NOT NULL,
    key bytea NOT NULL,
    recorded_at_us bigint,
    why text NOT NULL
);
CREATE TABLE wallets_balances_v1.wallet (
    id text NOT NULL,
    version bigint NOT NULL,
    daybook_state bytea,
    cents bigint DEFAULT '0'::bigint,
    "user" text DEFAULT ''::text,
    "order" numeric(20,0) DEFAULT '0'::numeric,
    "limit" bigint DEFAULT '0'::bigint,
    xmin_ integer DEFAULT 0,
    ratio double precision DEFAULT '0'::double precision,
    weight real DEFAULT '0'::real,
    "default" boolean DEFAULT false,
    photo bytea DEFAULT '\x'::bytea,
    tier text DEFAULT 'TIER_UNSPECIFIED'::text,
    "nickName" text,
    "when" timestamp with time zone,
    address jsonb,
    labels jsonb DEFAULT '[]'::jsonb,
    counts jsonb DEFAULT '{}'::jsonb
);
COMMENT ON COLUMN wallets_balances_v1.wallet.cents IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet."user" IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet."order" IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet."limit" IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet.xmin_ IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet.ratio IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet.weight IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet."default" IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet.photo IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet.tier IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet."nickName" IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet."when" IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet.address IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet.labels IS 'Written by Daybook';
COMMENT ON COLUMN wallets_balances_v1.wallet.counts IS 'Written by Daybook';
CREATE TABLE wallets_daybook.models (
    name text NOT NULL,
    served bigint NOT NULL,
    is_removed boolean NOT NULL
);
CREATE TABLE wallets_totals_v1.daybook_blanks (
    partition integer NOT NULL,
    last bigint NOT NULL,
    positions bigint[] NOT NULL
);
CREATE TABLE wallets_totals_v1.daybook_checkpoints (
    partition integer NOT NULL,
    mark text NOT NULL,
    events bigint NOT NULL,
    parked_stamp text NOT NULL,
    log_end bigint,
    error text NOT NULL
);
CREATE TABLE wallets_totals_v1.daybook_folds (
    name text NOT NULL,
    value text NOT NULL
);
CREATE TABLE wallets_totals_v1.daybook_parked (
    partition integer NOT NULL,
    command bigint NOT NULL,
    "position" bigint NOT NULL,
    stream bytea NOT NULL,
    key bytea NOT NULL,
    recorded_at_us bigint,
    why text NOT NULL
);
CREATE TABLE wallets_totals_v1.entry (
    id text,
    revision bigint,
    cents integer
);
CREATE TABLE wallets_totals_v1.total (
    cents bigint,
    deposits bigint
);
CREATE TABLE wallets_totals_v2.daybook_blanks (
    partition integer NOT NULL,
    last bigint NOT NULL,
    positions bigint[] NOT NULL
);
CREATE TABLE wallets_totals_v2.daybook_checkpoints (
    partition integer NOT NULL,
    mark text NOT NULL,
    events bigint NOT NULL,
    parked_stamp text NOT NULL,
    log_end bigint,
    error text NOT NULL
);
CREATE TABLE wallets_totals_v2.daybook_folds (
    name text NOT NULL,
    value text NOT NULL
);
CREATE TABLE wallets_totals_v2.daybook_parked (
    partition integer NOT NULL,
    command bigint NOT NULL,
    "position" bigint NOT NULL,
    stream bytea NOT NULL,
    key bytea NOT NULL,
    recorded_at_us bigint,
    why text NOT NULL
);
CREATE TABLE wallets_totals_v2.entry (
    id text,
    revision bigint,
    cents integer,
    CONSTRAINT positive CHECK ((cents > 0))
);
CREATE TABLE wallets_totals_v2.total (
    cents bigint,
    deposits bigint
);
CREATE TABLE wallets_totals_v2.wallet (
    id text NOT NULL,
    version bigint NOT NULL,
    daybook_state bytea,
    cents bigint DEFAULT '0'::bigint,
    "user" text DEFAULT ''::text,
    "order" numeric(20,0) DEFAULT '0'::numeric,
    "limit" bigint DEFAULT '0'::bigint,
    xmin_ integer DEFAULT 0,
    ratio double precision DEFAULT '0'::double precision,
    weight real DEFAULT '0'::real,
    "default" boolean DEFAULT false,
    photo bytea DEFAULT '\x'::bytea,
    tier text DEFAULT 'TIER_UNSPECIFIED'::text,
    "nickName" text,
    "when" timestamp with time zone,
    address jsonb,
    labels jsonb DEFAULT '[]'::jsonb,
    counts jsonb DEFAULT '{}'::jsonb
);
COMMENT ON COLUMN wallets_totals_v2.wallet.cents IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet."user" IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet."order" IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet."limit" IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet.xmin_ IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet.ratio IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet.weight IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet."default" IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet.photo IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet.tier IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet."nickName" IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet."when" IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet.address IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet.labels IS 'Written by Daybook';
COMMENT ON COLUMN wallets_totals_v2.wallet.counts IS 'Written by Daybook';
COPY wallets_balances_v1.daybook_checkpoints (partition, mark, events, parked_stamp, log_end, error) FROM stdin;
1	1:76139df2d6a0290d250dc02b3a181d43	1	f18fefa008cf75ed	1	
0	6:791c95253c2ba80eaa3d920bfeb9d71f	6	f18fefa008cf75ed	6	
\.
COPY wallets_balances_v1.daybook_folds (name, value) FROM stdin;
fold wallet	0
member google.protobuf.Timestamp 1	seconds int64
member google.protobuf.Timestamp 2	nanos int32
member wallets.v1.Address 1	city string
member wallets.v1.Address 2	code uint64
member wallets.v1.Tier 0	TIER_UNSPECIFIED
member wallets.v1.Tier 1	TIER_GOLD
member wallets.v1.WalletState 1	id string
member wallets.v1.WalletState 10	default bool
member wallets.v1.WalletState 11	photo bytes
member wallets.v1.WalletState 12	tier enum
member wallets.v1.WalletState 13	nickName string optional
member wallets.v1.WalletState 14	when message optional
member wallets.v1.WalletState 15	address message optional
member wallets.v1.WalletState 16	labels string repeated
member wallets.v1.WalletState 17	counts message map
member wallets.v1.WalletState 2	version uint64
member wallets.v1.WalletState 3	cents int64
member wallets.v1.WalletState 4	user string
member wallets.v1.WalletState 5	order uint64
member wallets.v1.WalletState 6	limit uint32
member wallets.v1.WalletState 7	xmin int32
member wallets.v1.WalletState 8	ratio double
member wallets.v1.WalletState 9	weight float
member wallets.v1.WalletState.CountsEntry 1	key string
member wallets.v1.WalletState.CountsEntry 2	value int64
splits wallet	d0a66a65c7528968
state wallet	wallets.v1.WalletState
type wallets.v1.WalletState 12	wallets.v1.Tier
type wallets.v1.WalletState 14	google.protobuf.Timestamp
type wallets.v1.WalletState 15	wallets.v1.Address
type wallets.v1.WalletState 17	wallets.v1.WalletState.CountsEntry
build ba5b4b3122ce8ccb5a2956d2778eb97db1bbb5f2	
sample ba5b4b3122ce8ccb5a2956d2778eb97db1bbb5f2	done
\.
COPY wallets_balances_v1.daybook_parked (partition, command, "position", stream, key, recorded_at_us, why) FROM stdin;
\.
COPY wallets_balances_v1.wallet (id, version, daybook_state, cents, "user", "order", "limit", xmin_, ratio, weight, "default", photo, tier, "nickName", "when", address, labels, counts) FROM stdin;
b	1	\\x8d5f7676f956849c180a	10		0	0	0	0	0	f	\\x	TIER_UNSPECIFIED	\N	\N	\N	[]	{}
c	1	\\x8d5f7676f956849c180a	10		0	0	0	0	0	f	\\x	TIER_UNSPECIFIED	\N	\N	\N	[]	{}
d	1	\\x8d5f7676f956849c180a	10		0	0	0	0	0	f	\\x	TIER_UNSPECIFIED	\N	\N	\N	[]	{}
a	2	\\x8d5f7676f956849c180a22164f2748617261205c2022c38922207b2c7d20f09f998228ffffffffffffffffff0130ffffffff0f3880808080f8ffffffff0141343333333333d33f4d000080ff50015a0400ff5c2260016a044e554c4c720b08bffb9ecd06108094ef3a7a120a054bc3b66c6e10ffffffffffffffffff01820101618201032262228a010e0a01781080808080808080808001	10	O'Hara \\ "É" {,} 🙂	18446744073709551615	4294967295	-2147483648	0.30000000000000004	-Infinity	t	\\x00ff5c22	TIER_GOLD	NULL	2026-03-04 05:06:07.123456+00	{"city": "Köln", "code": 18446744073709551615}	["a", "\\"b\\""]	{"x": -9223372036854775808}
p2	1	\\x8d5f7676f956849c1805	5		0	0	0	0	0	f	\\x	TIER_UNSPECIFIED	\N	\N	\N	[]	{}
p1	1	\\x8d5f7676f956849c18fbffffffffffffffff01	-5		0	0	0	0	0	f	\\x	TIER_UNSPECIFIED	\N	\N	\N	[]	{}
\.
COPY wallets_daybook.models (name, served, is_removed) FROM stdin;
totals.v1	0	f
balances.v1	0	f
totals.v2	1	f
\.
COPY wallets_totals_v1.daybook_blanks (partition, last, positions) FROM stdin;
\.
COPY wallets_totals_v1.daybook_checkpoints (partition, mark, events, parked_stamp, log_end, error) FROM stdin;
1	1:76139df2d6a0290d250dc02b3a181d43	1	d3869b79e1f8795d	1	
0	6:791c95253c2ba80eaa3d920bfeb9d71f	6	d3869b79e1f8795d	6	
\.
COPY wallets_totals_v1.daybook_folds (name, value) FROM stdin;
build ba5b4b3122ce8ccb5a2956d2778eb97db1bbb5f2	
sample ba5b4b3122ce8ccb5a2956d2778eb97db1bbb5f2	done
\.
COPY wallets_totals_v1.daybook_parked (partition, command, "position", stream, key, recorded_at_us, why) FROM stdin;
\.
COPY wallets_totals_v1.entry (id, revision, cents) FROM stdin;
a	1	10
b	1	10
c	1	10
d	1	10
p2	1	5
p1	1	-5
\.
COPY wallets_totals_v1.total (cents, deposits) FROM stdin;
40	6
\.
COPY wallets_totals_v2.daybook_blanks (partition, last, positions) FROM stdin;
\.
COPY wallets_totals_v2.daybook_checkpoints (partition, mark, events, parked_stamp, log_end, error) FROM stdin;
1	1:76139df2d6a0290d250dc02b3a181d43	1	5349942ca3ecf0b8	1	
0	6:791c95253c2ba80eaa3d920bfeb9d71f	5	3a166e2a74ce20f1	6	
-2		0		\N	closed to Daybook 0.4.0: a part of a command is parked
\.
COPY wallets_totals_v2.daybook_folds (name, value) FROM stdin;
fold wallet	0
member google.protobuf.Timestamp 1	seconds int64
member google.protobuf.Timestamp 2	nanos int32
member wallets.v1.Address 1	city string
member wallets.v1.Address 2	code uint64
member wallets.v1.Tier 0	TIER_UNSPECIFIED
member wallets.v1.Tier 1	TIER_GOLD
member wallets.v1.WalletState 1	id string
member wallets.v1.WalletState 10	default bool
member wallets.v1.WalletState 11	photo bytes
member wallets.v1.WalletState 12	tier enum
member wallets.v1.WalletState 13	nickName string optional
member wallets.v1.WalletState 14	when message optional
member wallets.v1.WalletState 15	address message optional
member wallets.v1.WalletState 16	labels string repeated
member wallets.v1.WalletState 17	counts message map
member wallets.v1.WalletState 2	version uint64
member wallets.v1.WalletState 3	cents int64
member wallets.v1.WalletState 4	user string
member wallets.v1.WalletState 5	order uint64
member wallets.v1.WalletState 6	limit uint32
member wallets.v1.WalletState 7	xmin int32
member wallets.v1.WalletState 8	ratio double
member wallets.v1.WalletState 9	weight float
member wallets.v1.WalletState.CountsEntry 1	key string
member wallets.v1.WalletState.CountsEntry 2	value int64
splits wallet	d0a66a65c7528968
state wallet	wallets.v1.WalletState
type wallets.v1.WalletState 12	wallets.v1.Tier
type wallets.v1.WalletState 14	google.protobuf.Timestamp
type wallets.v1.WalletState 15	wallets.v1.Address
type wallets.v1.WalletState 17	wallets.v1.WalletState.CountsEntry
build ba5b4b3122ce8ccb5a2956d2778eb97db1bbb5f2	
sample ba5b4b3122ce8ccb5a2956d2778eb97db1bbb5f2	done
\.
COPY wallets_totals_v2.daybook_parked (partition, command, "position", stream, key, recorded_at_us, why) FROM stdin;
0	5	6	\\x77616c6c65742f7031	\\x77616c6c65742f7031	1799153538348349	totals.v2 at position 6 of partition 0, stream wallet/p1 revision 1, type wallets.v1.Deposited: PostgreSQL: new row for relation "entry" violates check constraint "positive" (SQLSTATE 23514)
\.
COPY wallets_totals_v2.entry (id, revision, cents) FROM stdin;
a	1	10
b	1	10
c	1	10
d	1	10
p2	1	5
\.
COPY wallets_totals_v2.total (cents, deposits) FROM stdin;
45	5
\.
COPY wallets_totals_v2.wallet (id, version, daybook_state, cents, "user", "order", "limit", xmin_, ratio, weight, "default", photo, tier, "nickName", "when", address, labels, counts) FROM stdin;
b	1	\\x8d5f7676f956849c180a	10		0	0	0	0	0	f	\\x	TIER_UNSPECIFIED	\N	\N	\N	[]	{}
c	1	\\x8d5f7676f956849c180a	10		0	0	0	0	0	f	\\x	TIER_UNSPECIFIED	\N	\N	\N	[]	{}
a	2	\\x8d5f7676f956849c180a22164f2748617261205c2022c38922207b2c7d20f09f998228ffffffffffffffffff0130ffffffff0f3880808080f8ffffffff0141343333333333d33f4d000080ff50015a0400ff5c2260016a044e554c4c720b08bffb9ecd06108094ef3a7a120a054bc3b66c6e10ffffffffffffffffff01820101618201032262228a010e0a01781080808080808080808001	10	O'Hara \\ "É" {,} 🙂	18446744073709551615	4294967295	-2147483648	0.30000000000000004	-Infinity	t	\\x00ff5c22	TIER_GOLD	NULL	2026-03-04 05:06:07.123456+00	{"city": "Köln", "code": 18446744073709551615}	["a", "\\"b\\""]	{"x": -9223372036854775808}
d	1	\\x8d5f7676f956849c180a	10		0	0	0	0	0	f	\\x	TIER_UNSPECIFIED	\N	\N	\N	[]	{}
p2	1	\\x8d5f7676f956849c1805	5		0	0	0	0	0	f	\\x	TIER_UNSPECIFIED	\N	\N	\N	[]	{}
\.
ALTER TABLE ONLY wallets_balances_v1.daybook_checkpoints
    ADD CONSTRAINT daybook_checkpoints_pkey PRIMARY KEY (partition);
ALTER TABLE ONLY wallets_balances_v1.daybook_folds
    ADD CONSTRAINT daybook_folds_pkey PRIMARY KEY (name);
ALTER TABLE ONLY wallets_balances_v1.daybook_parked
    ADD CONSTRAINT daybook_parked_pkey PRIMARY KEY (partition, command, "position");
ALTER TABLE ONLY wallets_balances_v1.wallet
    ADD CONSTRAINT wallet_pkey PRIMARY KEY (id);
ALTER TABLE ONLY wallets_daybook.models
    ADD CONSTRAINT models_pkey PRIMARY KEY (name);
ALTER TABLE ONLY wallets_totals_v1.daybook_blanks
    ADD CONSTRAINT daybook_blanks_pkey PRIMARY KEY (partition, last);
ALTER TABLE ONLY wallets_totals_v1.daybook_checkpoints
    ADD CONSTRAINT daybook_checkpoints_pkey PRIMARY KEY (partition);
ALTER TABLE ONLY wallets_totals_v1.daybook_folds
    ADD CONSTRAINT daybook_folds_pkey PRIMARY KEY (name);
ALTER TABLE ONLY wallets_totals_v1.daybook_parked
    ADD CONSTRAINT daybook_parked_pkey PRIMARY KEY (partition, command, "position");
ALTER TABLE ONLY wallets_totals_v2.daybook_blanks
    ADD CONSTRAINT daybook_blanks_pkey PRIMARY KEY (partition, last);
ALTER TABLE ONLY wallets_totals_v2.daybook_checkpoints
    ADD CONSTRAINT daybook_checkpoints_pkey PRIMARY KEY (partition);
ALTER TABLE ONLY wallets_totals_v2.daybook_folds
    ADD CONSTRAINT daybook_folds_pkey PRIMARY KEY (name);
ALTER TABLE ONLY wallets_totals_v2.daybook_parked
    ADD CONSTRAINT daybook_parked_pkey PRIMARY KEY (partition, command, "position");
ALTER TABLE ONLY wallets_totals_v2.wallet
    ADD CONSTRAINT wallet_pkey PRIMARY KEY (id);
