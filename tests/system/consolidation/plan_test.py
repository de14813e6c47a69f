"""The subcommands that run before anything starts."""

import json
import pathlib
import tempfile

from stack.postgres import Postgres
from stack.tables import uri
from tests.system.consolidation.case import TablesCase


class PlanTest(TablesCase):
    @classmethod
    def setUpClass(cls):
        cls.postgres = Postgres(pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "postgres")
        cls.addClassCleanup(cls.postgres.remove)
        cls.postgres.start()

    def source(self, name, sql):
        self.postgres.ensure_database(name)
        self.postgres.sql(sql, name)
        return uri(self.postgres, name)

    def test_plan_names_everything_that_it_cannot_carry(self):
        plan = ["plan", "--from=" + self.source("odd", """
            CREATE TABLE z (id int PRIMARY KEY); CREATE TABLE log (line text); CREATE TABLE "x,y" (id int PRIMARY KEY);
            CREATE TABLE a (id int PRIMARY KEY, tags varchar(5)[], cost money, z_id int REFERENCES z);
            CREATE TABLE b1 (id int PRIMARY KEY DEFERRABLE); CREATE UNLOGGED TABLE b2 (id int PRIMARY KEY);
            CREATE TABLE b3 (id int PRIMARY KEY); ALTER TABLE b3 REPLICA IDENTITY NOTHING;
            CREATE TABLE b4 (id int PRIMARY KEY); CREATE TABLE child () INHERITS (b4)""")]
        self.assert_refused(plan, "log has no primary key", "x,y")
        self.assert_refused([*plan, "--tables=b*"], "b1 has a deferrable", "b2 needs", "b3 needs", "b4 has child")
        self.assert_refused([*plan, "--tables=a,typo"], '"typo"')
        plan.append("--skip_columns=a.tags, public.a.cost")
        self.assert_refused([*plan, "--tables=a"], "refers to public.z, which is not in the plan")
        self.assertNotIn('"references"', self.tables.run(*plan, "--tables=a", "--references=a.z_id=none"))
        parent, child = json.loads(self.tables.run(*plan, "--tables=a,z"))["tables"]
        self.assertEqual(child["references"], [{"columns": ["z_id"], "table": parent["name"], "to": ["id"]}])

    def test_plan_names_every_choice(self):
        plan = ["plan", "--from=" + self.source("choices", """
            CREATE SEQUENCE spare; CREATE TABLE clients (id int PRIMARY KEY, code text UNIQUE, tags text[]);
            CREATE TABLE note (id smallserial PRIMARY KEY, "clientId" int, ownerid int, number serial, scan oid);
            INSERT INTO note VALUES (30000); ALTER TABLE note ADD CONSTRAINT late CHECK (id < 9) NOT VALID;
            CREATE RULE keep AS ON DELETE TO note DO INSTEAD NOTHING; ALTER TABLE note ENABLE ROW LEVEL SECURITY;
            CREATE TABLE base (payer smallint REFERENCES clients);
            CREATE TABLE heir (id uuid PRIMARY KEY) INHERITS (base);
            CREATE VIEW shown AS SELECT; CREATE MATERIALIZED VIEW stored AS SELECT"""), "--skip_tables=base"]
        said = self.tables.attempt(*plan).stderr
        for heading, name in (
                ("no sequence", "clients"),
                ("quarter", "note.id"), ("smaller type", "heir.payer"), ("NOT VALID", "note.late"),
                ("large objects", "note.scan"), ("constraints can", "clients.clients_code_key"),
                ("advanced past", "note.number"), ("not advanced", "spare"), ("not fire", "note.keep"),
                ("AsText", "clients.tags"), ("row security", "note"), ("are skipped", "base"), ("Refresh", "stored"),
                ("no rows", "shown")):
            self.assertRegex(said, f"{heading}.*:\n  public.{name}")
        self.assertRegex(said, r"note.clientId=public.clients .*\n.*note.ownerid=\?")
        chosen = self.tables.attempt(*plan, "--references=note.clientId=clients,note.ownerid=none,note.scan=none",
                                     "--sequences=clients=spare")
        self.assertEqual(chosen.returncode, 0)
        self.assertNotRegex(chosen.stderr, "undeclared|no sequence|spare")
        for flag, cause in {"keys=note=new": "must list", "keys=heir.payer=renumber": "cannot be renumbered",
                            "merge_equal=notes": '"notes"', "triggers=note.keep": "must list"}.items():
            self.assert_refused([*plan, f"--{flag}"], cause)

    def test_plan_asks_about_likely_references(self):
        plan = ["plan", "--from=" + self.source("likely", """
            CREATE TABLE cms_page (id serial PRIMARY KEY);
            CREATE TABLE cms_workflowpage (page_id int PRIMARY KEY REFERENCES cms_page);
            CREATE TABLE items (id uuid PRIMARY KEY, lft int, rgt int);
            CREATE TABLE versions (id serial PRIMARY KEY, item_type text, item_id bigint);
            CREATE TABLE cms_log (id serial PRIMARY KEY, page_id int, num_pages int, seen int, item_id uuid,
                                  about text, token_id text);
            CREATE TABLE part (id serial PRIMARY KEY, trail text, position text);
            INSERT INTO part VALUES (1, '1', '1'), (2, '1/2', '1.1'), (3, '1/3', '1.2');
            INSERT INTO cms_page VALUES (70), (80);
            INSERT INTO cms_log (page_id, num_pages, seen, about, token_id)
              SELECT id, id, id, 'Page:' || id, 't' || id FROM cms_page""")]
        asked = json.loads(self.tables.run(*plan))["open_questions"]
        self.assertCountEqual([question.split()[0].replace("public.", "") for question in asked], [
            "--references=cms_log.page_id=cms_page", "--references=cms_log.about/type:Page=cms_page",
            "--references=cms_log.item_id=items", "--references=cms_log.seen=?", "--trees=items.lft=?",
            "--references=versions.item_id=@item_type", "--references=part.trail=part", "--references=part.position=?"])
        for flag, cause in {"references=cms_log.seen=@typo": "typo", "references=cms_log.seen/a=items": "cannot hold",
                            "trees=items.lft=roots:4": "must be an integer", "trees=items.lft=roots": "roots:LENGTH",
                            "types=Page=pages": "not in the plan", "types=Page": "must list"}.items():
            self.assert_refused([*plan, f"--{flag}"], cause)

    def test_connector_checks_the_source(self):
        source = self.source("drift", "CREATE TABLE a (id int PRIMARY KEY, at time(3)); CREATE ROLE reader LOGIN")
        self.tables.write_plan(source)
        connector = ["connector", "--sources=uk", "--from=" + source.replace("bos@", "reader:secret@")]
        self.assert_refused(connector, "reader REPLICATION", "GRANT SELECT ON a", "a is not fully published")
        self.source("drift", 2 * self.tables.run("sql") + "ALTER ROLE reader REPLICATION;"
                    "GRANT SELECT ON a TO reader; GRANT SELECT, INSERT ON dbz_signal TO reader")
        self.assertNotIn("secret", self.tables.run(*connector))
        secured = self.tables.attempt(*connector, f"--from={source}?sslrootcert=ca.pem&sslcrl=revoked.pem")
        self.assertEqual(json.loads(secured.stdout)["database.sslrootcert"], "ca.pem")
        self.assertIn("sslcrl of --from is not passed", secured.stderr)
        self.source("drift", "ALTER TABLE a ENABLE ROW LEVEL SECURITY")
        self.assert_refused(connector, "BYPASSRLS")
        self.source("drift", "ALTER TABLE a ALTER at TYPE time, ADD more text")
        self.assert_refused(connector, "Only the plan has public.a.at time(3)", "Only the source has public.a.more")

    def test_connector_has_the_settings_that_every_capture_needs(self):
        source = self.source("needed", "CREATE TABLE a (id int PRIMARY KEY)")
        self.tables.write_plan(source)
        self.source("needed", self.tables.run("sql"))
        printed = json.loads(self.tables.run("connector", "--sources=uk", f"--from={source}"))
        root = pathlib.Path(__file__).parents[3]
        manual = (root / "docs/guides/change-data-capture.md").read_text()
        sample = json.loads((root / "packaging/connector/connector.json").read_text())
        needed = {name: value for name, value in sample.items() if f"\n| `{name}` | `{value}` |" in manual}
        self.assertIn("transforms", needed)
        self.assertEqual({name: printed.get(name) for name in needed}, needed)

    def test_wrong_deployments_and_plans_are_refused(self):
        self.assert_refused([], "the file is missing")
        self.tables.write_plan(self.source("plain", "CREATE TABLE a (id int PRIMARY KEY)"))
        self.assert_refused([], "--sources")
        self.assert_refused(["--instance=uk", "--partitions=2"], "--partitions must be 1")
        self.assert_refused(["--instance=uk", "--cluster=tables"], "cluster")
        self.tables.plan.write_text(self.tables.plan.read_text().replace("primary_key", "primary_keys"))
        self.assert_refused(["--instance=uk"], "primary_keys")

    def test_a_dead_letter_makes_the_service_unready(self):
        self.tables.write_plan(self.source("letters", "CREATE TABLE a (id int PRIMARY KEY)"))
        records = self.folder / "records.ndjson"
        records.write_text(json.dumps({"topic": "uk.public.a", "partition": 0, "offset": 0, "key": None, "value": "?"}))
        self.tables.settings |= {"instance": "uk", "records": records}
        self.tables.launch()
        self.eventually(lambda: "changes that were not captured" in self.tables.readiness())
        self.assertFalse(self.tables.is_ready())
