"""Erasing a subject, also across a restore."""

import json
import shutil
from datetime import UTC, datetime

from tests.system.archive.case import ArchiveCase

SECRET = "q7Zx9KpW2mVt"


class ErasureTest(ArchiveCase):
    def setUp(self):
        super().setUp()
        self.archive.settings |= {"erasure_sweep": "24h", "erasure_register": self.folder / "register"}
        self.archive.start()

    def store(self, name, subject, **attributes):
        self.send([event := self.event({"name": subject}, id=name, subject=subject, **attributes)])
        self.until(lambda: name in self.ids())
        return event

    def erase(self, subject):
        return self.archive.call("/erasures", "POST", {"source": "/shop", "subject": subject}, key=subject)["stream"]

    def is_on_disk(self):
        self.archive.stop()
        files = [file for file in self.archive.directory.rglob("*") if file.is_file()]
        dumps = [self.run_program("sst_dump", f"--file={file}", "--command=scan", "--output_hex")
                 for file in files if file.suffix == ".sst"]
        return (any(SECRET.encode() in file.read_bytes() for file in files) or
                any(SECRET.encode().hex().upper() in dump for dump in dumps))

    def test_erased_events_leave_searches_replays_subscriptions_and_files(self):
        erased = self.store("erased", SECRET)
        self.store("kept", "other")
        self.assertTrue(self.is_on_disk())
        self.archive.start()
        (found,) = self.archive.search(subject=SECRET)
        self.assertEqual(self.erase(SECRET), found["archivestream"])
        self.send([self.event(subject=SECRET, id="delayed"), erased])
        self.until(lambda: self.archive.records("duplicate") == 1)
        self.assertEqual(self.ids(), ["kept"])
        self.archive.call("/replays/a", "PUT", {"topic": self.target, "per_second": 100})
        self.assertEqual(self.await_replay("a")["sent"], 1)

        (notice,) = self.archive.call(f"/events?subject={SECRET}")["events"]
        self.assertEqual((notice["erases"], notice["archivestream"]), ("true", found["archivestream"]))
        self.assertIn("swept", self.run_program(self.given.tool, "erasures", self.archive.admin, "sweep"))
        self.assertFalse(self.is_on_disk())
        self.verify()

    def test_a_restore_does_not_bring_erased_events_back_from_the_topic(self):
        self.store("in the backup", f"{SECRET}-1")
        self.run_program(self.given.tool, "backup", self.archive.admin, self.folder / "backups")
        for subject in (f"{SECRET}-1", f"{SECRET}-2", "returning"):
            self.store(f"only on the topic: {subject}", subject)
            self.erase(subject)
        self.store("from another source", "returning", source="/other")
        self.store("after the erasure", "returning", time=datetime.now(UTC))
        self.archive.stop()
        for _ in range(2):
            shutil.rmtree(self.archive.data)
            self.run_program(self.given.tool, "restore", self.folder / "backups", self.archive.data)
            self.archive.start()
            self.until(lambda: "after the erasure" in self.ids())
            self.assertCountEqual(self.ids(), ["from another source", "after the erasure"])
            self.assertNotIn(SECRET, json.dumps(self.archive.call("/events")))
            self.run_program(self.given.tool, "erasures", self.archive.admin, "sweep")
            self.assertFalse(self.is_on_disk())
