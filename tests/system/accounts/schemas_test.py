"""A program without the log is refused if it would misread the events of the programs that write it.

    schemas_test.py ACCOUNTS [CommandSideTest | KafkaTest]
"""

import json
import pathlib
import sys
import tempfile
import unittest
import uuid

from stack.base import wait_until
from stack.kafka import Broker
from tests.system.service import Service

ACCOUNTS = ""
FIELD = "accounts.v1.AccountCreated.email"
CAUSE = f"{FIELD} is renumbered from 3 to 9"
ACCEPT = f"--accept_schema_changes={FIELD}"


class Programs(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-schemas-")))
        # Another release: the schema that is compiled into the program gives the field another number.
        code = bytearray(pathlib.Path(ACCOUNTS).read_bytes())
        field = b"\x05email\x18\x03"
        code[code.index(field, code.index(b"\x0a\x0eAccountCreated\x12")) + len(field) - 1] = 9
        self.renumbered = str(self.directory / "renumbered")
        pathlib.Path(self.renumbered).write_bytes(code)
        pathlib.Path(self.renumbered).chmod(0o700)

    def start(self, program: str, *flags: str, data: str = "") -> Service:
        nobody = "http://127.0.0.1:1"
        folder = self.directory / (data or uuid.uuid4().hex)
        service = Service(program, str(folder), "--open_access", f"--bank_url={nobody}",
                          f"--validator_url={nobody}", *flags, until=Service.SERVING)
        return self.enterContext(service)

    def create(self, service: Service) -> str:
        service.wait_ready(120)
        body = json.dumps({"client_id": "acme", "holder": "Ann", "email": "ann@example.com"})
        status, headers, _ = service.request("POST", "/accounts", {"Idempotency-Key": "1", "Prefer": "wait=60"}, body)
        self.assertEqual(status, 201)
        return str(headers["Location"])

    def check_query_services(self, path: str, *flags: str) -> None:
        refused = self.start(self.renumbered, "--queries_only", *flags)
        refused.wait_unready(CAUSE)
        refused.wait_unready(ACCEPT)
        self.assertEqual(refused.request("GET", path)[0], 503)
        self.start(self.renumbered, "--queries_only", ACCEPT, *flags).wait_ready(60)
        same = self.start(ACCOUNTS, "--queries_only", *flags)
        self.assertTrue(wait_until(lambda: same.request("GET", path)[0] == 200, 60))


class CommandSideTest(Programs):
    def test_a_query_service_is_compared_with_its_command_side(self) -> None:
        side = self.start(ACCOUNTS, "--writes_address=127.0.0.1:0")
        address = side.wait_line("query services forward writes")["writes_address"]
        self.check_query_services(self.create(side), "--events_from=command_side", f"--writes_address={address}")


class KafkaTest(Programs):
    def test_new_instances_and_query_services_are_compared_with_the_topics(self) -> None:
        broker = Broker(self.directory / "kafka")
        self.addCleanup(broker.remove)
        broker.start()
        kafka = f"--kafka_brokers={broker.about()['bootstrap']}"
        early = self.start(self.renumbered, "--queries_only", "--partitions=2", kafka)
        cluster = (kafka, "--cluster=journal", "--cluster_partitions=2", "--cluster_replication=1", "--publish_events",
                   "--replication=1")
        first = self.start(ACCOUNTS, *cluster)
        for topic in ("journal.schemas", "accounts.account.events.v1.schemas"):
            first.wait_line(f'"the schemas are published","topic":"{topic}"', 120)
        behind = self.start(ACCOUNTS, *cluster, data="behind")
        behind.wait_ready(120)
        behind.stop()
        running = self.start(ACCOUNTS, "--queries_only", kafka)
        path = self.create(first)
        self.check_query_services(path, kafka)
        self.assertTrue(wait_until(lambda: running.request("GET", path)[0] == 200, 60))
        early.wait_unready(CAUSE)
        with self.assertRaisesRegex(RuntimeError, f"{CAUSE}.*{ACCEPT}"):
            self.start(self.renumbered, *cluster)
        self.start(ACCOUNTS, *cluster).wait_ready(120)
        with self.subTest("an upgraded instance that lacks the events"), self.assertRaisesRegex(RuntimeError, CAUSE):
            self.start(self.renumbered, *cluster, data="behind")
        self.start(self.renumbered, ACCEPT, *cluster).wait_ready(120)
        with self.subTest("a running query service"):
            running.wait_unready(f"{FIELD} is renumbered from 9 to 3")
            self.assertEqual(running.request("GET", path)[0], 503)


if __name__ == "__main__":
    ACCOUNTS = sys.argv.pop(1)
    unittest.main(verbosity=2)
