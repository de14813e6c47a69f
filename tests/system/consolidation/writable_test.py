"""The SQL that we print or ship never makes a source table refuse its application's writes."""

import json
import pathlib
import re
import tempfile
import unittest

from stack import conda
from stack.base import ROOT, Problem
from stack.postgres import BINARIES, Postgres
from stack.tables import uri
from tests.system.consolidation.case import TablesCase

LINE = "code text NOT NULL UNIQUE, alias text NOT NULL UNIQUE, price int"
TOTAL = "total int GENERATED ALWAYS AS (price * 2) STORED"


class WritableTest(TablesCase):
    """With the installed PostgreSQL."""

    @staticmethod
    def binaries():
        return BINARIES

    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.postgres = Postgres(folder / "postgres", binaries=cls.binaries())
        cls.addClassCleanup(cls.postgres.remove)
        cls.postgres.start()

    def source(self, name, sql):
        self.postgres.ensure_database(name)
        self.postgres.sql(sql, name)
        return uri(self.postgres, name)

    def assert_writable(self, database, *tables):
        for table in tables:
            self.postgres.sql(f"UPDATE {table} SET price = 1; DELETE FROM {table}", database)

    def assert_changes_nothing(self, database, sql, cause):
        with self.assertRaisesRegex(Problem, cause):
            self.postgres.sql(sql, database)
        self.assertEqual(self.postgres.sql("SELECT count(*) FROM pg_publication", database), "0\n")
        self.assert_writable(database, "line")

    def test_tables_without_a_primary_key_get_an_identity_that_works(self):
        source = self.source("keyless", f"""
            CREATE TABLE plain ({LINE}); CREATE TABLE "Odd $$ line" ({LINE}, {TOTAL});
            CREATE TABLE keyed (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, price int, {TOTAL})""")
        self.tables.write_plan(source)
        self.postgres.sql(2 * self.tables.run("sql"), "keyless")
        self.assert_writable("keyless", "plain", '"Odd $$ line"', "keyed")
        settings = json.loads(self.tables.run("connector", "--sources=uk", f"--from={source}"))
        self.assertIn(r"line\E:\Qalias\E", settings["message.key.columns"])

    def test_a_source_that_differs_from_the_plan_is_left_alone(self):
        self.tables.write_plan(self.source("planned", "CREATE TABLE line (id int PRIMARY KEY, price int)"))
        for number, sql in enumerate(self.unpublishable()):
            with self.subTest(sql):
                self.source(f"other{number}", sql)
                self.assert_changes_nothing(f"other{number}", self.tables.run("sql"), "would refuse updates")

    def test_the_shipped_sql_refuses_the_same_tables(self):
        shipped = (ROOT / "packaging/connector/database.sql").read_text("utf-8")
        adapted = re.sub(r"clients_client,.*?beneficiaries_regulatory", "line", shipped, flags=re.DOTALL)
        for number, sql in enumerate(self.unpublishable()):
            with self.subTest(sql):
                self.source(f"shipped{number}", sql)
                self.assert_changes_nothing(f"shipped{number}", adapted, "cannot delete from")
        self.source("shipped", "CREATE TABLE line (id int PRIMARY KEY, price int)")
        self.postgres.sql(adapted, "shipped")
        self.assert_writable("shipped", "line")

    def test_the_application_does_not_queue_behind_the_sql(self):
        self.tables.write_plan(self.source("busy", f"CREATE TABLE line ({LINE})"))
        with self.postgres.session("busy") as report:
            report("BEGIN; SELECT FROM line")
            self.assert_changes_nothing("busy", self.tables.run("sql"), "lock timeout")

    def test_plan_refuses_partitions_without_a_primary_key(self):
        source = self.source("parts", "CREATE TABLE line (code text NOT NULL UNIQUE) PARTITION BY LIST (code)")
        self.assert_refused(["plan", f"--from={source}"], "each new partition would refuse updates")

    def unpublishable(self):
        return ["CREATE TABLE line (id int, price int)",
                "CREATE TABLE line (id int PRIMARY KEY DEFERRABLE, price int)",
                """CREATE TABLE line (id int PRIMARY KEY, price int) PARTITION BY LIST (id);
                   CREATE TABLE rest PARTITION OF line DEFAULT; ALTER TABLE rest REPLICA IDENTITY NOTHING"""]


class Writable18Test(WritableTest):
    """PostgreSQL 18 also refuses generated columns in an identity."""

    @staticmethod
    def binaries():
        try:
            return conda.programs_for_all_users("postgresql-18", "postgresql=18")
        except conda.NoMicromamba:
            raise unittest.SkipTest("PostgreSQL 18 needs micromamba") from None

    def unpublishable(self):
        full = "ALTER TABLE line REPLICA IDENTITY FULL"
        return [*super().unpublishable(),
                f"CREATE TABLE line (id int PRIMARY KEY, price int, {TOTAL}); {full}",
                f"CREATE TABLE line (id int PRIMARY KEY, price int, {TOTAL.replace('STORED', 'VIRTUAL')}); {full}",
                f"CREATE TABLE line (id int, price int, {TOTAL} PRIMARY KEY)"]

    def test_plan_refuses_a_full_identity_with_a_generated_column(self):
        source = self.source("full", f"CREATE TABLE line ({LINE}, {TOTAL}); ALTER TABLE line REPLICA IDENTITY FULL")
        self.assert_refused(["plan", f"--from={source}"], "REPLICA IDENTITY FULL and a generated column")
