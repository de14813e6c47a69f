"""One MongoDB and one Kafka for each test class, and a collection and a topic for each test."""

import argparse
import dataclasses
import itertools
import pathlib
import tempfile
import unittest

import confluent_kafka
import pymongo
from bson import json_util

from stack import kafka, web
from stack.base import Problem, wait_until
from stack.mongo import Mongo, Sidecar
from tests.data_fault import data_fault

NUMBERS = itertools.count()


@dataclasses.dataclass
class Event:
    key: bytes
    headers: dict[str, bytes]
    value: bytes

    def __getitem__(self, attribute):
        return self.headers[f"ce_{attribute}"].decode()

    @property
    def data(self):
        return json_util.loads(self.value)


class Reader:
    """Reads committed records. `events` omits repeated ids, after checking that the repeats are identical."""

    def __init__(self, brokers, topic, partitions):
        self.consumer = confluent_kafka.Consumer({"bootstrap.servers": brokers, "group.id": "test", "log_level": 0,
                                                  "enable.auto.commit": False, "enable.metrics.push": False})
        self.consumer.assign([confluent_kafka.TopicPartition(topic, number, 0) for number in range(partitions)])
        self.events, self.repeats, self._by_id = [], [], {}

    def poll(self):
        for record in self.consumer.consume(20_000, 0.05):
            if not record.error():
                event = Event(record.key(), dict(record.headers()), record.value())
                first = self._by_id.setdefault(event["id"], event)
                assert first == event, data_fault(f"{first} was repeated as {event}")
                (self.events if first is event else self.repeats).append(event)
        return self

    def wait_for(self, count):
        assert wait_until(lambda: len(self.poll().events) >= count, 90), f"read {len(self.events)} of {count} events"
        return self.events


class Case(unittest.TestCase):
    arguments: argparse.Namespace
    directory: pathlib.Path
    broker: kafka.Broker
    mongo: Mongo

    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="daybook-mongo-")))
        cls.broker = kafka.Broker(cls.directory / "kafka")
        cls.addClassCleanup(cls.broker.remove)
        cls.broker.launch()
        cls.mongo = cls.enterClassContext(Mongo(cls.directory / "mongo"))
        cls.broker.wait()

    def setUp(self):
        self.sidecars = []
        self.new_collection(self.mongo.uri)

    def tearDown(self):
        for sidecar in self.sidecars:
            log = sidecar.log.read_text("utf-8", "replace") if sidecar.log.exists() else ""
            self.assertNotIn("Sanitizer", log)

    def new_collection(self, uri):
        self.uri, self.topic = uri, f"quotes{next(NUMBERS)}"
        self.client = self.enterContext(pymongo.MongoClient(uri))
        self.quotes = self.create_collection()
        self.outbox = self.client.daybook_outbox[self.quotes.full_name]

    def create_collection(self):
        return self.client.insurance.create_collection(self.topic, changeStreamPreAndPostImages={"enabled": True})

    def sidecar(self, **settings):
        """Returns an instance that is not started yet."""
        defaults = {"uri": self.uri, "collection": self.quotes.full_name, "entity": "quote", "topic": self.topic,
                    "kafka_brokers": self.broker.bootstrap, "session_timeout": "2s"}
        sidecar = Sidecar(self.directory / f"sidecar{next(NUMBERS)}", self.arguments.program, **defaults | settings)
        self.sidecars.append(sidecar)
        self.addCleanup(sidecar.remove)
        return sidecar

    def reader(self, suffix="", partitions=1):
        reader = Reader(self.broker.bootstrap, self.topic + suffix, partitions)
        self.addCleanup(reader.consumer.close)
        return reader

    def backfill(self, sidecar, **settings):
        return sidecar.run("backfill", topic=f"{self.topic}.backfill", **settings)

    def newest_batch(self, feed="live"):
        return self.outbox.find_one({"feed": feed}, {"events": 0}, sort=[("_id", -1)])

    def await_problem(self, sidecar, text):
        self.eventually(lambda: text in web.ask(f"{sidecar.admin_url}/readyz?verbose").body.decode())
        self.assertTrue(sidecar.status()["problems"] and sidecar.is_ready())

    def eventually(self, condition):
        if not wait_until(condition, 90):
            self.fail("timed out:\n" + "\n\n".join(sidecar.last_words() for sidecar in self.sidecars))

    def refused(self, pattern):
        return self.assertRaisesRegex(Problem, f"(?s){pattern}")
