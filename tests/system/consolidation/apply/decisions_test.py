"""Collisions, rejected rows, the destination's own writers, and `verify`."""

import re

from stack.tables import uri
from tests.system.consolidation.apply.case import ACCOUNTS, CLIENTS, ApplyCase


class DecisionsTest(ApplyCase):
    def test_collisions_are_listed_and_decisions_last(self):
        self.create(CLIENTS)
        self.merged("INSERT INTO client (ref, name) VALUES ('a', 'ours'), ('b', 'ours')")
        self.apply("""INSERT INTO client VALUES (41, 'a', 'theirs'), (42, 'b', 'theirs'), (43, 'c', 'theirs');
                      INSERT INTO account VALUES (1, 'x', 41), (2, 'y', 41), (3, 'z', 42)""", collision=2, parent=3)
        self.assertIn('eu public.client 41 collides with public.client 1 on client_ref_key\n'
                      '  source:      {"id":"41","name":"theirs","ref":"a"}\n'
                      '  destination: {"id":"1","name":"ours","ref":"a"}\n'
                      '  rows waiting behind it: 2\n', self.service.run("collisions"))
        self.assertIn('tables_waiting_rows{reason="collision"} 2', self.page("/metrics"))
        for arguments, message in {"41 --same_as=99": "has no row", "43 --same_as=1": "is not waiting", "41": "usage",
                                   "41 --set=ref=c": "nothing was changed", "41 --set=rf=d": "the columns are",
                                   "41 --set=id=9": "cannot change a key", "x --same_as=1": "invalid input"}.items():
            self.assertIn(message, self.refusal("resolve", "eu", "client", *arguments.split()))
        self.service.run("resolve", "eu", "client", " 041", "--same_as=1", "--author=operations")
        self.service.run("resolve", "eu", "public.client", "42", "--set=ref=b,2", "--author=sales")
        self.settle()
        self.check(ACCOUNTS, ["x|a", "y|a", "z|b,2"])
        self.assertEqual(self.merged("SELECT author, same_as, overrides FROM daybook_tables.decisions ORDER BY id"),
                         ['operations|["1"]|', 'sales||{"ref":"b,2"}'])
        self.assertEqual(self.merged("SELECT * FROM daybook_tables.key_map WHERE same_as"),
                         ['eu|public.client|["41"]|["1"]|t'])
        self.apply("UPDATE client SET name = 'new'")
        self.check("SELECT ref, name FROM client ORDER BY 1", ["a|ours", "b|ours", "b,2|new", "c|new"])
        self.apply("DELETE FROM client")
        self.check("SELECT ref, name FROM client ORDER BY 1", ["a|ours", "b|ours"])
        self.assertEqual(self.merged("SELECT overrides FROM daybook_tables.decisions"), ["", ""])

    def test_only_force_accepts_a_row_other_than_the_colliding_one(self):
        self.create("CREATE TABLE tag (name text PRIMARY KEY)")
        self.merged("INSERT INTO tag VALUES (''), ('a'), ('b')")
        self.apply("INSERT INTO tag VALUES (''), ('a')", collision=2)
        self.assertIn("collides with public.tag a", self.refusal("resolve", "eu", "tag", "a", "--same_as=b"))
        self.assertIn("is now public.tag b", self.service.run("resolve", "eu", "tag", "a", "--same_as=b", "--force"))
        self.assertIn("is now public.tag ''", self.service.run("resolve", "eu", "tag", "", '--same_as=[""]'))

    def test_verify_refuses_an_unknown_source(self):
        self.create(CLIENTS)
        self.deliver([])
        self.assertIn("sources are: eu", self.refusal("verify", f"--from=gb={uri(self.postgres, 'eu')}"))

    def test_children_follow_a_natural_key_instead_of_joining_a_stranger(self):
        self.create("""CREATE TABLE item (maker text, n int, code text UNIQUE, PRIMARY KEY (maker, n));
                       CREATE TABLE part (id serial PRIMARY KEY, maker text, n int, code text REFERENCES item (code),
                                          FOREIGN KEY (maker, n) REFERENCES item)""")
        self.merged("INSERT INTO item VALUES ('m', 1, 'a'), ('m', 2, 'ours')")
        self.apply("""INSERT INTO item VALUES ('m', 1, 'a'), ('m', 2, 'b');
                      INSERT INTO part (maker, n, code) TABLE item""", collision=2, parent=2)
        self.service.run("resolve", "eu", "item", "m", "1", '--set={"n": 3, "code": "c"}')
        self.service.run("resolve", "eu", "item", "m,2", "--same_as=m, 2")
        self.settle()
        self.check("SELECT n, code FROM part ORDER BY 1", ["2|ours", "3|c"])

    def test_a_row_stays_while_another_is_the_same_as_it(self):
        self.create(CLIENTS)
        self.merged("CREATE UNIQUE INDEX folded ON client (lower(ref)) WHERE name IS NULL")
        self.apply("INSERT INTO client (ref) VALUES ('a'), ('A')", collision=1)
        self.assertIn("2 collides with public.client 1 on folded", self.service.run("collisions"))
        self.service.run("resolve", "eu", "client", "2", "--same_as=1")
        self.apply("DELETE FROM client WHERE id = 1", referenced=1)
        self.check("SELECT ref FROM client", ["a"])
        self.assertRegex(self.verify().stdout, "kept: eu public.client 1,.*eu public.client 2.*Overwrite")
        self.assertIn("Overwrite", self.service.run("collisions"))
        self.apply("DELETE FROM client")
        self.check("TABLE client", [])

    def test_rejected_rows_are_listed_and_retried(self):
        self.create(CLIENTS, "--triggers=client.skip=fire")
        self.merged("""ALTER TABLE client ALTER name TYPE varchar(4), ADD CONSTRAINT picky CHECK (name <> 'bad');
                       CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
                       CREATE TRIGGER skip BEFORE INSERT ON client FOR EACH ROW WHEN (NEW.name = 'skip')
                       EXECUTE FUNCTION skip()""")
        self.apply("INSERT INTO client (ref, name) SELECT n, n FROM unnest('{longer,bad,skip,fine}'::text[]) n",
                   rejected=3)
        self.assertRegex(self.service.run("collisions"), "(?s)1 is rejected: value too long.*picky.*trigger skipped")
        self.merged("ALTER TABLE client DROP CONSTRAINT picky; DROP TRIGGER skip ON client")
        self.service.run("resolve", "eu", "client", "1", '--set={"name": null}')
        self.settle()
        self.check("SELECT name FROM client ORDER BY ref", ["bad", "fine", "", "skip"])

    def test_a_deletion_spares_a_child_that_another_writer_is_adding(self):
        self.create(CLIENTS)
        self.apply("INSERT INTO client (ref) VALUES ('a')")
        self.merged("CREATE TABLE visit (client_id int REFERENCES client ON DELETE CASCADE)")
        with self.postgres.session("merged") as writer:
            writer("BEGIN; INSERT INTO visit VALUES (1)")
            self.launch(self.change("DELETE FROM client"))
            self.until(lambda: self.merged("SELECT 1 FROM pg_locks WHERE NOT granted"))
            writer("COMMIT")
        self.settle(referenced=1)
        self.assertIn("still referenced by public.visit", self.service.run("collisions"))
        self.assertEqual(self.merged("DELETE FROM visit RETURNING *"), ["1"])
        self.settle()
        self.check("TABLE client", [])

    def test_verify_names_differences_and_reapply_repairs_them(self):
        self.create(CLIENTS, "--keys=*=compact")
        self.apply("INSERT INTO client VALUES (11, 'a'), (12, 'b'), (13, 'c'); INSERT INTO account VALUES (5, 'x', 11)")
        self.merged("""UPDATE client SET name = '' WHERE id = 1; DELETE FROM client WHERE id = 2;
                       INSERT INTO client (ref) VALUES ('own'); UPDATE account SET client_id = 4""")
        late = self.change("DELETE FROM client WHERE id = 13; INSERT INTO client VALUES (14, 'd')")
        verified = self.verify()
        self.assertEqual(verified.returncode, 1)
        self.assertEqual([line for line in verified.stdout.splitlines() if not line.startswith("Not checked")], [
            'altered: eu public.account 5, which is public.account 1, in "client_id"',
            "public.account: 1 from these sources, 0 from elsewhere",
            "missing: eu public.client 14",
            'altered: eu public.client 11, which is public.client 1, in "name"',
            "missing: eu public.client 12, which was public.client 2",
            "surplus: eu public.client 13, which is public.client 3",
            "public.client: 2 from these sources, 1 from elsewhere",
            "Rows compared: 4. Altered: 2. Missing: 2. Surplus: 1."])
        self.service.settings["reapply"] = re.findall(r"--reapply=(\w+)", verified.stderr)[0]
        self.deliver(late)
        self.check("SELECT id, ref FROM client ORDER BY 1", ["1|a", "2|b", "4|own", "5|d"])

    def test_a_temporary_value_never_cascades_into_another_writers_table(self):
        self.create("CREATE TABLE seat (id serial PRIMARY KEY, n int UNIQUE)")
        self.apply("INSERT INTO seat (n) VALUES (1), (2)")
        self.merged("CREATE TABLE ticket (n int REFERENCES seat (n) ON UPDATE CASCADE); INSERT INTO ticket VALUES (1)")
        self.launch(self.change("UPDATE seat SET n = NULL; UPDATE seat SET n = 3 - id")[2:])
        self.service.wait()
        self.until(lambda: self.status()["state"] == "caught_up")
        self.assertEqual(self.merged("TABLE ticket"), ["1"])
        self.settle(collision=2)

    def test_a_partitioned_destination_names_its_colliding_row(self):
        self.create("CREATE TABLE rate (code text PRIMARY KEY, n int)")
        self.merged("""DROP TABLE rate; CREATE TABLE rate (n int, code text PRIMARY KEY) PARTITION BY LIST (code);
                       CREATE TABLE rest PARTITION OF rate DEFAULT; INSERT INTO rate VALUES (0, 'a b')""")
        self.apply("INSERT INTO rate VALUES ('a b', 1), ('c', 2)", collision=1)
        self.assertIn("collides with public.rate 'a b' on rest_pkey", self.service.run("collisions"))
        self.apply("DELETE FROM rate")
        self.check("TABLE rate", ["0|a b"])
