"""Merges two databases whose schema is unlike BOS's, and then changes that schema."""

import json
import pathlib
import shutil
import subprocess

from stack import web
from stack.tables import Connectors, servers, uri
from tests.data_fault import data_fault
from tests.system.consolidation.case import TablesCase

HERE = pathlib.Path(__file__).parent
SOURCES = ("north", "south")
SELECTION = ("--skip_columns=person.tags",
             "--references=Sales.Order.Sold by=person,exotic.grid=none,sample.doc=none,"
             "Sales.Order.scan=none,sample.markup=none,sample.bytes=none,exotic.blobs=none,exotic.moods=none,"
             "exotic.pair=none,exotic.ranges=none,sample.raw=none,sample.ints=none,sample.bigs=none,sample.nums=none")

# Follows every reference, and shows no translated key.
CONTENTS = """
SET bytea_output = hex; SET IntervalStyle = postgres; SET extra_float_digits = 3;
SELECT t.name, p.name FROM "Équipe member" m JOIN team t ON t.id = m.team_id JOIN person p ON p.id = "who, exactly";
SELECT name, key, value FROM exotic, each(hstore(exotic));
SELECT p.shout, b.name, t.name, l.name FROM person p LEFT JOIN person b ON b.id = p.boss_id
  JOIN team t ON t.id = p.team_id LEFT JOIN person l ON l.id = t.lead_id;
SELECT name, day, task.id IS NULL FROM shift JOIN person p ON p.id = person_id LEFT JOIN task USING (person_id, day);
SELECT o.id, name, md5(terms), md5(scan), md5(details::text) FROM "Sales"."Order" o
  LEFT JOIN person p ON p.id = "Sold by";
SELECT to_jsonb(word) FROM word;
SELECT name, key, value FROM sample, json_each_text(to_json(sample)) WHERE value IS NOT NULL;
"""


class CompanyTest(TablesCase):
    def add_rows(self, stage):
        for name in SOURCES:
            self.postgres.sql(f"\\set tag {name}-{stage}\n" + (HERE / "company_rows.sql").read_text("utf-8"), name)

    def contents(self, *databases):
        return sorted(line for name in databases for line in self.postgres.sql(CONTENTS, name).splitlines())

    def assert_merged(self):
        expected = self.contents(*SOURCES)
        self.eventually(lambda: self.contents("merged") == expected and self.tables.is_ready(),
                        lambda: "\n".join(sorted(set(self.contents("merged")) ^ set(expected))))
        self.tables.run("verify", "--from=" + ",".join(f"{name}={uri(self.postgres, name)}" for name in SOURCES))

    def assert_stays_unready(self, cause):
        self.eventually(lambda: cause in self.tables.readiness())
        self.tables.stop(clean=False)
        self.tables.launch()
        self.eventually(lambda: cause in self.tables.readiness())
        self.assertFalse(self.tables.is_ready())

    def tool(self, command, *arguments):
        return subprocess.run([self.given.tool, command, self.tables.admin, *arguments], stdout=subprocess.PIPE,
                              text=True, check=False).stdout

    def test_merge(self):
        self.broker, self.postgres = self.enterContext(servers(self.folder))
        for name in (*SOURCES, "merged"):
            self.postgres.ensure_database(name)
            self.postgres.sql((HERE / "company.sql").read_text("utf-8"), name)
        for setting in ("bytea_output = escape", "IntervalStyle = sql_standard", "extra_float_digits = 0"):
            self.postgres.sql(f"ALTER DATABASE south SET {setting}")
        # This table then gets another kind of replica identity than its twin in the south.
        self.postgres.sql('ALTER TABLE "Équipe member" ADD twice int GENERATED ALWAYS AS (2 * team_id) STORED', "north")
        self.add_rows("snapshot")
        self.tables.write_plan(uri(self.postgres, "north"), *SELECTION)
        self.connect = Connectors(self.broker, self.postgres, self.tables, {name: name for name in SOURCES})
        self.addCleanup(self.connect.remove)
        self.connect.start()
        (self.folder / "erasures").touch()
        self.tables.settings |= {"into": uri(self.postgres, "merged"), "kafka_connect": self.connect.url,
                                 "accept_truncations": "task",
                                 "erasure_sweep": "24h", "erasure_register": self.folder / "erasures"}
        self.tables.launch()
        self.add_rows("stream")
        self.assert_merged()
        self.change_keys_and_keep_large_values()
        self.erase_and_insert_again()
        self.change_the_schema()
        self.break_a_table()
        self.encode_bytes_wrongly()
        if self.given.long:
            self.correct_the_connector()
        self.truncate()

    def change_keys_and_keep_large_values(self):
        for name in SOURCES:
            self.postgres.sql("""DELETE FROM "Équipe member" WHERE "who, exactly" = 1;
                                 UPDATE "Équipe member" SET team_id = 1""", name)
        self.postgres.sql("""UPDATE "Sales"."Order" SET "Sold by" = 2; UPDATE exotic SET n = 1;
                             UPDATE shift SET day = day + 101 WHERE day <> '2024-02-29'""", "north")
        self.postgres.sql("""UPDATE "Sales"."Order" SET id = gen_random_uuid();
                             UPDATE word SET meaning = repeat('x', 2000000) WHERE a = 'south-stream,a'""", "south")
        self.assert_merged()

    def erase_and_insert_again(self):
        self.assertIn("'right'", str(list(self.tables.events())))
        for name in SOURCES:
            self.postgres.sql("DELETE FROM word WHERE meaning = 'right'", name)
        self.assert_merged()
        self.assertNotIn("'right'", str(list(self.tables.events())))
        self.postgres.sql("INSERT INTO word VALUES ('north-stream', 'a,b', 'again')", "north")
        self.assert_merged()
        self.assertIn("Blocked: 0", self.tool("erasures", "sweep"))
        self.assertNotIn("'right'", str(list(self.tables.events())))

    def change_the_schema(self):
        for name in ("merged", *SOURCES):
            self.postgres.sql(f"ALTER TABLE word ADD origin text DEFAULT '{name}'", name)
        self.postgres.sql("INSERT INTO word VALUES ('new', 'column')", "north")
        self.assert_stays_unready("public.word.origin: unknown column")
        self.tables.stop()
        self.postgres.sql("DELETE FROM word WHERE meaning = 'long'", "south")
        self.tables.write_plan(uri(self.postgres, "north"), *SELECTION)
        self.assert_refused([], "declared differently")
        for name in SOURCES:
            shutil.rmtree(self.tables.data / f"gateway-{name}")
        self.tables.launch()
        self.eventually(lambda: "public.word.origin: missing column" in self.tables.readiness())
        for source in self.connect.sources:
            self.connect.snapshot_again(source, "word", "sample", "exotic")
        self.assert_merged()

    def break_a_table(self):
        self.postgres.sql("ALTER TABLE word RENAME meaning TO sense", "merged")
        self.postgres.sql("INSERT INTO word VALUES ('held', 'back')", "north")
        self.eventually(lambda: "public.word.meaning is missing" in self.tables.readiness())
        self.assert_continues("north", "beside a broken table")
        self.postgres.sql("ALTER TABLE word RENAME sense TO meaning", "merged")
        self.assert_merged()

    def assert_continues(self, source, name):
        self.postgres.sql(f"INSERT INTO team (name) VALUES ('{name}')", source)
        self.eventually(lambda: name in self.postgres.sql("SELECT name FROM team", "merged"))

    def encode_bytes_wrongly(self):
        def configure(mode):
            url, starts = f"{self.connect.url}/connectors/north/config", self.connect.said().count("Starting streaming")
            settings = json.loads(web.ask(url).body) | {"binary.handling.mode": mode}
            self.eventually(lambda: web.ask(url, "PUT", settings, seconds=120).status == 200)
            self.eventually(lambda: self.connect.said().count("Starting streaming") > starts)
            self.eventually(lambda: ("has a wrong binary.handling.mode" in self.tables.readiness()) == (mode == "hex"))

        before = self.contents("merged")
        configure("hex")
        self.postgres.sql("UPDATE sample SET bytes = 'abcdef' WHERE flag", "north")
        self.eventually(lambda: "are held back" in self.tables.readiness())
        self.assert_continues("south", "beside a wrong connector")
        self.assertEqual(self.contents("merged"), before, data_fault("wrong bytes were written"))
        configure("bytes")
        self.connect.snapshot_again(self.connect.sources[0], "sample")
        self.assert_merged()

    def correct_the_connector(self):
        def configure(settings):
            self.connect.stop()
            self.connect.extra = settings
            self.connect.start()

        configure({"skipped.operations": "t"})
        self.assert_stays_unready("has a wrong skipped.operations")
        self.postgres.sql("UPDATE sample SET stamp6 = '1970-01-20 10:00:00.5' WHERE flag", "north")
        self.assert_stays_unready("value.converter.schemas.enable")
        configure({"value.converter.schemas.enable": "true"})
        self.connect.snapshot_again(self.connect.sources[0], "sample")
        self.assert_merged()

    def truncate(self):
        self.postgres.sql("TRUNCATE shift, task; INSERT INTO shift VALUES (1, '2030-01-01')", "north")
        self.assert_stays_unready("accept-truncation north 'public.shift'")
        self.assert_continues("north", "beside a truncated table")
        self.assert_refused(["accept-truncation", "south", "shift"], "no truncation")
        self.tables.run("accept-truncation", "north", "shift")
        self.assert_merged()
        self.tables.stop()
        shutil.rmtree(self.tables.data / "gateway-north")
        self.tables.launch()
        self.assert_merged()
