"""Failovers, outages and lost history."""

import collections
import concurrent.futures
import contextlib
import os
import random
import shutil
import signal
import threading

import confluent_kafka
import pymongo

from stack.mongo import Mongo
from tests.data_fault import data_fault
from tests.system.mongo_outbox.case import Case


@contextlib.contextmanager
def frozen(component):
    os.kill(component.pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(component.pid, signal.SIGCONT)


class Writer:
    """Writes at random, and lists the events that each subject must have."""

    def __init__(self, quotes, seed):
        self.quotes, self.random = quotes, random.Random(seed)
        self.documents = {key: {"_id": key, "version": 0} for key in range(5000)}
        quotes.insert_many(self.documents.values())
        self.expected = collections.defaultdict(list)
        self.count = 0
        self.stop, self.pause = threading.Event(), threading.Lock()

    def run(self):
        while not self.stop.wait(0.001):
            key = self.random.randrange(self.random.choice([20, 4000]))
            with self.pause:
                if self.random.random() < 0.9:
                    self.write(key, None)
                    continue
                with self.quotes.database.client.start_session() as session, session.start_transaction():
                    for each in (key, key + 1, key):
                        self.write(each, session)

    def write(self, key, session):
        self.count += 1
        document, kind, dice = {"_id": key, "version": self.count}, "updated", self.random.random()
        before = self.documents.pop(key, None)
        if before is None:
            kind = "created"
            self.quotes.insert_one(document, session=session)
        elif dice < 0.2:
            kind, document = "deleted", before
            self.quotes.delete_one({"_id": key}, session=session)
        elif dice < 0.4:
            self.quotes.replace_one({"_id": key}, document, session=session)
        else:
            self.quotes.update_one({"_id": key}, {"$set": {"version": self.count}}, session=session)
        if kind != "deleted":
            self.documents[key] = document
        self.expected[f"quote/{key}"].append((f"quote.{kind}", document))


def rebuild(events):
    """Keeps each subject's highest sequence, and the later of two equal ones."""
    latest = {event["subject"]: event for event in sorted(events, key=lambda event: event["sequence"])}
    return sorted((e.data for e in latest.values() if e["type"] != "quote.deleted"), key=lambda data: data["_id"])


class FaultsTest(Case):
    def await_progress(self, sidecars, counter="published_events_total"):
        """Returns the first instance whose counter grows."""
        before = {sidecar: sidecar.status().get(counter, 0) for sidecar in sidecars}
        active = []

        def has_grown():
            active.extend(sidecar for sidecar in sidecars if sidecar.status().get(counter, 0) > before[sidecar] + 50)
            return active

        self.eventually(has_grown)
        return active[0]

    def inject(self, fault, writer):
        leader = self.await_progress(self.sidecars)
        others = [sidecar for sidecar in self.sidecars if sidecar is not leader]
        print(f"{fault} after {writer.count} writes", flush=True)
        if fault == "freeze":
            with frozen(leader):
                self.await_progress(others)
        elif fault == "freeze Kafka":
            with frozen(self.broker):
                self.eventually(lambda: all(sidecar.status().get("problems") for sidecar in self.sidecars))
                self.await_progress(self.sidecars, "captured_events_total")
        elif fault == "kill MongoDB":
            with writer.pause:
                self.mongo.stop(clean=False)
                self.eventually(lambda: leader.status().get("problems"))
                self.mongo.start()
        else:
            leader.stop(clean=fault == "stop")
            self.await_progress(others)
            leader.start()

    def test_every_version_arrives_in_order_through_kills_and_freezes(self):
        faults = ["kill", "freeze"] * 2
        if self.arguments.long:
            faults = faults * 8 + ["stop", "kill MongoDB"] * 3 + ["freeze Kafka"] * 2
        random.Random(self.arguments.seed).shuffle(faults)
        self.broker.ensure_topics({self.topic: 3})
        writer = Writer(self.quotes, self.arguments.seed)
        for sidecar in [self.sidecar(), self.sidecar()]:
            sidecar.launch()
        for sidecar in self.sidecars:
            sidecar.wait()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writing = pool.submit(writer.run)
            try:
                for number, fault in enumerate(faults):
                    if number == 1:
                        self.backfill(self.sidecars[0])
                    self.inject(fault, writer)
                self.await_progress(self.sidecars)
            finally:
                writer.stop.set()
                writing.result()

        # Each partition gets an end marker, so that a lost event fails the comparison instead of a timeout.
        markers = range(5000, 5030)
        for key in markers:
            writer.write(key, None)
        live = self.reader(partitions=3)
        self.eventually(lambda: {e["subject"] for e in live.poll().events} >= {f"quote/{key}" for key in markers})
        seen = collections.defaultdict(list)
        for event in live.events:
            seen[event["subject"]].append((event["type"], event.data))
        for subject in seen.keys() | writer.expected.keys():
            self.assertEqual(seen[subject], writer.expected[subject], data_fault(f"wrong versions of {subject}"))
        stored = sum(len(batch.get("events", [])) for batch in self.outbox.find({"feed": "live"}))
        self.assertEqual(stored, writer.count, data_fault("a stale writer has appended to the outbox"))
        backfill = self.reader(".backfill").wait_for(self.newest_batch("backfill:initial")["position"]["documents"])
        for events in (backfill + live.events, live.events + backfill):
            self.assertTrue(rebuild(events) == list(self.quotes.find().sort("_id")), data_fault("wrong rebuild"))
        self.assertTrue(all(sidecar.is_running() for sidecar in self.sidecars))
        print(f"{len(live.events)} events, and {len(live.repeats)} repeats", flush=True)

    def check_recovery(self, sidecar):
        self.backfill(sidecar, name="recovery")
        documents = list(self.quotes.find())
        self.quotes.insert_one({"_id": "later"})
        sidecar.start()
        self.assertEqual([event.data for event in self.reader(".backfill").wait_for(len(documents))], documents)
        live = self.reader()
        self.eventually(lambda: "quote/later" in [event["subject"] for event in live.poll().events])

    def test_lost_history_stops_the_sidecar_until_a_new_backfill(self):
        server = self.enterContext(Mongo(self.directory / "small", ["--oplogSize=1", "--syncdelay=1"]))
        self.new_collection(server.uri)
        sidecar = self.sidecar().start()
        self.backfill(sidecar)
        self.eventually(lambda: "token" in self.newest_batch()["position"])  # stored without any event
        sidecar.stop()
        self.quotes.insert_one({"_id": "missed"})
        missed_at = self.client.admin.command("ping")["operationTime"]

        def oplog_has_wrapped():
            self.client.insurance.other.insert_one({"filler": "x" * 200_000})
            return self.client.local["oplog.rs"].find_one()["ts"] > missed_at

        self.eventually(oplog_has_wrapped)
        self.client.admin.command("replSetResizeOplog", size=1000.0)
        for _ in range(2):
            with self.refused("code 1.*oplog.*backfill with a new --name"):
                sidecar.run()
        with self.refused("new --name"):
            self.backfill(sidecar)
        self.check_recovery(sidecar)

    def test_a_drop_stops_the_sidecar_after_the_earlier_events(self):
        sidecar = self.sidecar().start()
        sidecar.stop()
        self.quotes.insert_one({"_id": "before"})
        self.quotes.drop()
        self.create_collection().insert_one({"_id": "after"})
        with self.refused("code 1.*ends with a drop"):
            sidecar.run()
        self.assertEqual([event["subject"] for event in self.reader().wait_for(1)], ["quote/before"])
        self.check_recovery(sidecar)

    def test_a_dropped_outbox_stops_the_sidecar(self):
        sidecar = self.sidecar().start()
        self.quotes.insert_one({"_id": 1})
        self.reader().wait_for(1)
        self.outbox.drop()
        self.eventually(lambda: not sidecar.is_running())
        self.assertRegex(sidecar.said(), "outbox.* was (dropped|deleted)")
        self.outbox.drop()
        with self.refused("code 1.*outbox that is missing"):
            sidecar.run()
        self.check_recovery(sidecar)

    def test_a_restored_snapshot_is_noticed_behind_the_records_of_other_producers(self):
        server = self.enterContext(Mongo(self.directory / "restored"))
        self.new_collection(server.uri)
        self.broker.ensure_topics({self.topic: 3})
        sidecar, data, snapshot = self.sidecar().start(), server.directory / "data", server.directory / "snapshot"
        self.quotes.insert_one({"_id": "kept"})
        self.client.admin.command("fsync", lock=True)
        shutil.copytree(data, snapshot)
        self.client.admin.command("fsyncUnlock")
        self.quotes.insert_one({"_id": "lost"})
        self.reader(partitions=3).wait_for(2)
        other = confluent_kafka.Producer({"bootstrap.servers": self.broker.bootstrap, "enable.metrics.push": False})
        for number in range(3000):
            other.produce(self.topic, b"{}", partition=number % 3, headers={"ce_id": "other"})
        self.assertEqual(other.flush(60), 0)
        sidecar.stop()
        server.stop(clean=False)
        shutil.rmtree(data)
        snapshot.rename(data)
        server.start()
        waiting = self.sidecar(wait_for_backfill="true").start()
        self.await_problem(waiting, "MongoDB has lost")
        self.backfill(waiting, name="recovery")
        self.quotes.insert_one({"_id": "later"})
        self.assertIn(b"quote/later", [event.key for event in self.reader(partitions=3).wait_for(4)])
        self.eventually(lambda: waiting.status().get("problems") == 0)

    def test_a_move_to_another_replica_set_stops_the_sidecar(self):
        self.sidecar().start().stop()
        batches = list(self.outbox.find())
        server = self.enterContext(Mongo(self.directory / "moved"))
        self.uri, self.client = server.uri, self.enterContext(pymongo.MongoClient(server.uri))
        self.quotes = self.create_collection()
        self.client.daybook_outbox[self.outbox.name].insert_many(batches)
        (sidecar := self.sidecar()).launch()
        self.eventually(lambda: not sidecar.is_running())
        self.assertIn("another replica set", sidecar.said())
        self.check_recovery(sidecar)

    def test_an_outdated_instance_stops_capturing_even_after_a_restart(self):
        old = self.sidecar(change_format="true").start()
        self.eventually(lambda: old.status().get("leader"))
        new = self.sidecar(omit="licence", change_format="true").start()
        self.quotes.insert_one({"_id": 1, "licence": "A"})
        self.reader().wait_for(1)
        new.stop()
        old.stop()
        self.quotes.insert_one({"_id": 2, "licence": "B"})
        self.await_problem(old.start(), "outdated")
        new.start()
        self.assertEqual([event.data for event in self.reader().wait_for(2)], [{"_id": 1}, {"_id": 2}],
                         data_fault("an omitted field was published"))
        self.sidecar(revert_format="true").start().stop()
        self.quotes.insert_one({"_id": 3, "licence": "C"})
        self.assertIn("licence", self.reader().wait_for(3)[2].data)

    def test_the_lag_grows_and_the_sidecar_stays_ready_while_kafka_is_frozen(self):
        sidecar = self.sidecar().start()
        self.quotes.insert_one({"_id": 1})
        self.reader().wait_for(1)
        os.kill(self.broker.pid, signal.SIGSTOP)
        self.addCleanup(os.kill, self.broker.pid, signal.SIGCONT)
        self.quotes.insert_one({"_id": 2})
        self.eventually(lambda: sidecar.status().get("publish_lag_seconds", 0) > 1)
        self.await_problem(self.sidecar().start(), "[!]publish")
        self.assertTrue(sidecar.is_ready())

    def test_a_rename_stops_both_instances(self):
        sidecars = [self.sidecar().start(), self.sidecar().start()]
        self.quotes.rename("renamed")
        self.eventually(lambda: not any(sidecar.is_running() for sidecar in sidecars))
        for sidecar in sidecars:
            self.assertIn("ends with a rename", sidecar.said())

    def test_a_change_without_images_stops_the_sidecar(self):
        sidecar = self.sidecar().start()
        self.quotes.insert_one({"_id": 1})
        self.client.insurance.command("collMod", self.topic, changeStreamPreAndPostImages={"enabled": False})
        self.quotes.update_one({}, {"$set": {"cover": 1}})
        self.eventually(lambda: not sidecar.is_running())
        self.assertIn("changeStreamPreAndPostImages was disabled", sidecar.said())
