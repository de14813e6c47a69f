"""Partitions, triggers, rules, and what the plan lacks."""

from tests.system.consolidation.apply.case import CLIENTS, ApplyCase

PAYMENTS = CLIENTS + """
CREATE TABLE payment (id serial PRIMARY KEY, client_id int) PARTITION BY RANGE (id);
CREATE TABLE rest (client_id int REFERENCES client, id int NOT NULL);
ALTER TABLE payment ATTACH PARTITION rest DEFAULT;
CREATE FUNCTION book() RETURNS trigger LANGUAGE plpgsql AS
  $$ BEGIN UPDATE client SET name = concat(name, '+'); RETURN NULL; END $$;
"""
PAY = "INSERT INTO client (ref) VALUES ('a'); INSERT INTO payment (client_id) VALUES (1)"
PAYERS = "SELECT ref, name FROM payment JOIN client c ON c.id = client_id"


class CatalogTest(ApplyCase):
    def test_a_foreign_key_of_a_partition_is_translated_or_refused(self):
        self.create(PAYMENTS, "--references=payment.client_id=none")
        self.assertIn("payment.client_id has the foreign key rest_client_id_fkey", self.refused_start())
        self.plan("--unique=client.id=none")
        self.merged("INSERT INTO client (ref) VALUES ('own')")
        self.apply(PAY)
        self.check(PAYERS, ["a|"])
        self.apply("DELETE FROM payment; DELETE FROM client")
        self.check("SELECT ref FROM client", ["own"])

    def test_triggers_and_rules_fire_only_for_other_writers(self):
        self.create(PAYMENTS + """
            CREATE TRIGGER whole AFTER INSERT OR DELETE ON payment FOR EACH ROW EXECUTE FUNCTION book();
            CREATE TRIGGER "Part" AFTER INSERT ON rest FOR EACH ROW EXECUTE FUNCTION book();
            ALTER TABLE rest ENABLE ALWAYS TRIGGER "Part";
            CREATE RULE note AS ON INSERT TO payment DO ALSO UPDATE client SET name = concat(name, '+')""")
        modes = "SELECT oid, tgenabled FROM pg_trigger WHERE NOT tgisinternal ORDER BY 1"
        before = self.merged(modes)
        self.apply(PAY)
        self.check(PAYERS, ["a|+++"])
        self.apply("DELETE FROM payment")
        self.check(modes, before)
        self.assertEqual(self.merged("INSERT INTO payment VALUES (DEFAULT, 1);" + PAYERS), ["a|+++++++"])
        self.merged("CREATE TRIGGER extra AFTER UPDATE ON account EXECUTE FUNCTION book()")
        self.assertIn("--triggers=public.account.extra=skip", self.refused_start())

    def test_foreign_keys_are_checked_while_triggers_are_skipped(self):
        self.create(PAYMENTS + "CREATE TRIGGER book AFTER INSERT ON payment EXECUTE FUNCTION book()")
        self.merged("CREATE TABLE known (id int PRIMARY KEY); ALTER TABLE rest ADD FOREIGN KEY (id) REFERENCES known")
        self.apply(PAY, rejected=1)
        self.assertIn("rest_id_fkey", self.service.run("collisions"))

    def test_a_broken_trigger_rejects_only_its_rows(self):
        self.create(PAYMENTS, "--triggers=payment.log=fire")
        self.merged("""CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN DELETE FROM gone; END';
                       CREATE TRIGGER log AFTER INSERT ON payment EXECUTE FUNCTION log()""")
        self.apply(PAY, rejected=1)
        self.assertEqual(self.merged("SELECT ref FROM client"), ["a"])

    def test_verify_names_what_the_plan_neither_carries_nor_skips(self):
        self.create(PAYMENTS)
        self.apply(PAY)
        self.source("""CREATE TABLE refund (); ALTER TABLE client ADD age int;
                       ALTER TABLE rest ADD FOREIGN KEY (id) REFERENCES client""")
        verified = self.verify()
        self.assertEqual((verified.returncode, verified.stdout.splitlines()[:3]), (1, [
            "unplanned: eu has the column public.client.age",
            "unplanned: eu has a foreign key from public.payment.id to public.client",
            "unplanned: eu has the table public.refund"]))
        self.source("ALTER TABLE client DROP age")
        self.plan("--skip_tables=recorded,refund", "--references=payment.id=none")
        self.deliver([])
        self.check(PAYERS)

    def test_any_array_of_integers_counts_as_a_likely_reference(self):
        self.create(CLIENTS + "ALTER TABLE account ADD watchers int[], ADD scores bigint[]",
                    "--references=account.scores=none")
        said = self.refused_start()
        self.assertIn("public.account.watchers", said)
        self.assertNotIn("scores", said)
