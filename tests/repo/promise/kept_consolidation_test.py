"""Today's `daybook-tables` continues a merge of release 0.3.0, with its keys, decisions and waiting rows.

Run by ctest; by hand: kept_consolidation_test.py TABLES
"""

import argparse
import itertools
import pathlib
import shutil
import sys
import unittest
from unittest import mock

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
import kept
from stack.postgres import Postgres
from tests.data_fault import data_fault
from tests.system.consolidation.apply import case

KEPT = "0.3.0/consolidation"
FILES = kept.HERE / "kept" / KEPT
KEY_MAP = "SELECT * FROM daybook_tables.key_map"


class ConsolidationTest(case.ApplyCase, kept.KeptTest):
    def setUp(self):
        self.folder = self.unpack(f"{KEPT}/data.tar.xz")
        self.postgres = Postgres(self.folder / "postgres")
        self.addCleanup(self.postgres.remove)
        self.postgres.start()
        for database in ("eu", "merged"):
            self.postgres.ensure_database(database)
            self.postgres.sql((FILES / f"{database}.sql").read_text("utf-8"), database)
        self.service = self.instance(".")
        shutil.copy(FILES / "tables.json", self.service.plan)
        self.keys = {"client": ["id"], "account": ["id"]}
        self.enterContext(mock.patch.object(case, "NUMBERS", itertools.count(1000)))  # after the kept changes

    def test_the_merge_continues(self):
        keys = set(self.merged(KEY_MAP))
        self.deliver([], collision=1, parent=1)
        events = kept.lines_of(f"{KEPT}/events.ndjson.gz")
        deleted = {event["subject"] for event in events if event["type"] == "tables.v1.RowDeleted"}
        for event in events:  # release 0.3.0 served erased values until a sweep
            if event["subject"] in deleted and "cells" in event["data"]:
                event["data"]["cells"] = []
        self.assertEqual(kept.lost(events, list(self.service.events())), [], data_fault("the kept events differ"))
        self.assertIn("eu public.client 44 collides with public.client 3", self.service.run("collisions"))
        self.service.run("resolve", "eu", "client", "44", "--set=ref=d2")
        self.settle()
        self.assertLess(keys, set(self.merged(KEY_MAP)), data_fault("a row has lost its key"))

        self.apply("""UPDATE client SET name = 'later'; DELETE FROM client WHERE id = 46;
                      INSERT INTO account VALUES (6, 'later', 41)""")
        self.check("SELECT ref, name FROM client ORDER BY 1",
                   ["a|ours", "b|ours", "b2|later", "c|later", "d|ours", "d2|later"])
        self.check(case.ACCOUNTS, ["later|a", "of a|a", "of b|b2", "of c|c", "of d|d2", "unapplied|c"])


if __name__ == "__main__":
    ConsolidationTest.given = argparse.Namespace(program=pathlib.Path(sys.argv.pop(1)))
    unittest.main(verbosity=2)
