-- What the connector needs in the database of BOS. Run it as a superuser: psql --file=database.sql bos_uk
-- PostgreSQL must run with wal_level=logical.
BEGIN;
SET LOCAL lock_timeout = '2s';
CREATE ROLE daybook LOGIN REPLICATION;
CREATE TABLE dbz_signal (id varchar(64) PRIMARY KEY, type varchar(32) NOT NULL, data varchar(2048));

GRANT SELECT ON clients_client, core_address, core_bank, core_bankaccount, beneficiaries_beneficiary, beneficiaries_alias,
  beneficiaries_email, beneficiaries_regulatory, dbz_signal TO daybook;
GRANT INSERT ON dbz_signal TO daybook;

CREATE PUBLICATION daybook FOR TABLE
  clients_client, core_address, core_bank, core_bankaccount, beneficiaries_beneficiary, beneficiaries_alias,
  beneficiaries_email, beneficiaries_regulatory, dbz_signal;

-- A published table without a usable replica identity refuses the application's updates and deletions. EXPLAIN fails for
-- such a table, which rolls everything back. Give the table a primary key and REPLICA IDENTITY DEFAULT then.
DO $$ DECLARE t regclass; BEGIN
  FOR t IN SELECT c.oid FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid
    JOIN pg_class c ON prrelid IN (c.oid, pg_partition_root(c.oid)) WHERE pubname = 'daybook' AND relkind = 'r'
  LOOP EXECUTE format('EXPLAIN DELETE FROM ONLY %s', t); END LOOP;
END $$;
COMMIT;
