"""Today's `daybook-lake` continues a table of release 0.3.0 at its cursor, and erases from its files.

Run by ctest; by hand: kept_lake_test.py ACCOUNTS
"""

import json
import pathlib
import sys
import unittest

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
import kept
from lake_source import LakeSource
from stack import lake, python
from tests.data_fault import data_fault

ACCOUNTS = ""
KEPT = "0.3.0/lake"
IDS = kept.facts_of(KEPT)["accounts"]


def holders_in_files(table):
    """Searches every Parquet file, whether the table lists it or not."""
    import pyarrow.parquet as pq  # needs the virtual environment

    text = str([pq.ParquetFile(file).read().to_pydict() for file in table.rglob("*.parquet")])
    return {holder for holder in IDS if holder in text}


class LakeTest(kept.KeptTest):
    def test_rows_stay_events_follow_once_and_erasures_complete(self):
        source = self.enterContext(LakeSource(ACCOUNTS, self.unpack(f"{KEPT}/data.tar.xz")))
        self.assertEqual(holders_in_files(source.table), {"Aldous", "Brenna", "Corwin", "Delphine"})
        source.forget(IDS["Brenna"])
        source.copy("--retain=0s")

        rows = json.loads(json.dumps(source.rows(), default=str))
        events = self.get(source.service, "/events?wait=0")["events"]
        self.assertEqual([row["id"] for row in rows], [event["id"] for event in events],
                         data_fault("events are lost or repeated"))
        before = kept.lines_of(f"{KEPT}/rows.ndjson.gz")
        for then, row in zip(before, rows[: len(before)], strict=True):
            if then["subject"].endswith(IDS["Brenna"]):
                self.assertTrue(row["erased"], row)
            else:
                self.assertEqual(kept.lost(then, row), [], data_fault("a kept row differs"))
        self.assertEqual([row["account_created"]["holder"] for row in rows if row["account_created"]],
                         [None, None, "Corwin", "Delphine", "Evander"], data_fault("new rows use other columns"))
        self.assertEqual(holders_in_files(source.table), {"Corwin", "Delphine", "Evander"})


if __name__ == "__main__":
    python.enter("lake", lake.REQUIREMENTS)
    ACCOUNTS = sys.argv.pop(1)
    unittest.main(verbosity=2)
