"""Storing events once, finding them, and following them."""

import json
import re
from datetime import timedelta

import daybook
from cloudevents.core.formats.json import JSONFormat
from confluent_kafka import Producer

from stack import web
from tests.data_fault import data_fault
from tests.system.archive.case import START, ArchiveCase


class IntakeTest(ArchiveCase):
    partitions = 3

    def test_each_event_is_stored_once_through_kills(self):
        count, kills = (100_000, 20) if self.given.long else (9_000, 3)
        events = [self.event() for _ in range(count)]
        sent = events + self.random.sample(events, count // 10)
        self.random.shuffle(sent)
        for part in range(kills):
            self.send(sent[part::kills])
            self.archive.launch()
            self.until(self.archive.records)
            self.archive.stop(clean=False)
        self.archive.start()
        self.until(lambda: len(self.ids()) >= count)
        found = list(self.archive.search())
        self.assertTrue(sorted((event["id"], event["data"]["amount"]) for event in found) ==
                        sorted((event.get_id(), event.get_data()["amount"]) for event in events),
                        data_fault("the archive differs from what was sent"))
        self.assertTrue([event["time"] for event in found] == sorted(event["time"] for event in found))
        self.check_searches(events)
        self.verify()

    def check_searches(self, events):
        since, until = START + timedelta(minutes=10), START + timedelta(minutes=25)
        for filters, matches in (
            ({}, lambda event: True),
            ({"type": "order.paid"}, lambda event: event.get_type() == "order.paid"),
            ({"type": ["quote.*", "none"]}, lambda event: event.get_type() != "order.paid"),
            ({"subject": "client 7/é", "limit": 2}, lambda event: event.get_subject() == "client 7/é"),
            ({"subject": "client 7*"}, lambda event: event.get_subject().startswith("client 7")),
            ({"source": "/other"}, lambda event: False),
        ):
            expected = [event.get_id() for event in events if matches(event) and since <= event.get_time() < until]
            self.assertCountEqual(self.ids(since=since, until=until, **filters), expected, filters)

    def test_a_late_subscriber_misses_nothing_after_the_topic_has_expired(self):
        events = [self.event() for _ in range(6000)]
        self.send(events[:4000])
        self.archive.start()
        self.until(lambda: self.archive.records() == 4000)
        self.expire()
        seen, unsent = [], events[4000:]
        with daybook.follow(self.archive.grpc, retry_for=60) as subscription:
            for page in subscription.pages():
                seen += page.events
                self.send(unsent[:200])
                del unsent[:200]
                if len(seen) >= len(events):
                    break
        self.assertTrue([(event.id, event.data_dict()) for event in sorted(seen, key=lambda one: one.subject)] ==
                        [(event.get_id(), event.get_data()) for event in sorted(events, key=lambda e: e.get_subject())],
                        data_fault("the subscriber did not get each subject's events in order"))
        offsets = [int(event.attributes["kafkaoffset"]) for event in seen if event.attributes["kafkapartition"] == "1"]
        self.assertEqual(offsets, list(range(max(offsets) + 1)))
        polled = self.archive.call("/events?type=order.*")["events"]
        self.assertEqual({JSONFormat().read(None, json.dumps(event)).get_type() for event in polled}, {"order.paid"})

    def test_a_deleted_topic_does_not_stop_the_others(self):
        self.archive.settings["topics"] = f"{self.topic},{self.target}"
        self.send([self.event(id="old")])
        self.archive.start()
        self.broker.delete_topics([self.topic])
        self.until(lambda: f"{self.topic}: the topic does not exist" in self.archive.admin_page("/readyz"))
        self.topic = self.target
        self.send([self.event(id="new")])
        self.until(lambda: sorted(self.ids()) == ["new", "old"])
        self.assertEqual(self.archive.admin_page("/readyz?exclude=follows"), "ok\n")

    def test_only_the_archives_own_dead_letters_are_listed_and_they_can_be_resent(self):
        self.archive.start()
        event = json.dumps({"specversion": "1.0", "id": "refused once", "source": "/shop", "type": "t"})
        for offset, consumer in enumerate(("another", "daybook-archive")):
            origin = {"topic": self.topic, "partition": "0", "offset": str(offset), "connector.name": consumer}
            self.producer.produce(f"{self.topic}.archive.dlq", event,
                                  headers={f"__connect.errors.{name}": value for name, value in origin.items()})
        self.assertEqual(self.producer.flush(120), 0)
        self.until(lambda: "/0@1" in self.archive.admin_page("/dead-letters"))
        (letter,) = re.findall(r'"id":"(\w+)"', self.archive.admin_page("/dead-letters"))
        self.run_program(self.given.tool, "dead-letters", self.archive.admin, "resend", letter)
        self.until(lambda: self.ids() == ["refused once"])
        self.assertNotIn(letter, self.archive.admin_page("/dead-letters"))

    def test_bad_records_are_dead_lettered_and_events_with_a_reused_id_are_stored_once(self):
        self.producer.produce(self.topic, b"not an event")
        rows = [self.event({"n": n}, id="a", subject="s", type="t") for n in range(3)]
        self.send([*rows, *rows, self.event({"n": 3}, id="a", source="/other"), self.event(id="b")])
        self.archive.start()
        self.until(lambda: "NOT_A_CLOUD_EVENT" in self.archive.admin_page("/dead-letters") and len(self.ids()) == 5)
        self.until(lambda: self.archive.records("duplicate") == 3)
        self.assertCountEqual([(one["data"]["n"], "archivevariant" in one) for one in self.archive.search(id="a")],
                              [(0, False), (1, True), (2, True), (3, False)])
        self.assertLess({"/archive", "/events", "/erasures"}, set(self.archive.call("/openapi.json")["paths"]))
        for query in ("typ=a", "since=soon", "limit=0", "page_token=x", "type=*.paid", "subject="):
            self.assertEqual(web.ask(f"http://{self.archive.http}/archive?{query}").status, 400, query)

    def test_equal_events_can_be_identified_by_offset_afterwards(self):
        self.send(self.event({"n": n}, id="a", subject="s", type="t", time=START) for n in (1, 1, 2, 2, 2))
        for stored in (2, 3, 0):
            self.archive.start()
            self.until(lambda: self.archive.records() + self.archive.records("duplicate") == 5)
            self.assertEqual(self.archive.records(), stored)
            self.archive.stop()
            self.archive.settings |= {"identify_by_offset": self.topic, "forget_positions": self.topic}

    def test_a_producer_may_tell_events_apart_by_time_or_extension_alone(self):
        same = {"data": {"id": 1}, "id": "a", "subject": "s", "type": "t", "time": START, "iodebeziumtable": "roles"}
        own = {"source": "/daybook/account/0"}
        different = [{}, {"iodebeziumtable": "groups"}, {"time": START + timedelta(days=1)}, own]
        repeats = [*different, {"traceparent": "another"}, {"replay": "refill"}, own | {"previoussequence": "1"}]
        self.send(self.event(**same | change) for change in different + repeats)
        self.archive.start()
        self.until(lambda: self.archive.records() + self.archive.records("duplicate") == len(different + repeats))
        self.assertEqual(self.archive.records(), len(different))

    def test_only_records_that_expired_unread_stop_the_intake(self):
        self.producer = Producer(self.client | {"transactional.id": self.topic})
        self.producer.init_transactions(120)

        def publish(name, end=self.producer.commit_transaction):
            self.producer.begin_transaction()
            self.send([self.event(id=name, subject="s")])
            end(120)

        def await_markers():  # Kafka writes them after the commit has returned, but before the next transaction
            self.producer.begin_transaction()
            self.producer.produce(self.target, b"")
            self.producer.commit_transaction(120)

        publish("read")
        publish("aborted", self.producer.abort_transaction)
        await_markers()
        self.archive.start().stop()
        self.expire()
        self.archive.launch()
        self.until(self.archive.is_ready)
        self.archive.stop()

        publish("lost")
        await_markers()
        self.expire()
        publish("later")
        self.archive.launch()
        self.until(lambda: "--forget_positions" in self.archive.admin_page("/readyz?exclude=follows"))
        self.assertEqual(self.archive.records(), 0)
        self.archive.stop()
        self.archive.settings["forget_positions"] = self.topic
        self.archive.start()
        self.until(lambda: sorted(self.ids()) == ["later", "read"])

    def test_a_caller_needs_the_rights_to_all_clients(self):
        self.archive.settings |= {"read_clients_header": "X-Read", "write_clients_header": "X-Write",
                                  "roles_header": "X-Roles"}
        self.send([self.event(subject="s")])
        self.archive.start()
        for method, path, body in (("GET", "/archive", None), ("GET", "/events", None),
                                   ("PUT", "/replays/a", {"topic": self.target, "per_second": 1}),
                                   ("POST", "/erasures", {"source": "/shop", "subject": "s"})):
            for clients, statuses in (("acme", [403]), ("*", [200, 202])):
                headers = {"X-Caller-Identity": "ops", "X-Read": clients, "X-Write": clients, "Idempotency-Key": "k",
                           "X-Roles": "archive-replay,archive-erase"}
                response = web.ask(f"http://{self.archive.http}{path}", method, body, headers=headers)
                self.assertIn(response.status, statuses, f"{path}: {response}")
