"""Today's `daybook-archive` serves what earlier releases archived, with their tokens and cursors, and erases from it.

Run by ctest; by hand: kept_archive_test.py ARCHIVE
"""

import json
import sys
import unittest

from stack import python, records
from tests.data_fault import data_fault
from tests.repo.promise import kept
from tests.repo.promise.archive_source import ACCOUNT, TOPICS, event, produce
from tests.system.service import Service, verify

ARCHIVE = ""


class ArchiveTest(kept.KeptTest):
    def start(self, folder, flags=("--offline",)):
        """An offline archive is never ready, so this waits for its read models."""
        service = self.enterContext(Service(ARCHIVE, folder / "data", *flags, "--erasure_sweep=24h",
                                            f"--erasure_register={folder}/register", until=Service.SERVING))
        self.assert_eventually(lambda: service.request("GET", "/readyz?exclude=follows", edge="admin")[0], 200)
        return service

    def test_release_3(self):
        folder, answers = self.unpack("0.3.0/archive/data.tar.xz"), kept.lines_of("0.3.0/archive/answers.ndjson.gz")
        for then in answers:  # release 0.3.0 served erased events to subscribers until a sweep
            if then["request"].startswith("/events"):
                page = json.loads(then.pop("body"))
                then["json"] = page | {"events": [one for one in page["events"] if one.get("subject") != "customer/3"]}
        (folder / "register").touch()
        service = self.start(folder)
        self.assert_answers(service, answers, at_least=17)
        self.assert_erasure_continues(service, folder, kept_erasures=1)

    def test_release_4_continues_its_topic(self):
        self.assert_topic_continues("0.4.0/archive")

    def test_release_5_continues_its_topic(self):
        self.assert_topic_continues("0.5.0/archive")

    def assert_topic_continues(self, name):
        folder, facts = self.unpack(f"{name}/data.tar.xz"), kept.facts_of(name)
        with self.start(folder) as service:
            self.assert_answers(service, kept.lines_of(f"{name}/answers.ndjson.gz"), at_least=10)
        for port in facts["former_ports"]:
            self.reserve(port)
        broker = self.start_broker(self.unpack(f"{name}/kafka.tar.xz"))
        # Two duplicates, two events that the kept erasures cover, and a new event.
        produce(broker, event("reused", 1), event("reused", 2), event("late", 3, subject="customer/3"),
                event("late", 5, **ACCOUNT), event("later", 11))
        service = self.start(folder, (f"--kafka_brokers={broker.bootstrap}", f"--topics={','.join(TOPICS)}"))
        self.assert_eventually(lambda: b'"later"' in service.request("GET", "/archive?id=later")[2], True)
        self.assertEqual([one["id"] for one in self.get(service, f"/events?wait=0&after={facts['cursor']}")["events"]],
                         ["unread", "later"], data_fault("events are missing or duplicated, or erased ones returned"))
        self.assert_eventually(lambda: service.metric_values('archive_records_total{outcome="duplicate"}'), [2])
        self.assertEqual(service.metric_values("archive_erasures_skipped"), [1])
        self.assert_erasure_continues(service, folder, kept_erasures=2)

    def assert_erasure_continues(self, service, folder, kept_erasures):
        events = self.get(service, "/archive")["events"]
        self.assertEqual(self.get(service, f"/archive?id={events[-1]['id']}")["events"], events[-1:])
        others = [one for one in events if one.get("subject") != "customer/0"]
        self.assertLess(len(others), len(events))
        status, _, body = service.request("POST", "/erasures", {"Idempotency-Key": "later", "Prefer": "wait=30"},
                                          json.dumps({"source": "/shop", "subject": "customer/0"}))
        self.assertEqual(status, 200, body)
        self.sweep(service)
        service.kill()

        service = self.start(folder)
        self.assertEqual(self.get(service, "/archive")["events"], others, data_fault("the wrong events were erased"))
        erasures = self.get(service, "/erasures", edge="admin")["erasures"]
        self.assertEqual([erasure["state"] for erasure in erasures], ["swept"] * (kept_erasures + 1))
        self.assertEqual(service.stop(), 0)
        code, said = verify(ARCHIVE, folder / "data")
        self.assertEqual(code, 0, data_fault(said))


if __name__ == "__main__":
    python.enter("records", records.REQUIREMENTS)
    ARCHIVE = sys.argv.pop(1)
    unittest.main(verbosity=2)
