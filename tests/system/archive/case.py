"""An archive with topics of its own, and a producer that uses the CloudEvents SDK."""

import argparse
import itertools
import pathlib
import random
import subprocess
import tempfile
import unittest
from collections.abc import Callable, Iterable
from datetime import UTC, datetime, timedelta
from typing import Any

from cloudevents.core.bindings import kafka
from cloudevents.core.v1.event import CloudEvent
from confluent_kafka import OFFSET_END, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from stack.archive import Archive
from stack.base import wait_until
from stack.kafka import Broker

START = datetime(2026, 3, 1, tzinfo=UTC)
NUMBERS = itertools.count()


class ArchiveCase(unittest.TestCase):
    given: argparse.Namespace
    broker: Broker
    partitions = 1

    def setUp(self) -> None:
        self.random = random.Random(self.given.seed)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-archive-")))
        self.topic, self.target = f"events-{next(NUMBERS)}", f"refill-{next(NUMBERS)}"
        self.broker.ensure_topics({self.topic: self.partitions, self.target: 1})
        self.client = {"bootstrap.servers": self.broker.bootstrap, "enable.metrics.push": False}
        self.producer = Producer(self.client | {"enable.idempotence": True})
        self.archive = Archive(self.folder / "archive", self.given.program, kafka_brokers=self.broker.bootstrap,
                               topics=self.topic)
        self.addCleanup(self.archive.stop)

    def event(self, data: object = None, **attributes: object) -> Any:
        """Times repeat, and go backwards."""
        defaults = {"specversion": "1.0", "id": str(next(NUMBERS)), "source": "/shop",
                    "type": self.random.choice(("quote.created", "quote.accepted", "order.paid")),
                    "subject": f"client {self.random.randrange(200)}/é", "datacontenttype": "application/json",
                    "time": START + timedelta(seconds=self.random.randrange(3600))}
        return CloudEvent(defaults | attributes, data or {"amount": self.random.getrandbits(80)})

    def send(self, events: Iterable[Any]) -> list[Any]:
        """Sends each event in a random mode, and returns the records."""
        records = []
        for event in events:
            encode = self.random.choice((kafka.to_binary_event, kafka.to_structured_event))
            records.append(record := encode(event, key_mapper=lambda one: one.get_subject()))
            self.producer.produce(self.topic, record.value, record.key, headers=record.headers)
        self.assertEqual(self.producer.flush(120), 0)
        return records

    def until(self, is_true: Callable[[], object]) -> None:
        wait_until(lambda: not self.archive.is_running() or is_true(), 120, step=0.02)
        self.assertTrue(self.archive.is_running() and is_true(),
                        self.archive.admin_page("/readyz?verbose") + self.archive.last_words())

    def ids(self, **filters: object) -> list[str]:
        return [event["id"] for event in self.archive.search(**filters)]

    def expire(self) -> None:
        admin = AdminClient(self.client)
        ends = [TopicPartition(self.topic, partition, OFFSET_END) for partition in range(self.partitions)]
        for deleted in admin.delete_records(ends).values():
            deleted.result()

    def await_replay(self, name: str, status: str = "FINISHED") -> Any:
        self.until(lambda: self.archive.call(f"/replays/{name}")["status"] == f"STATUS_{status}")
        return self.archive.call(f"/replays/{name}")["progress"]

    def run_program(self, *argv: object) -> str:
        done = subprocess.run(list(map(str, argv)), capture_output=True, text=True, errors="replace", check=False)
        self.assertEqual(done.returncode, 0, done.stdout[-2000:] + done.stderr)
        return done.stdout

    def verify(self) -> None:
        self.archive.stop()
        self.run_program(self.given.program, "--verify", f"--data_dir={self.archive.data}")
