"""The roles of today's `beneficiary` take over the directories and topics of an earlier command service, gateway and
query service. They answer as that release did, send nothing again, and go on.

The broker is a real one. PostgreSQL, Debezium and BOS are left out: no change of theirs is needed to open the data.

Run by ctest; by hand: kept_stack_test.py BENEFICIARY
"""

import gzip
import json
import subprocess
import sys
import unittest

from stack import python, records
from tests import FIXTURES, ROOT
from tests.data_fault import data_fault
from tests.repo.promise import kept
from tests.system.service import Service, run_program

BENEFICIARY = ""
# By the names of their folders.
ROLES = {
    "beneficiary-command": ("--consume_commands", "--publish_events", "--http_address=", "--grpc_address=",
                            f"--outcome_retention={kept.OUTCOME_RETENTION}"),
    "beneficiary-gateway": ("--gateway_only", "--bos=uk:bos", "--heartbeat_timeout=0s",  # no connector runs here
                            "--kafka_connect=none", "--accept_connector_settings=debezium-3.2"),
    "beneficiary-query": ("--queries_only", "--compat_instance=uk"),
}
SENT = 20


def start(program, folder, name, broker):
    edges = ("rest", "grpc", "admin") if name == "beneficiary-query" else ("admin",)
    return Service(program, folder / name / "data", *ROLES[name], f"--kafka_brokers={broker.bootstrap}", edges=edges)


def status(service):
    return json.loads(service.request("GET", "/status", edge="admin")[2])


class StackTest(kept.KeptTest):
    def start(self, name):
        return self.enterContext(start(BENEFICIARY, self.folder, name, self.broker))

    def assert_log_ends_at(self, command, position):
        events = status(command)["stages"]["events"]
        self.assertEqual((events["durable_position"], events["published_position"]), (position, position),
                         data_fault("the log is longer or shorter than it was"))

    def send_commands(self):
        interpreter = python.environment("records", records.REQUIREMENTS) / "bin" / "python"
        sender = ROOT / "tests" / "system" / "send_commands.py"
        subprocess.run([interpreter, sender, self.broker.bootstrap, "5", str(SENT), "1000", "1"], check=True,
                       stdout=subprocess.DEVNULL)

    def test_every_store_and_topic_of_release_1_is_taken_over(self):
        end_of_log, self.folder = 7993, self.unpack("processes/data.tar.xz")
        self.broker = self.start_broker(self.folder / "kafka")
        command, gateway, query = map(self.start, ROLES)
        self.assert_answers(query, kept.lines_of("processes/answers.ndjson.gz"))
        counters = status(gateway)["instances"][0]["counters"]
        self.assertEqual((counters["applied"], counters["published"]), (0, 0), data_fault("changes came in again"))
        self.assert_log_ends_at(command, end_of_log)

        def is_shown():
            end = status(command)["stages"]["events"]["durable_position"]
            return end > end_of_log and all(model["position"] == end for model in status(query)["models"])

        self.send_commands()
        self.assert_eventually(is_shown, True)
        self.assertEqual([one.stop() for one in (gateway, command, query)], [0, 0, 0])

    def test_the_gateway_of_release_5_continues_at_its_positions(self):
        facts, self.folder = kept.facts_of("0.5.0/processes"), self.unpack("0.5.0/processes/data.tar.xz")
        for port in facts["former_ports"]:
            self.reserve(port)
        self.broker = self.start_broker(self.folder / "kafka")
        command, query = self.start("beneficiary-command"), self.start("beneficiary-query")
        self.assert_answers(query, kept.lines_of("0.5.0/processes/answers.ndjson.gz"), at_least=12)
        self.assert_log_ends_at(command, facts["end_of_log"])

        gateway = self.start("beneficiary-gateway")
        with gzip.open(FIXTURES / "sample/compat.ndjson.gz", "rt", encoding="utf-8") as lines:
            of_bos = {page["client_id"]: page["body"] for page in map(json.loads, lines) if page["status"] == 200}

        def page_of(client):
            return json.loads(query.request("GET", f"/client/beneficiaries?client_id={client}&page=1&page_size=50")[2])

        self.assert_eventually(lambda: {client: page_of(client) for client in of_bos}, of_bos)
        self.assert_eventually(lambda: status(gateway)["instances"][0]["counters"]["records"], facts["unread_records"])
        self.assertEqual([one.stop() for one in (gateway, command, query)], [0, 0, 0])

    def test_a_command_service_is_refused_without_one_of_its_roles(self):
        self.folder = self.unpack("0.5.0/processes/data.tar.xz")
        self.broker = self.start_broker(self.folder / "kafka")
        data_dir, brokers = self.folder / "beneficiary-command/data", f"--kafka_brokers={self.broker.bootstrap}"

        def assert_refused(lost):
            flags = [flag for flag in ROLES["beneficiary-command"] if flag != f"--{lost}"]
            command = [BENEFICIARY, f"--data_dir={data_dir}", "--admin_address=127.0.0.1:0", brokers, *flags]
            self.assertIn(f"--drop_roles={lost}", run_program(*command, code=1).stderr)
            self.assertIn(f"--drop_roles={lost}", run_program(*command, f"--plan_upgrade={data_dir}", code=1).stdout)
            return flags

        without_kafka = run_program(BENEFICIARY, f"--data_dir={data_dir}", "--admin_address=127.0.0.1:0", code=1)
        self.assertIn("--drop_roles=consume_commands,publish_events", without_kafka.stderr)
        assert_refused("publish_events")
        assert_refused("consume_commands")
        self.assertEqual(self.start("beneficiary-command").stop(), 0)
        publisher = assert_refused("consume_commands")
        for once in (["--drop_roles=consume_commands"], []):
            with Service(BENEFICIARY, data_dir, brokers, *publisher, *once, edges=("admin",)) as service:
                self.assertEqual(service.stop(), 0)


if __name__ == "__main__":
    BENEFICIARY = sys.argv.pop(1)
    unittest.main(verbosity=2)
