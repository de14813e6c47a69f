"""Today's `daybook-mongo` continues an outbox of release 0.3.0, and publishes its events exactly as that release did.

The outbox is loaded into a new replica set, whose whole oplog is later than the kept position.

Run by ctest; by hand: kept_mongo_test.py SIDECAR   exits with 77 if there is no mongod
"""

import argparse
import pathlib
import sys
import unittest

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
import kept
import skipping
from stack import mongo
from tests.data_fault import data_fault

try:
    mongo.mongod()
except mongo.NoMongo as problem:
    skipping.skip_if(str(problem))
mongo.restart_with_clients()
from bson import json_util  # noqa: E402 (these need the virtual environment)

from tests.system.mongo_outbox import case  # noqa: E402

KEPT = "0.3.0/mongo"
SENT = 4  # the later events were still in the outbox


class MongoTest(case.Case):
    def assert_as_kept(self, events, expected):
        found = [{"key": event.key.decode(), "value": event.value.decode(),
                  "headers": {name: value.decode() for name, value in event.headers.items()}} for event in events]
        self.assertEqual(found, expected, data_fault("the events differ from those of the release"))

    def test_unsent_events_and_later_changes_are_published_and_sent_ones_can_be_republished(self):
        self.topic = "quotes"
        quotes, published = self.create_collection(), kept.lines_of(f"{KEPT}/published.ndjson.gz")
        batches = (kept.HERE / "kept" / KEPT / "outbox.ndjson").read_text("utf-8").splitlines()
        self.client.daybook_outbox[quotes.full_name].insert_many(map(json_util.loads, batches))
        quotes.insert_one({"_id": 6, "notes": "omitted"})  # a sidecar that lost its position would miss it
        sidecar = self.sidecar(collection=quotes.full_name, topic="quotes.events", omit="notes",
                               keep=kept.OUTCOME_RETENTION).start()

        live = self.reader(".events")
        *unsent, later = live.wait_for(len(published) - SENT + 1)
        self.assert_as_kept(unsent, published[SENT:])
        self.assertEqual((later["subject"], later["type"], later.data), ("quote/6", "quote.created", {"_id": 6}))

        again = {"since": "2000-01-01", "reason": "a test"}
        sidecar.run("republish", **again)
        self.assert_as_kept(live.wait_for(len(published) + 1)[-SENT:], published[:SENT])
        self.assertIn("finished before", self.backfill(sidecar))
        sidecar.run("republish", name="initial", **again)
        backfilled = kept.lines_of(f"{KEPT}/backfilled.ndjson.gz")
        self.assert_as_kept(self.reader(".backfill").wait_for(len(backfilled)), backfilled)

        quotes.insert_one({"_id": 7.0})
        self.assertEqual(live.wait_for(len(published) + 2)[-1]["subject"], 'quote/{ "$numberDouble" : "7.0" }')


if __name__ == "__main__":
    MongoTest.arguments = argparse.Namespace(program=pathlib.Path(sys.argv.pop(1)))
    unittest.main(verbosity=2)
