"""`daybook prune-missing` on a gateway that reads two snapshots from a real broker. The second one lacks a row, and
repairs a transaction whose END never came.

    prune_missing_test.py BENEFICIARY DAYBOOK
"""

import importlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest


from stack import python, records
from stack.kafka import Broker, Options

kill_test = importlib.import_module("tests.system.beneficiary-command.kill_test")

BENEFICIARY = DAYBOOK = ""
TABLE = "bos-uk.public.clients_client"
COMMANDS = "beneficiary.client.commands.v1"
SEND = """
import json, sys
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic
bootstrap, topic = sys.argv[1:]
settings = {"bootstrap.servers": bootstrap, "broker.address.family": "v4"}
admin = AdminClient(settings)
for made in admin.create_topics([NewTopic(topic, 1, 1)]).values():
    assert made.exception(60) is None or "already exists" in str(made.exception()), made.exception()
producer = Producer(settings)
for key, value in json.load(sys.stdin):
    producer.produce(topic, key=json.dumps(key), value=json.dumps(value))
assert producer.flush(60) == 0
"""


def row_of_snapshot(client, lsn, phase):
    at = "2026-01-02T03:04:05Z"
    row = {"id": client, "client_ref": f"EBPCLI00000{client}", "name": "Ann", "status": "active", "created": at,
           "modified": at}
    source = {"ts_ms": 1700000000000, "snapshot": phase, "schema": "public", "table": "clients_client", "txId": 1,
              "lsn": lsn}
    return {"id": client}, {"op": "r", "before": None, "after": row, "source": source}


class PruneMissingTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="daybook-prune-")
        self.addCleanup(directory.cleanup)
        self.folder = pathlib.Path(directory.name)
        self.broker = Broker(self.folder / "kafka", Options())
        self.addCleanup(self.broker.remove)
        self.broker.launch()
        self.broker.wait()

    def send_snapshot(self, lsn, clients):
        phases = ["first", *["true"] * (len(clients) - 2), "last"]
        rows = [row_of_snapshot(client, lsn, phase) for client, phase in zip(clients, phases, strict=True)]
        self.send(rows)

    def send(self, rows):
        interpreter = python.environment("records", records.REQUIREMENTS) / "bin" / "python"
        subprocess.run([interpreter, "-c", SEND, self.broker.bootstrap, TABLE], input=json.dumps(rows), text=True,
                       check=True, timeout=120)

    def prune(self, gateway, *options):
        done = subprocess.run([DAYBOOK, "prune-missing", gateway.admin, *options], capture_output=True, text=True,
                              timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def commands(self):
        return records.read(["--bootstrap", self.broker.bootstrap, COMMANDS])

    def test_a_row_is_shown_and_forgotten_only_on_demand(self):
        self.send_snapshot(10, [7, 8, 9])
        gateway = kill_test.Command(BENEFICIARY, self.folder / "data", self.broker.bootstrap, "--bos=uk:bos-uk",
                                    "--kafka_connect=none", role="gateway")
        self.addCleanup(gateway.kill)
        gateway.wait("the first snapshot", lambda: gateway.metric("gateway_commands") == 3, 120)
        key, change = row_of_snapshot(9, 15, "false")
        self.send([(key, change | {"op": "u", "transaction": {"id": "70:15", "data_collection_order": 1}})])
        gateway.wait("the time-out", lambda: gateway.metric("gateway_incomplete_transactions") == 1, 120)
        (listed,) = json.loads(gateway.get("/incomplete-transactions")[1])["transactions"]
        self.assertEqual((listed["source"], listed["transaction"], listed["rows"]),
                         ("uk", 70, ["public.clients_client 9"]))

        self.send_snapshot(20, [7, 9])
        gateway.wait("the second snapshot", lambda: gateway.metric("gateway_rows_missing_from_snapshot") == 1)
        self.assertEqual(gateway.metric("gateway_incomplete_transactions"), 1, "the missing row may be its lost delete")

        shown = self.prune(gateway)
        self.assertIn("uk  public.clients_client 8\n", shown)
        self.assertIn("Nothing was changed", shown)
        self.assertEqual(json.loads(self.prune(gateway, "--json"))["sources"][0]["rows"], ["public.clients_client 8"])

        self.assertIn("uk: forgotten 1\n", self.prune(gateway, "--yes"))
        gateway.wait("the command that forgets the client", lambda: len(self.commands()) == 4)
        self.assertIn("Forget", dict(self.commands()[-1]["headers"])["ce_type"])
        self.assertEqual(self.prune(gateway, "--yes"), "uk: the newest snapshot lacks 0 rows\n")
        self.assertEqual(gateway.metric("gateway_incomplete_transactions"), 0)


if __name__ == "__main__":
    BENEFICIARY, DAYBOOK = (os.path.abspath(binary) for binary in sys.argv[1:])
    unittest.main(argv=sys.argv[:1], verbosity=2)
