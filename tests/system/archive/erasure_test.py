"""Erasing a subject, also across a restore."""

import json
import shutil
from datetime import UTC, datetime, timedelta

from cloudevents.core.bindings import kafka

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

    def test_the_erasure_of_a_daybook_service_is_followed_also_after_a_restore(self):
        self.run_program(self.given.tool, "backup", self.archive.admin, self.folder / "backups")
        own = {"source": "/daybook/account/0", "subject": "s", "time": datetime(2026, 3, 1, tzinfo=UTC)}
        self.send([self.event({"name": SECRET}, **own), forgotten := self.event(id="forgotten", erases="true", **own),
                   self.event(id="later", **own), forgotten])
        self.store("foreign", "s")
        self.store("not trusted", "s", erases="true")
        self.assertCountEqual(self.ids(), ["forgotten", "later", "foreign", "not trusted"])
        self.run_program(self.given.tool, "erasures", self.archive.admin, "sweep")
        self.assertFalse(self.is_on_disk())
        self.verify()
        shutil.rmtree(self.archive.data)
        self.run_program(self.given.tool, "restore", self.folder / "backups", self.archive.data)
        self.archive.start()
        self.until(lambda: "not trusted" in self.ids())
        self.assertCountEqual(self.ids(), ["forgotten", "later", "foreign", "not trusted"])
        self.assertNotIn(SECRET, json.dumps(self.archive.call("/events")))

    def archive_from(self, topic, name, day, **attributes):
        self.topic, count = topic, self.archive.records()
        defaults = {"source": "/daybook/account/0", "subject": "s", "time": datetime(2026, 3, day, tzinfo=UTC)}
        self.send([self.event(id=name, **defaults | attributes)])
        self.until(lambda: self.archive.records() > count)

    def follow_two_topics(self):
        self.archive.stop()
        self.archive.settings |= {"topics": f"{self.topic},{self.target}", "erasing_sources": "/daybook/*,/shop"}
        self.archive.start()
        return self.topic, self.target

    def test_a_producer_does_not_erase_another_service_with_the_same_source(self):
        uk, eu = self.follow_two_topics()
        self.archive_from(uk, "uk created", 1)
        self.archive_from(uk, "uk forgotten", 3, erases="true")
        self.archive_from(eu, "eu created", 2)
        self.archive_from(uk, "uk forgotten again", 4, erases="true")
        self.until(lambda: "uk forgotten again" in self.ids())
        self.assertEqual(self.ids(), ["eu created", "uk forgotten", "uk forgotten again"])
        self.assertIn(f"{uk}/0@2", self.archive.admin_page("/readyz?verbose"))
        self.verify()

    def test_a_producer_does_not_erase_newer_events_that_have_overtaken_its_erasure(self):
        live, past = self.follow_two_topics()
        self.archive_from(live, "returned", 3, source="/shop")
        self.archive_from(past, "forgotten", 2, source="/shop", erases="true")
        self.archive_from(past, "delayed", 1, source="/shop")
        self.store("other", "other")
        self.assertEqual([(one["id"], one.get("archiveerasure")) for one in self.archive.search(subject="s")],
                         [("forgotten", "skipped"), ("returned", None)])
        self.assertIn("\narchive_erasures_skipped 1\n", self.archive.admin_page("/metrics"))
        self.erase("s")
        self.assertIn("\narchive_erasures_skipped 0\n", self.archive.admin_page("/metrics"))
        self.assertIn("Blocked: 0", self.run_program(self.given.tool, "erasures", self.archive.admin, "sweep"))
        self.verify()

    def test_a_producer_erases_its_events_from_before_it_was_repartitioned(self):
        source = "/daybook/account/3-of-16"
        self.archive_from(self.topic, "created", 2)
        self.archive_from(self.topic, "forgotten", 1, source=source, erases="true")  # its clock went backwards
        self.until(lambda: "forgotten" in self.ids())
        self.assertEqual(self.ids(), ["forgotten"])
        self.archive.call("/erasures", "POST", {"source": source, "subject": "s"}, key="1")
        self.assertEqual(self.ids(), [])

    def test_a_later_deletion_does_not_bring_the_last_state_back(self):
        self.store("created", "s")
        self.erase("s")
        later = datetime.now(UTC) + timedelta(seconds=1)
        deleted = kafka.to_binary_event(self.event({"name": SECRET}, subject="s", time=later, datascope="before"))
        for _ in range(2):
            self.producer.produce(self.topic, deleted.value, headers=deleted.headers,
                                  timestamp=int(later.timestamp() * 1000))
        self.assertEqual(self.producer.flush(120), 0)
        self.until(lambda: self.archive.records("duplicate") and self.ids())
        self.assertEqual([(event["datascope"], event["data"]) for event in self.archive.search()], [("erased", {})])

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
