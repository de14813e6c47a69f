"""Today's `daybook-mongo` continues the outboxes of earlier releases, and publishes their events exactly as those did.

Each outbox is loaded into a new replica set, whose whole oplog is later than the kept position.

Run by ctest; by hand: kept_mongo_test.py SIDECAR   exits with 77 if there is no mongod
"""

import argparse
import pathlib
import sys
import unittest

from stack import mongo
from tests.data_fault import data_fault
from tests.repo.promise import kept, skipping

try:
    mongo.mongod()
except mongo.NoMongo as problem:
    skipping.skip_if(str(problem))
mongo.restart_with_clients()
from bson import json_util  # noqa: E402 (these need the virtual environment)

from tests.system.mongo_outbox import case  # noqa: E402

SENT = 4  # the later events were still in the outbox


class MongoCase(case.Case):
    def assert_as_kept(self, events, expected):
        found = [{"key": event.key.decode(), "value": event.value.decode(),
                  "headers": {name: value.decode() for name, value in event.headers.items()}} for event in events]
        self.assertEqual(found, expected, data_fault("the events differ from those of the release"))

    def load_outbox(self, name, collection):
        """Gives the batches the ids of their new storage. Otherwise the sidecar would rightly report a move."""
        database = self.client.daybook_outbox
        outbox = database.create_collection(collection)
        ids = {"outbox_uuid": database.list_collections(filter={"name": collection}).next()["info"]["uuid"].as_uuid(),
               "replica_set_id": self.client.admin.command("replSetGetConfig")["config"]["settings"]["replicaSetId"]}
        for batch in map(json_util.loads, (kept.HERE / "kept" / name / "outbox.ndjson").read_bytes().splitlines()):
            outbox.insert_one(batch | {field: str(value) for field, value in ids.items() if batch.get(field)})

    def assert_continues(self, name, topic, sixth, **settings):
        """Unsent events and the later quote `sixth` are published, and sent events can be republished.

        Returns a function that inserts one more document, and returns its event.
        """
        self.topic = topic
        quotes, published = self.create_collection(), kept.lines_of(f"{name}/published.ndjson.gz")
        quotes.create_index("number")
        self.load_outbox(name, quotes.full_name)
        quotes.insert_one(sixth | {"notes": "omitted"})  # a sidecar that lost its position would miss it
        sidecar = self.sidecar(collection=quotes.full_name, topic=f"{topic}.events", omit="notes",
                               keep=kept.OUTCOME_RETENTION, **settings).start()

        live = self.reader(".events")
        *unsent, later = live.wait_for(len(published) - SENT + 1)
        self.assert_as_kept(unsent, published[SENT:])
        self.assertEqual((later["subject"], later["type"], later.data), ("quote/6", "quote.created", sixth))

        again = {"since": "2000-01-01", "reason": "a test"}
        sidecar.run("republish", **again)
        self.assert_as_kept(live.wait_for(len(published) + 1)[-SENT:], published[:SENT])
        self.assertIn("finished before", self.backfill(sidecar))
        sidecar.run("republish", name="initial", **again)
        backfilled = kept.lines_of(f"{name}/backfilled.ndjson.gz")
        self.assert_as_kept(self.reader(".backfill").wait_for(len(backfilled)), backfilled)

        def event_of(document):
            quotes.insert_one(document)
            return live.wait_for(len(published) + 2)[-1]

        return event_of

    def assert_versions_and_replaced_settings_continue(self, name):
        fields = {"key_field": "number", "version_field": "version", "time_field": "at"}
        event_of = self.assert_continues(name, "versions", {"_id": "6.1", "number": 6, "version": 1}, **fields)
        outdated = self.sidecar(collection="insurance.versions", topic="versions.events", omit="replaced", **fields)
        self.await_problem(outdated.start(), "is outdated")
        event = event_of({"number": 6.0, "version": 2})
        self.assertEqual((event["subject"], event["type"]), ("quote/6", "quote.updated"))


class Release3And4Test(MongoCase):
    def test_release_3(self):
        event_of = self.assert_continues("0.3.0/mongo", "quotes", {"_id": 6})
        self.assertEqual(event_of({"_id": 7.0})["subject"], 'quote/{ "$numberDouble" : "7.0" }')

    def test_release_4(self):
        self.assert_versions_and_replaced_settings_continue("0.4.0/mongo")


class Release5Test(MongoCase):
    """It needs servers of its own, because its collection and topic have the names of release 0.4.0."""

    def test_release_5(self):
        self.assert_versions_and_replaced_settings_continue("0.5.0/mongo")


if __name__ == "__main__":
    MongoCase.arguments = argparse.Namespace(program=pathlib.Path(sys.argv.pop(1)))
    unittest.main(verbosity=2)
