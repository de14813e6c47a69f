"""Replays, as kcat reads them."""

import json

from cloudevents.core.bindings import kafka

from stack import topics
from tests.data_fault import data_fault
from tests.system.archive.case import ArchiveCase


class ReplayTest(ArchiveCase):
    def store(self, count, **attributes):
        records = self.send(self.event(**attributes) for _ in range(count))
        self.archive.start()
        self.until(lambda: self.archive.records() == count)
        return records

    def request(self, name, per_second, **more):
        self.archive.call(f"/replays/{name}", "PUT", {"topic": self.target, "per_second": per_second} | more)

    def read(self):
        output = self.run_program("kcat", "-C", "-b", self.broker.bootstrap, "-t", self.target, "-e", "-J")
        return [json.loads(line) for line in output.splitlines()]

    def test_a_replay_has_the_original_bytes_in_order_at_its_rate(self):
        records = self.store(10_000 if self.given.long else 1000, type="quote.created")
        self.send([self.event(type="order.paid")])
        self.until(lambda: self.ids(type="order.paid"))
        self.request("a", 500, types=["quote.*"])
        self.send([self.event(type="quote.too_late")])
        self.assertEqual(self.await_replay("a")["sent"], len(records))
        read = self.read()
        for original, copy in zip(records, read, strict=True):
            headers = dict(zip(copy["headers"][::2], map(str.encode, copy["headers"][1::2]), strict=True))
            mark = "ce_replay" if "ce_id" in original.headers else "daybook.replay"
            self.assertEqual((copy["key"], copy["payload"].encode(), list(headers.items())),
                             (original.key, original.value, [*original.headers.items(), (mark, b"a")]))
            event = kafka.from_kafka_event(kafka.KafkaMessage(headers, original.key, original.value))
            self.assertEqual(event.get_type(), "quote.created")
        if self.given.long:  # needs an idle machine
            rate = 1000 * (len(read) - 1) / (read[-1]["ts"] - read[0]["ts"])
            print(f"{rate:.1f} per second")
            self.assertAlmostEqual(rate, 500, delta=25)

    def test_a_crash_repeats_at_most_one_second(self):
        values = [record.value.decode() for record in self.store(300)]
        self.request("a", 100)
        self.until(lambda: len(self.read()) > 120)
        self.archive.stop(clean=False)
        self.archive.start()
        self.assertEqual(self.await_replay("a")["sent"], 300)
        read = [record["payload"] for record in self.read()]
        self.assertEqual(list(dict.fromkeys(read)), values, data_fault("the replay lost or reordered events"))
        self.assertLessEqual(len(read), 400)

    def test_no_record_overtakes_one_that_is_too_large(self):
        topics.change(self.broker.bootstrap, {self.target + "-small": 1}, configuration={"max.message.bytes": "5000"})
        self.target += "-small"
        records = self.send(self.event({"text": "x" * size}) for size in (1, 9000, 2))
        self.archive.start()
        self.until(lambda: self.archive.records() == 3)
        self.request("a", 20)
        progress = self.await_replay("a", "FAILED")
        self.assertEqual([record["payload"].encode() for record in self.read()], [records[0].value])
        self.assertEqual(progress["sent"], 1)
        self.assertIn("max.message.bytes", progress["error"])

    def test_an_offline_archive_needs_no_broker_and_holds_its_replays(self):
        self.store(1)
        self.archive.stop()
        self.archive.settings |= {"offline": "true", "kafka_brokers": ""}
        self.archive.launch()
        self.until(lambda: self.archive.admin_page("/readyz?exclude=follows") == "ok\n")
        self.request("a", 100)
        self.assertEqual((len(self.ids()), self.read(), self.archive.is_ready()), (1, [], False))
        self.await_replay("a", "QUEUED")

    def test_replays_can_be_cancelled_resumed_and_sent_to_an_archived_topic(self):
        self.store(1000)
        self.request("slow", 1)
        self.await_replay("slow", "RUNNING")
        self.archive.call("/replays/slow:cancel", "POST", {}, key="1")
        self.until(lambda: "archive_replays_active 0" in self.archive.admin_page("/metrics"))
        self.until(lambda: self.await_replay("slow", "CANCELLED")["sent"] == len(self.read()))

        self.request("loop", 100_000, topic=self.topic)
        self.until(lambda: self.archive.records("duplicate") == 1000)
        self.assertEqual((self.await_replay("loop")["sent"], self.archive.records()), (1000, 1000))

        self.target += "-missing"
        self.request("typo", 100_000)
        self.assertIn("does not exist", self.await_replay("typo", "FAILED")["error"])
        self.broker.ensure_topics({self.target: 2})
        self.send([self.event()])
        self.until(lambda: self.archive.records() == 1001)
        self.archive.call("/replays/typo:resume", "POST", {}, key="2")
        self.assertEqual((self.await_replay("typo")["sent"], len(self.read())), (1000, 1000))
