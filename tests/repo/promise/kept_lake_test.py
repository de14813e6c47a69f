"""Today's `daybook-lake` continues the tables of earlier releases at their cursors, and erases from their files.

Run by ctest; by hand: kept_lake_test.py ACCOUNTS TABLES
"""

import json
import sys
import unittest

from stack import lake, python
from tests.data_fault import data_fault
from tests.repo.promise import kept
from tests.repo.promise.lake_source import CapturedSource, LakeSource

ACCOUNTS = TABLES = ""
HOLDERS = ("Aldous", "Brenna", "Corwin", "Delphine", "Evander")


def holders_in_files(table):
    """Searches every Parquet file, whether the table lists it or not."""
    import pyarrow.parquet as pq  # needs the virtual environment

    text = str([pq.ParquetFile(file).read().to_pydict() for file in table.rglob("*.parquet")])
    return {holder for holder in HOLDERS if holder in text}


class LakeTest(kept.KeptTest):
    def assert_rows_stay_events_follow_once_and_erasures_complete(self, name):
        brenna = kept.facts_of(name)["accounts"]["Brenna"]
        source = self.enterContext(LakeSource(ACCOUNTS, self.unpack(f"{name}/data.tar.xz")))
        self.assertEqual(holders_in_files(source.table), {"Aldous", "Brenna", "Corwin", "Delphine"})
        source.forget(brenna)
        source.copy("--retain=0s")

        rows = json.loads(json.dumps(source.rows(), default=str))
        events = self.get(source.service, "/events?wait=0")["events"]
        self.assertEqual([row["id"] for row in rows], [event["id"] for event in events],
                         data_fault("events are lost or repeated"))
        before = kept.lines_of(f"{name}/rows.ndjson.gz")
        for then, row in zip(before, rows[: len(before)], strict=True):
            if then["subject"].endswith(brenna):
                self.assertTrue(row["erased"], row)
            else:
                self.assertEqual(kept.lost(then, row), [], data_fault("a kept row differs"))
        self.assertEqual([row["account_created"]["holder"] for row in rows if row["account_created"]],
                         [None, None, "Corwin", "Delphine", "Evander"], data_fault("new rows use other columns"))
        self.assertEqual(holders_in_files(source.table), {"Corwin", "Delphine", "Evander"})

    def test_release_3(self):
        self.assert_rows_stay_events_follow_once_and_erasures_complete("0.3.0/lake")

    def test_release_4(self):
        self.assert_rows_stay_events_follow_once_and_erasures_complete("0.4.0/lake")

    def test_release_5(self):
        self.assert_rows_stay_events_follow_once_and_erasures_complete("0.5.0/lake")

    def test_the_policy_of_release_4(self):
        self.assert_a_table_remembers_what_a_captured_change_erases("0.4.0/lake-policy")

    def test_the_policy_of_release_5(self):
        self.assert_a_table_remembers_what_a_captured_change_erases("0.5.0/lake-policy")

    def assert_a_table_remembers_what_a_captured_change_erases(self, name):
        folder = self.unpack(f"{name}/data.tar.xz")
        source = self.enterContext(CapturedSource(TABLES, folder, 100, {1: None, 2: "GONE-2"}))
        source.copy("--retain=0s")
        clients = [(client["ref"], client["name"]) for row in source.rows() if (client := row["public_client"])]
        self.assertCountEqual(clients, [("ref-1", None), ("ref-2", None), ("ref-3", "Corwin"), ("ref-2", "GONE-2")],
                              data_fault("the wrong values were erased"))
        self.assertEqual(holders_in_files(source.table), {"Corwin"})


if __name__ == "__main__":
    python.enter("lake", lake.REQUIREMENTS)
    ACCOUNTS, TABLES = sys.argv[1:3]
    del sys.argv[1:3]
    unittest.main(verbosity=2)
