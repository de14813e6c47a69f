"""An operator forgets --cluster, deletes the journal, or gives it a retention. Following the advice loses nothing.

    cluster_mistakes_test.py BENEFICIARY
"""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest
import uuid

from stack import python, records, topics
from stack.base import free_ports
from stack.daybook import with_retentions
from stack.kafka_cluster import Cluster
from tests.data_fault import data_fault
from tests.system.beneficiary.cluster_clients import CLIENT, names
from tests.system.service import Service

BINARY = ""
PROMPT_RETENTION = {"log.retention.check.interval.ms": "500", "log.initial.task.delay.ms": "500"}


class ClusterMistakesTest(unittest.TestCase):
    directory: pathlib.Path
    brokers: Cluster

    @classmethod
    def setUpClass(cls) -> None:
        directory = tempfile.TemporaryDirectory(prefix="daybook-cluster-mistakes-")
        cls.addClassCleanup(directory.cleanup)
        cls.directory = pathlib.Path(directory.name)
        cls.brokers = Cluster(cls.directory / "kafka", brokers=1, session_ms=30000, extra=PROMPT_RETENTION)
        cls.addClassCleanup(cls.brokers.end)
        cls.brokers.start()

    def setUp(self) -> None:
        self.topic = self.id().rsplit(".", 1)[1].replace("_", "-")
        self.written: list[str] = []
        self.tokens: dict[str, str] = {}  # by the path of what was written

    def path(self, name: str) -> str:
        return str(self.directory / self.topic / name)

    def cluster(self, suffix: str = "") -> list[str]:
        return [f"--cluster={self.topic}{suffix}", "--cluster_replication=1",
                f"--kafka_brokers={self.brokers.bootstrap}"]

    def start(self, name: str, *flags: str) -> Service:
        service = Service(BINARY, self.path(name), *flags)
        self.addCleanup(service.__exit__)
        return service

    def run_once(self, name: str, *flags: str) -> subprocess.CompletedProcess[str]:
        addresses = [f"--{edge}_address=127.0.0.1:0" for edge in ("http", "grpc", "admin")]
        return subprocess.run(with_retentions([BINARY, f"--data_dir={self.path(name)}", *addresses, *flags]),
                              capture_output=True, text=True, timeout=120, check=False)

    def assert_refused(self, name: str, flags: list[str], *texts: str, code: int = 1) -> None:
        done = self.run_once(name, *flags)
        self.assertEqual(done.returncode, code, done.stderr)
        for text in texts:
            self.assertIn(text, done.stderr)

    def administer(self, code: str) -> str:
        """Runs `code` with `client`, an AdminClient, and returns what it prints."""
        interpreter = python.environment("records", records.REQUIREMENTS) / "bin" / "python"
        program = ("from confluent_kafka.admin import *\n"
                   f"client = AdminClient({{'bootstrap.servers': {self.brokers.bootstrap!r}}})\n{code}")
        return subprocess.run([interpreter, "-c", program], stdout=subprocess.PIPE, text=True, timeout=120,
                              check=True).stdout

    def set_retention(self, milliseconds: int) -> None:
        entry = f"ConfigEntry('retention.ms', '{milliseconds}', incremental_operation=AlterConfigOpType.SET)"
        self.administer(f"topic = ConfigResource('topic', {self.topic!r}, incremental_configs=[{entry}])\n"
                        "client.incremental_alter_configs([topic])[topic].result()")

    def post(self, service: Service, name: str) -> tuple[int, dict[str, str], bytes]:
        answer: tuple[int, dict[str, str], bytes] = service.request(
            "POST", f"/v1/clients/{CLIENT}/beneficiaries", {"Idempotency-Key": name, "Prefer": "wait=60"},
            json.dumps({"name": name, "type": "business", "email_notification": False}), timeout=90)
        return answer

    def write(self, service: Service) -> None:
        for _ in range(8):
            name = uuid.uuid4().hex
            status, headers, body = self.post(service, name)
            self.assertEqual(status, 201, body)
            self.written.append(name)
            self.tokens[headers["Location"]] = headers["Consistency-Token"]

    def assert_has_all(self, service: Service) -> None:
        for path, token in self.tokens.items():
            # A read waits only for its own read model, and the list has another one.
            for target in (path, f"/v1/clients/{CLIENT}/beneficiaries?limit=1"):
                status, _, body = service.request("GET", target, {"Consistency-Token": token})
                self.assertEqual(status, 200, body)
        self.assertEqual(names(service), sorted(self.written), data_fault("acknowledged writes are missing"))

    def start_two(self) -> list[Service]:
        both = [self.start(name, *self.cluster(), "--partitions=4") for name in ("a", "b")]
        for service in both:
            self.write(service)
        for service in both:
            self.assert_has_all(service)
        return both

    def page(self, service: Service) -> str:
        """What /cluster says is wrong."""
        page = json.loads(service.request("GET", "/cluster", edge="admin")[2])
        return "" if page["well"] else str(page["summary"])

    def assert_recovers(self, running: list[Service], finding: str) -> None:
        for service in running:
            service.wait_unready(finding)
            service.wait_line("the journal is lost")
            self.assertRegex(self.page(service), rf"{finding}.*replica has [1-9]\d* events.*--cluster_import")
            status, _, body = self.post(service, "refused")
            self.assertEqual((status, json.loads(body)["type"]), (503, "urn:daybook:problem:journal-lost"))
        self.assert_refused("empty", self.cluster(), "This instance has no data", "--cluster_import")
        for service in running:
            self.assertEqual(service.stop(60), 0)
        self.assert_refused("a", self.cluster(), "This instance's replica has", "--cluster_import")

        source = f"--cluster_import={self.path('a')}"
        self.assertIn("--accept_inconsistent", self.run_once("first", source, *self.cluster(".new")).stderr)
        imported = self.run_once("first", source, "--accept_inconsistent", *self.cluster(".new"))
        self.assertEqual(imported.returncode, 0, imported.stderr)
        recovered = self.start("second", *self.cluster(".new"))
        self.write(recovered)
        self.assert_has_all(recovered)

    def test_a_forgotten_flag(self) -> None:
        healthy, other = self.start_two()
        self.assertEqual(other.stop(), 0)
        for flags in ([], ["--partitions=4"]):
            self.assert_refused("b", flags, f"--cluster={self.topic}", "--leave_cluster --partitions=4")
        self.assertEqual(self.start("b", "--leave_cluster", "--partitions=4", "--accept_inconsistent").stop(), 0)
        alone = self.start("b", "--partitions=4")
        self.assert_has_all(alone)
        self.assertEqual(self.post(alone, "alone")[0], 201)
        self.assertEqual(alone.stop(), 0)
        self.assert_refused("b", self.cluster(), "cannot rejoin")
        self.write(healthy)
        self.assert_has_all(healthy)

    def test_a_deleted_journal(self) -> None:
        running = self.start_two()
        topics.change(self.brokers.bootstrap, delete=[self.topic])
        self.assert_recovers(running, "was deleted")
        self.assertNotIn(self.topic, self.administer("print(*client.list_topics(timeout=60).topics)").split())

    def test_added_partitions_and_a_retention(self) -> None:
        running = self.start_two()
        self.administer(f"client.create_partitions([NewPartitions({self.topic!r}, 6)])[{self.topic!r}].result()")
        running[0].wait_line("partitions were added", 60)
        running.append(self.start("c", *self.cluster()))
        self.write(running[2])
        for service in running:
            self.assert_has_all(service)

        self.set_retention(86_400_000)
        self.assertIn("retention.ms=86400000", running[0].wait_line("the journal is at risk", 60)["error"])
        self.assertIn("retention.ms=86400000", self.page(running[0]))
        self.set_retention(1)
        self.assert_recovers(running, "to retention or deletion")

    def await_expiry(self, *wanted: str) -> None:
        """Waits until no partition of these topics has a record."""
        self.administer(f"""
import time
from confluent_kafka import TopicPartition
found = client.list_topics(timeout=60).topics
every = [TopicPartition(name, number) for name in {wanted!r} for number in found[name].partitions]
def offsets(spec):
    asked = client.list_offsets({{one: spec for one in every}})
    return {{(one.topic, one.partition): answer.result().offset for one, answer in asked.items()}}
while offsets(OffsetSpec.earliest()) != offsets(OffsetSpec.latest()):
    time.sleep(0.2)""")

    def test_an_intended_retention(self) -> None:
        events = "beneficiary.beneficiary.events.v1"
        writes = f"--writes_address={free_ports(1)[0]}"
        flags = [*self.cluster(), "--partitions=2", "--cluster_retention=8s", "--publish_events",
                 "--events_retention=8s", "--replication=1"]
        query = ["--queries_only", f"--kafka_brokers={self.brokers.bootstrap}", writes]
        first, old = self.start("a", *flags, writes), self.start("b", *flags)
        self.write(old)
        with self.start("query", *query) as reader:
            self.assert_has_all(reader)
        self.assertEqual(old.stop(60), 0)
        self.write(first)
        self.await_expiry(self.topic, events)
        self.assertEqual(first.stop(60), 0)

        self.assert_refused("b", flags, "is too old", "recent replica")
        first = self.start("a", *flags, writes)
        readers = [self.start(name, *query) for name in ("query", "new-query")]
        self.await_expiry(self.topic)
        refilled = self.start("b", *flags)
        self.write(first)
        self.assertEqual(first.stop(60), 0)
        self.write(refilled)
        for service in (refilled, *readers):
            self.assert_has_all(service)


if __name__ == "__main__":
    BINARY = sys.argv.pop(1)
    unittest.main(verbosity=2)
