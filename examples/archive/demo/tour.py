"""The steps of the demo. Each checks what it shows."""

import contextlib
import json
import pathlib
import threading
import time
from collections.abc import Callable
from typing import Any

import daybook
import pymongo
from confluent_kafka import OFFSET_END, TopicPartition
from confluent_kafka.admin import AdminClient

from stack.archive import Archive
from stack.base import Problem, say, wait_until
from stack.kafka import Broker
from stack.mongo import Mongo, Sidecar

LIVE, BACKFILL, REFILL = "quotes.events", "quotes.backfill", "billing.refill"
QUOTES = 2000
TIMEOUT_S = 120


def show(text: str) -> None:
    print(f"    {text}", flush=True)


def wait_for(what: str, is_done: Callable[[], bool]) -> None:
    if not wait_until(is_done, TIMEOUT_S):
        raise Problem(f"Timed out after {TIMEOUT_S} s while waiting for {what}.")


class Subscriber:
    """Rebuilds the collection. A backfill can arrive after newer live events, so the highest sequence wins."""

    def __init__(self) -> None:
        self.events = 0
        self._latest: dict[str, Any] = {}

    def apply(self, event: Any) -> None:
        self.events += 1
        known = self._latest.get(event.subject)
        if known is None or event.attributes["sequence"] >= known.attributes["sequence"]:
            self._latest[event.subject] = event

    def documents(self) -> list[dict[str, Any]]:
        existing = [event.data_dict() for event in self._latest.values() if event.type != "quote.deleted"]
        return sorted(existing, key=lambda document: document["_id"])


class Tour:
    def __init__(self, folder: pathlib.Path, running: contextlib.ExitStack, sidecar: pathlib.Path,
                 archive: pathlib.Path) -> None:
        say("Starting MongoDB and Kafka.")
        self.mongo, self.kafka = Mongo(folder / "mongo"), Broker(folder / "kafka")
        for server in (self.mongo, self.kafka):
            running.callback(server.stop, clean=False)
            server.start()
        self.kafka.ensure_topics(dict.fromkeys((LIVE, BACKFILL, REFILL), 1))
        database = running.enter_context(pymongo.MongoClient(self.mongo.uri)).insurance
        self.quotes = database.create_collection("quotes", changeStreamPreAndPostImages={"enabled": True})
        self.sidecar = Sidecar(folder / "sidecar", sidecar, uri=self.mongo.uri, kafka_brokers=self.kafka.bootstrap,
                               collection="insurance.quotes", entity="quote", type_field="eventType", topic=LIVE,
                               omit="riskScore")
        self.archive = Archive(folder / "archive", archive, kafka_brokers=self.kafka.bootstrap,
                               topics=f"{LIVE},{BACKFILL}")
        running.callback(self.sidecar.stop, clean=False)
        running.callback(self.archive.stop, clean=False)

    def run(self) -> None:
        self._change_documents()
        self._expire_topics()
        self._subscribe()
        self._search_and_replay()

    def _change_documents(self) -> None:
        say(f"An insurance service has stored {QUOTES:,} quotes, and publishes no events.")
        self.quotes.insert_many({"_id": number, "premium": 300 + number % 90, "status": "open", "riskScore": number % 7}
                                for number in range(QUOTES))
        say("Starting the sidecar and the archive, and backfilling the existing quotes.")
        self.sidecar.start()
        self.archive.start()
        show(self.sidecar.run("backfill", topic=BACKFILL))
        say("The service accepts some quotes, and deletes others.")
        accept = {"$set": {"status": "accepted", "eventType": "quote.accepted"}}
        changes = self.quotes.update_many({"_id": {"$lt": 500}}, accept).modified_count
        changes += self.quotes.delete_many({"_id": {"$gte": QUOTES - 100}}).deleted_count
        wait_for("the archive", lambda: self.archive.records() == QUOTES + changes)
        show(f"The archive has stored {self.archive.records():,} events.")

    def _expire_topics(self) -> None:
        say("Kafka deletes these records, as its retention would.")
        admin = AdminClient({"bootstrap.servers": self.kafka.bootstrap, "enable.metrics.push": False})
        ends = [TopicPartition(topic, 0, OFFSET_END) for topic in (LIVE, BACKFILL)]
        for partition, deleted in admin.delete_records(ends).items():
            show(f"{partition.topic} now starts at offset {deleted.result().low_watermark:,}.")

    def _subscribe(self) -> None:
        say("A new service subscribes from the beginning, while the quotes keep changing.")
        subscriber, deadline = Subscriber(), time.monotonic() + TIMEOUT_S
        raises = 3
        with daybook.follow(self.archive.grpc, name="billing", retry_for=TIMEOUT_S) as subscription:
            for page in subscription.pages():
                for event in page.events:
                    subscriber.apply(event)
                show(f"{subscriber.events:,} events, {'live' if page.caught_up else 'catching up'}")
                if raises > 0:
                    self.quotes.update_one({"_id": 7}, {"$inc": {"premium": 10}})
                    raises -= 1
                if subscriber.documents() == list(self.quotes.find({}, {"riskScore": False}).sort("_id")):
                    break
                if time.monotonic() > deadline:
                    raise Problem("The subscriber's quotes differ from the collection.")
        show(f"Its {len(subscriber.documents()):,} quotes equal the collection, without the internal field riskScore.")

    def _search_and_replay(self) -> None:
        say("PUT /replays/refill sends the acceptances to another topic, at 250 per second.")
        self.archive.call("/replays/refill", "PUT", {"topic": REFILL, "types": ["quote.accepted"], "per_second": 250})
        wait_for("the replay", lambda: self.archive.call("/replays/refill")["status"] == "STATUS_FINISHED")
        show(f"It has sent {self.archive.call('/replays/refill')['progress']['sent']} events to {REFILL}.")
        subject = next(self.archive.search(type="quote.updated"))["subject"]
        say(f"GET /archive?subject={subject} shows the history of one quote.")
        for event in self.archive.search(subject=subject):
            show(f"{event['time']}  {event['type']:<17}{json.dumps(event['data'])}")

    def serve(self) -> None:
        print(f"""
Everything keeps running until you press Ctrl-C. MongoDB is at {self.mongo.uri}, Kafka at
{self.kafka.bootstrap}, and the archive's gRPC API at {self.archive.grpc}. Try:

  curl 'http://{self.archive.http}/archive?type=quote.deleted&limit=2'
  curl 'http://{self.archive.http}/events?type=quote.updated'
  curl http://{self.archive.http}/replays
  curl http://{self.archive.admin}/status
  curl {self.sidecar.admin_url}/status""", flush=True)
        threading.Event().wait()
