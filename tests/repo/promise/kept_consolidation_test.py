"""Today's `daybook-tables` continues the merges of earlier releases, with their keys, decisions and waiting rows.

Run by ctest; by hand: kept_consolidation_test.py TABLES
"""

import argparse
import itertools
import pathlib
import shutil
import sys
import unittest
from unittest import mock

from stack.postgres import Postgres
from tests.data_fault import data_fault
from tests.repo.promise import kept
from tests.system.consolidation.apply import case

KEY_MAP = "SELECT * FROM daybook_tables.key_map k WHERE k::text !~ 'staging'"  # that table is truncated


class ConsolidationTest(case.ApplyCase, kept.KeptTest):
    def load(self, release):
        """Returns the kept events."""
        files = kept.HERE / "kept" / release / "consolidation"
        self.folder = self.unpack(files / "data.tar.xz")
        self.postgres = Postgres(self.folder / "postgres")
        self.addCleanup(self.postgres.remove)
        self.postgres.start()
        for database in ("eu", "merged"):
            self.postgres.ensure_database(database)
            self.postgres.sql((files / f"{database}.sql").read_text("utf-8"), database)
        self.key_map = set(self.merged(KEY_MAP))
        self.service = self.instance(".")
        shutil.copy(files / "tables.json", self.service.plan)
        self.keys = {"client": ["id"], "account": ["id"], "country": ["code"]}
        self.enterContext(mock.patch.object(case, "NUMBERS", itertools.count(1000)))  # after the kept changes
        return kept.lines_of(files / "events.ndjson.gz")

    def assert_merge_continues(self):
        self.assertIn("eu public.client 44 collides with public.client 3", self.service.run("collisions"))
        self.service.run("resolve", "eu", "client", "44", "--set=ref=d2")
        self.settle()
        self.assertLess(self.key_map, set(self.merged(KEY_MAP)), data_fault("a row has lost its key"))

        self.apply("""UPDATE client SET name = 'later'; DELETE FROM client WHERE id = 46;
                      INSERT INTO account VALUES (6, 'later', 41)""")
        self.check("SELECT ref, name FROM client ORDER BY 1",
                   ["a|ours", "b|ours", "b2|later", "c|later", "d|ours", "d2|later"])
        self.check(case.ACCOUNTS, ["later|a", "of a|a", "of b|b2", "of c|c", "of d|d2", "unapplied|c"])

    def test_release_3(self):
        events = self.load("0.3.0")
        self.deliver([], collision=1, parent=1)
        deleted = {event["subject"] for event in events if event["type"] == "tables.v1.RowDeleted"}
        for event in events:  # release 0.3.0 served erased values until a sweep
            if event["subject"] in deleted and "cells" in event["data"]:
                event["data"]["cells"] = []
        self.assertEqual(kept.lost(events, list(self.service.events())), [], data_fault("the kept events differ"))
        self.assert_merge_continues()

    def test_release_4(self):
        self.assert_a_truncation_ordered_keys_and_equal_rows_continue("0.4.0")

    def test_release_5(self):
        self.assert_a_truncation_ordered_keys_and_equal_rows_continue("0.5.0")

    def assert_a_truncation_ordered_keys_and_equal_rows_continue(self, release):
        events = self.load(release)
        self.launch([])
        self.until(lambda: "accept-truncation eu 'public.staging'" in self.service.readiness())
        self.until(lambda: '"message":"serving"' in self.service.said())
        self.assertEqual(kept.lost(events, list(self.service.events())), [], data_fault("the kept events differ"))
        self.service.run("accept-truncation", "eu", "staging")
        self.until(lambda: not self.merged("TABLE staging"))
        self.settle(collision=1, parent=1)
        self.assert_merge_continues()
        self.apply("INSERT INTO client VALUES (20, 'lower', ''); INSERT INTO country VALUES ('FR')")
        self.check("SELECT c.id - lower.id FROM client c, client lower WHERE c.ref = 'c' AND lower.ref = 'lower'")


if __name__ == "__main__":
    ConsolidationTest.given = argparse.Namespace(program=pathlib.Path(sys.argv.pop(1)))
    unittest.main(verbosity=2)
