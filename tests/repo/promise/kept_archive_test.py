"""Today's `daybook-archive` serves what release 0.3.0 archived, with its tokens and cursors, and erases from it.

Run by ctest; by hand: kept_archive_test.py ARCHIVE
"""

import json
import pathlib
import sys
import unittest

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
import kept
from tests.data_fault import data_fault
from tests.system.service import Service, verify

ARCHIVE = ""
KEPT = "0.3.0/archive"


class ArchiveTest(kept.KeptTest):
    def start(self, folder):
        """An offline archive is never ready, so this waits for its read models."""
        service = self.enterContext(Service(ARCHIVE, folder / "data", "--offline", "--erasure_sweep=24h",
                                            f"--erasure_register={folder}/register", until=Service.SERVING))
        self.assert_eventually(lambda: service.request("GET", "/readyz?exclude=follows", edge="admin")[0], 200)
        return service

    def test_searches_subscriptions_and_replays_are_kept_and_erasure_continues(self):
        folder, answers = self.unpack(f"{KEPT}/data.tar.xz"), kept.lines_of(f"{KEPT}/answers.ndjson.gz")
        for then in answers:  # release 0.3.0 served erased events to subscribers until a sweep
            if then["request"].startswith("/events"):
                page = json.loads(then.pop("body"))
                then["json"] = page | {"events": [one for one in page["events"] if one.get("subject") != "customer/3"]}
        (folder / "register").touch()
        service = self.start(folder)
        self.assert_answers(service, answers, at_least=17)

        events = self.get(service, "/archive")["events"]
        self.assertEqual(self.get(service, f"/archive?id={events[0]['id']}")["events"], events[:1])
        others = [event for event in events if event.get("subject") != "customer/0"]
        self.assertLess(len(others), len(events))
        status, _, body = service.request("POST", "/erasures", {"Idempotency-Key": "later", "Prefer": "wait=30"},
                                          json.dumps({"source": "/shop", "subject": "customer/0"}))
        self.assertEqual(status, 200, body)
        self.sweep(service)
        service.kill()

        service = self.start(folder)
        self.assertEqual(self.get(service, "/archive")["events"], others, data_fault("the wrong events were erased"))
        erasures = self.get(service, "/erasures", edge="admin")["erasures"]
        self.assertEqual([erasure["state"] for erasure in erasures], ["swept"] * 2)  # with the kept one
        self.assertEqual(service.stop(), 0)
        code, said = verify(ARCHIVE, folder / "data")
        self.assertEqual(code, 0, data_fault(said))


if __name__ == "__main__":
    ARCHIVE = sys.argv.pop(1)
    unittest.main(verbosity=2)
