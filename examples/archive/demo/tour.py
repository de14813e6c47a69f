"""The steps of the demo. Each checks what it shows."""

import contextlib
import json
import pathlib
import threading
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any

import pymongo
from confluent_kafka import OFFSET_END, TopicPartition
from confluent_kafka.admin import AdminClient

from stack.archive import Archive
from stack.base import Problem, say, wait_until
from stack.kafka import Broker
from stack.mongo import Mongo, Sidecar

LIVE, BACKFILL, REFILL = "quotes.events", "quotes.backfill", "billing.refill"
QUOTES = 800
FIRST_DAY = datetime(2021, 3, 1, tzinfo=UTC)
TIMEOUT_S = 120


def show(text: str) -> None:
    print(f"    {text}", flush=True)


def wait_for(what: str, is_done: Callable[[], bool]) -> None:
    if not wait_until(is_done, TIMEOUT_S):
        raise Problem(f"Timed out after {TIMEOUT_S} s while waiting for {what}.")


def version(quote: int, number: int, status: str, time: datetime) -> dict[str, Any]:
    return {"quoteId": f"Q{quote}", "version": number, "status": status, "premium": 300 + quote % 90 + 10 * number,
            "eventType": f"quote.{status}", "createdAt": time, "riskScore": quote % 7}


class Billing(Archive):
    """Has the same addresses and directory settings as the archive."""

    name = "billing"

    def bills(self) -> dict[str, tuple[int, bool]]:
        pages = [self.call("/bills?limit=200")]
        while cursor := pages[-1]["next_cursor"]:
            pages.append(self.call(f"/bills?limit=200&cursor={cursor}"))
        return {bill["quote"]: (bill["premium"], bill["due"]) for page in pages for bill in page["items"]}


class Tour:
    def __init__(self, folder: pathlib.Path, running: contextlib.ExitStack, sidecar: pathlib.Path,
                 archive: pathlib.Path, billing: pathlib.Path) -> None:
        say("Starting MongoDB and Kafka.")
        self.mongo, self.kafka = Mongo(folder / "mongo"), Broker(folder / "kafka")
        for server in (self.mongo, self.kafka):
            running.callback(server.stop, clean=False)
            server.start()
        self.kafka.ensure_topics(dict.fromkeys((LIVE, BACKFILL, REFILL), 1))
        database = running.enter_context(pymongo.MongoClient(self.mongo.uri)).insurance
        self.quotes = database.create_collection("quotes", changeStreamPreAndPostImages={"enabled": True})
        self.quotes.create_index(["quoteId", "version"])
        self.sidecar = Sidecar(folder / "sidecar", sidecar, uri=self.mongo.uri, kafka_brokers=self.kafka.bootstrap,
                               collection="insurance.quotes", entity="quote", type_field="eventType", topic=LIVE,
                               key_field="quoteId", version_field="version", time_field="createdAt",
                               omit="_id,createdAt,eventType,riskScore")
        self.archive = Archive(folder / "archive", archive, kafka_brokers=self.kafka.bootstrap,
                               topics=f"{LIVE},{BACKFILL}")
        self.billing = Billing(folder / "billing", billing, listen=f"quotes={self.archive.grpc}")
        for program in (self.sidecar, self.archive, self.billing):
            running.callback(program.stop, clean=False)

    def run(self) -> None:
        self._change_documents()
        self._expire_topics()
        self._subscribe()
        self._search_and_replay()

    def _change_documents(self) -> None:
        say(f"An insurance service has {QUOTES} quotes. It stores each version as a document, and publishes no events.")
        self.quotes.insert_many(version(quote, number, status, FIRST_DAY + timedelta(days=quote + number))
                                for quote in range(QUOTES) for number, status in ((1, "requested"), (2, "priced")))
        say("Starting the sidecar and the archive, and backfilling the existing versions.")
        self.sidecar.start()
        self.archive.start()
        show(self.sidecar.run("backfill", topic=BACKFILL))
        say("The service accepts some quotes, and deletes others.")
        self.quotes.insert_many(version(quote, 3, "accepted", datetime.now(UTC)) for quote in range(500))
        events = self.quotes.count_documents({})
        events += self.quotes.delete_many({"quoteId": {"$in": [f"Q{n}" for n in range(700, QUOTES)]}}).deleted_count
        wait_for("the archive", lambda: self.archive.records() == events)
        show(f"The archive has stored {self.archive.records():,} events.")

    def _expire_topics(self) -> None:
        say("Kafka deletes these records, as its retention would.")
        admin = AdminClient({"bootstrap.servers": self.kafka.bootstrap, "enable.metrics.push": False})
        ends = [TopicPartition(topic, 0, OFFSET_END) for topic in (LIVE, BACKFILL)]
        for partition, deleted in admin.delete_records(ends).items():
            show(f"{partition.topic} now starts at offset {deleted.result().low_watermark:,}.")

    def _subscribe(self) -> None:
        say("Billing, a new C++ service with handlers by event type, loads the past from the archive.")
        self.billing.start()
        self._compare_bills()
        say("The insurance service cancels quote Q7, and billing follows live.")
        self.quotes.insert_one(version(7, 4, "cancelled", datetime.now(UTC)))
        self._compare_bills()

    def _compare_bills(self) -> None:
        newest = {one["quoteId"]: (one["premium"], one["status"] == "accepted")
                  for one in self.quotes.find().sort("version")}
        wait_for("the bills to match MongoDB", lambda: self.billing.bills() == newest)
        show(f"Its {len(newest)} bills match the newest versions in MongoDB.")
        show(f"GET /bills/Q7: {json.dumps(self.billing.call('/bills/Q7'))}")

    def _search_and_replay(self) -> None:
        say("PUT /replays/refill sends the acceptances to another topic, at 250 per second.")
        self.archive.call("/replays/refill", "PUT", {"topic": REFILL, "types": ["quote.accepted"], "per_second": 250})
        wait_for("the replay", lambda: self.archive.call("/replays/refill")["status"] == "STATUS_FINISHED")
        show(f"It has sent {self.archive.call('/replays/refill')['progress']['sent']} events to {REFILL}.")
        say("GET /archive?subject=quote/Q7 shows its history, with the original types and times.")
        history = list(self.archive.search(subject="quote/Q7"))
        if [event["data"]["version"] for event in history] != [1, 2, 3, 4] or history[0]["time"][:4] != "2021":
            raise Problem(f"The history is wrong: {history}")
        for event in history:
            show(f"{event['time']}  {event['type']:<17}{json.dumps(event['data'])}")

    def serve(self) -> None:
        print(f"""
Everything keeps running until you press Ctrl-C. MongoDB is at {self.mongo.uri}, Kafka at
{self.kafka.bootstrap}, and the archive's gRPC API at {self.archive.grpc}. Try:

  curl 'http://{self.archive.http}/archive?type=quote.deleted&limit=2'
  curl 'http://{self.archive.http}/events?type=quote.cancelled'
  curl http://{self.billing.http}/bills/Q7
  curl http://{self.archive.http}/replays
  curl http://{self.archive.admin}/status
  curl {self.sidecar.admin_url}/status""", flush=True)
        threading.Event().wait()
