"""Every program on a broker with ACLs. They have the rights that the manual lists, and may not create topics.

    locked_down_test.py FOLDER_OF_THE_PROGRAMS
"""

import ctypes
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest
import uuid
from collections.abc import Callable

from stack.base import wait_until
from stack.daybook import role_flags, with_retentions
from stack.kafka import SASL_USER
from tests.system.cluster.locked_broker import LockedBroker, rights_in_manual
from tests.system.service import Service

PROGRAMS = pathlib.Path()
TABLE = "bos-uk.public.clients_client"
COMMANDS, EVENTS = "beneficiary.client.commands.v1", "beneficiary.client.events.v1"
RIGHTS = rights_in_manual({"JOURNAL": ["journal"], "GROUP": ["beneficiary-gateway"], "PREFIX": ["bos-uk"],
                           "NAME": ["beneficiary.beneficiary", "beneficiary.client"], "CAPTURED": [TABLE]})
INSTANCE = ("--cluster=journal", "--partitions=2")


def metric(service: Service, name: str) -> float:
    """Its highest value over all labels; -1 if there is none."""
    return max(service.metric_values(name), default=-1)


def readiness(service: Service) -> str:
    return str(service.request("GET", "/readyz?verbose", edge="admin")[2].decode())


def letters(service: Service) -> list[str]:
    status, _, body = service.request("GET", "/dead-letters", edge="admin")
    return [letter["id"] for letter in json.loads(body)["letters"]] if status == 200 else []


class LockedDownTest(unittest.TestCase):
    directory: pathlib.Path
    kafka: LockedBroker

    @classmethod
    def setUpClass(cls) -> None:
        directory = tempfile.TemporaryDirectory(prefix="daybook-locked-down-")
        cls.addClassCleanup(directory.cleanup)
        cls.directory = pathlib.Path(directory.name)
        cls.kafka = LockedBroker(cls.directory / "kafka")
        cls.addClassCleanup(cls.kafka.broker.remove)
        cls.kafka.broker.start()

    def setUp(self) -> None:
        self.kafka.grant_only(RIGHTS)
        self.running: dict[str, Service] = {}
        self.clients = 0

    def arguments(self, user: str, *flags: str) -> tuple[str, str, list[str], tuple[str, ...]]:
        edges = ("admin",) if user in ("command", "gateway") else ("rest", "grpc", "admin")
        own = ["--bos=uk:bos-uk", "--kafka_connect=none"] if user == "gateway" else []
        role = [] if user == SASL_USER else role_flags(user)
        all_flags = [*role, *self.kafka.flags(user), *own, *flags]
        return str(PROGRAMS / "beneficiary"), str(self.directory / user), all_flags, edges

    def start(self, user: str, *flags: str) -> Service:
        program, data, all_flags, edges = self.arguments(user, *flags)
        service = self.running[user] = Service(program, data, *all_flags, until=Service.SERVING, edges=edges)
        self.addCleanup(service.__exit__)
        return service

    def refused_start(self, user: str, *flags: str) -> str:
        program, data, all_flags, edges = self.arguments(user, *flags)
        addresses = [f"--{edge.replace('rest', 'http')}_address=127.0.0.1:0" for edge in edges]
        done = subprocess.run(with_retentions([program, f"--data_dir={data}", *addresses, *all_flags]),
                              capture_output=True, text=True, timeout=90, check=False)
        self.assertEqual(done.returncode, 1, done.stderr)
        return done.stderr.splitlines()[-1]

    def wait(self, what: str, condition: Callable[[], bool]) -> None:
        if not wait_until(condition, 90, 0.1):
            self.fail(what + "".join(f"\n{user}: {readiness(service)}{''.join(service.lines[-10:])}"
                                     for user, service in self.running.items()))

    def wait_named(self, user: str, text: str) -> None:
        self.running[user].wait_unready(text, 90)

    def revoke(self, *rights: tuple[str, str, str, str]) -> None:
        self.assertLessEqual(set(rights), RIGHTS)
        self.kafka.grant_only(RIGHTS.difference(rights))

    def restore(self) -> None:
        self.kafka.grant_only(RIGHTS)
        for service in self.running.values():
            service.wait_ready(90)

    def post(self) -> int:
        name = uuid.uuid4().hex
        return int(self.running[SASL_USER].request(
            "POST", "/v1/clients/EBPCLI000042/beneficiaries", {"Idempotency-Key": name},
            json.dumps({"name": name, "type": "business", "email_notification": False}), timeout=90)[0])

    def assert_takes_writes(self) -> None:
        self.wait("the instance owns both partitions",
                  lambda: metric(self.running[SASL_USER], "cluster_owned_partitions") == 2)
        self.assertIn(self.post(), (201, 202))

    def start_first_instance(self) -> Service:
        advice = self.refused_start(SASL_USER, *INSTANCE)
        self.assertRegex(advice, "right Create on topic journal.*--replication-factor 3.*min.insync.replicas=2")
        # The other settings are the broker's defaults.
        settings = {"retention.ms": "-1", "message.timestamp.type": "LogAppendTime"}
        self.kafka.create([("journal", 2, settings), ("journal.marker", 1, {})])
        self.assertIn("replication factor of 1, and --cluster_replication is 3",
                      self.refused_start(SASL_USER, *INSTANCE))
        self.assertRegex(
            self.refused_start(SASL_USER, *INSTANCE, "--cluster_replication=1", "--cluster_session_timeout=3s"),
            "3s must be between the brokers' group.min.session.timeout.ms.*Invalid session timeout")
        return self.start(SASL_USER, *INSTANCE, "--cluster_replication=1")

    def test_an_instance(self) -> None:
        instance = self.start_first_instance()
        is_old = ctypes.CDLL("librdkafka.so.1").rd_kafka_version() < 0x02060100
        self.assertEqual("cannot log in to Kafka 4" in "".join(instance.lines), is_old)
        self.assert_takes_writes()
        self.wait("the marker is written", lambda: self.kafka.keys("journal.marker") == ["journal"])
        self.assertEqual(metric(instance, "cluster_journal_at_risk"), 0)
        self.assertEqual(instance.stop(60), 0)

        self.revoke((SASL_USER, "GROUP", "journal", "READ"))
        instance = self.start(SASL_USER, *INSTANCE)
        self.wait_named(SASL_USER, "right Read on group journal")
        self.assertIn(b"needs no restart", instance.request("GET", "/cluster", edge="admin")[2])
        self.restore()
        self.assert_takes_writes()
        self.assertIn("replication factor of 1", instance.wait_line("the journal is at risk")["error"])
        self.wait("the metric shows the risk", lambda: metric(instance, "cluster_journal_at_risk") == 1)

        self.revoke((SASL_USER, "TOPIC", "journal", "WRITE"))
        self.assertEqual(self.post(), 503)
        self.wait_named(SASL_USER, "right Write on topic journal")
        self.restore()
        self.assert_takes_writes()

        self.kafka.grant_only([])
        self.wait_named(SASL_USER, "right Read on topic journal")
        self.wait_named(SASL_USER, "AUTHORIZATION_FAILED")
        self.wait("the session ends", lambda: "cluster: " in readiness(instance))
        self.restore()
        self.assert_takes_writes()

    def add_clients(self) -> None:
        """Sends a snapshot that has two more clients than the last one."""
        self.clients += 2
        at, rows = "2026-01-02T03:04:05Z", []
        for client, phase in enumerate(["first", *["true"] * (self.clients - 2), "last"], 1):
            row = {"id": client, "client_ref": f"EBPCLI{client:06}", "name": "Ann", "status": "active", "created": at,
                   "modified": at}
            source = {"ts_ms": 1700000000000, "snapshot": phase, "schema": "public", "table": "clients_client",
                      "txId": 1, "lsn": self.clients}
            rows.append((json.dumps({"id": client}),
                         json.dumps({"op": "r", "before": None, "after": row, "source": source})))
        self.kafka.send(TABLE, rows)

    def assert_clients_arrive(self) -> None:
        self.wait("all clients are published", lambda: len(set(self.kafka.keys(EVENTS))) == self.clients)
        self.wait("the query service has all events",
                  lambda: metric(self.running["query"], "projection_position") == len(self.kafka.keys(EVENTS)))

    def start_separate_processes(self) -> None:
        self.kafka.create([(TABLE, 1, {})])
        self.add_clients()
        command, gateway = self.start("command"), self.start("gateway")
        self.wait_named("command", "right Create on topic")
        self.assertIn("--replication-factor 3", readiness(command))
        self.assertEqual(len(self.kafka.create_as_advised(readiness(command))), 10)
        self.start("query")  # it waits for its topics
        self.wait("only the owner topic is missing", lambda: readiness(gateway).count("--topic") == 1)
        self.assertEqual(self.kafka.create_as_advised(readiness(gateway)), ["beneficiary-gateway.owner"])
        self.restore()
        self.assert_clients_arrive()

    def resend_a_dead_letter(self, user: str, topic: str, *missing: str) -> None:
        service = self.running[user]
        self.kafka.send(topic, [("key", "malformed")])
        self.wait("a dead letter", lambda: len(letters(service)) == 1)
        [letter] = letters(service)
        for name in missing:
            answer = service.request("POST", f"/dead-letters/{letter}:discard", edge="admin", timeout=90)[2]
            self.assertEqual(self.kafka.create_as_advised(answer.decode()), [name])
        status, _, answer = service.request("POST", f"/dead-letters/{letter}:resend", edge="admin", timeout=90)
        self.assertEqual(status, 200, answer)

    def test_separate_processes(self) -> None:
        self.start_separate_processes()

        self.revoke(("gateway", "TOPIC", COMMANDS, "WRITE"), ("command", "TOPIC", EVENTS, "WRITE"),
                    ("query", "TOPIC", EVENTS, "READ"))
        self.add_clients()
        self.wait_named("gateway", "needs the right Write")
        self.wait_named("query", f"right Read on topic {EVENTS}")
        self.revoke(("command", "TOPIC", EVENTS, "WRITE"))
        self.wait_named("command", f"right Write on topic {EVENTS}")
        self.restore()
        self.assert_clients_arrive()

        self.revoke(("gateway", "TRANSACTIONAL_ID", "beneficiary-gateway", "WRITE"),
                    ("command", "TOPIC", COMMANDS, "READ"))
        self.add_clients()
        self.wait_named("gateway", "right Write on transactional id beneficiary-gateway")
        self.wait_named("command", f"right Read on topic {COMMANDS}")
        self.revoke(("gateway", "GROUP", "beneficiary-gateway", "READ"))
        self.wait_named("gateway", "right Read on group beneficiary-gateway")
        self.restore()
        self.assert_clients_arrive()

        self.kafka.grant_only([])
        self.add_clients()
        for user in self.running:
            self.wait_named(user, "needs the right")
        self.restore()
        self.assert_clients_arrive()
        self.assertEqual(len(self.kafka.keys(COMMANDS)), self.clients)
        self.assertEqual(letters(self.running["gateway"]), [])

        kept = {"retention.ms": "-1"}
        self.kafka.create([(name, 1, kept) for name in (f"{TABLE}.dlq", f"{TABLE}.dlq.handled", "bos-uk.replay")])
        self.resend_a_dead_letter("gateway", TABLE)
        self.resend_a_dead_letter("command", COMMANDS, f"{COMMANDS}.dlq.handled")

        self.assertEqual(self.running.pop("gateway").stop(60), 0)
        self.assertIn("Invalid session timeout", self.refused_start("gateway", "--session_timeout=3s"))


if __name__ == "__main__":
    PROGRAMS = pathlib.Path(sys.argv.pop(1)).resolve()
    unittest.main(verbosity=2)
