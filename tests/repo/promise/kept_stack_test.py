"""The directories and topics that the processes of release 0.1.0 left are taken over by the roles of today's
`beneficiary`, which answer as that release did, send nothing again, and go on.

The broker is a real one. PostgreSQL, Debezium and BOS are left out: no change of theirs is needed to open the data.

Run by ctest; by hand: kept_stack_test.py BENEFICIARY
"""

import json
import subprocess
import sys
import unittest

from stack import python, records
from stack.base import wait_until
from stack.daybook import Service as Daybook
from stack.kafka import Broker, Options
from tests import ROOT
from tests.data_fault import data_fault
from tests.repo.promise import kept
from tests.system.service import Service

BENEFICIARY = ""
END_OF_LOG = 7993
SENT = 20


class StackTest(kept.KeptTest):
    def started(self, component):
        self.addCleanup(component.stop, clean=False)
        return component.start()

    def daybook(self, name, **flags):
        given = {"kafka_brokers": self.broker.bootstrap, **flags}
        return self.started(Daybook(self.folder / name, name, BENEFICIARY, lambda: given, edges=["admin"]))

    @staticmethod
    def status(process):
        return json.loads(process.admin("/status")[1])

    def send_commands(self):
        interpreter = python.environment("records", records.REQUIREMENTS) / "bin" / "python"
        sender = ROOT / "tests" / "system" / "send_commands.py"
        subprocess.run([interpreter, sender, self.broker.bootstrap, "5", str(SENT), "1000", "1"], check=True,
                       stdout=subprocess.DEVNULL)

    def test_every_store_and_topic_is_taken_over(self):
        self.folder = self.unpack("processes/data.tar.xz")
        # The topics' records are older than a broker keeps them by itself.
        self.broker = self.started(Broker(self.folder / "kafka", Options(extra=kept.BROKER_RETENTION)))
        command = self.daybook("beneficiary-command", consume_commands="true", publish_events="true", http_address="",
                               grpc_address="", outcome_retention=kept.OUTCOME_RETENTION)
        # No connector runs here.
        gateway = self.daybook("beneficiary-gateway", gateway_only="true", bos="uk:bos", heartbeat_timeout="0s")
        with Service(BENEFICIARY, self.folder / "beneficiary-query/data", "--queries_only",
                     f"--kafka_brokers={self.broker.bootstrap}", "--compat_instance=uk") as query:
            self.assert_answers(query, kept.lines_of("processes/answers.ndjson.gz"))
            counters = self.status(gateway)["instances"][0]["counters"]
            self.assertEqual((counters["applied"], counters["published"]), (0, 0), data_fault("changes came in again"))
            events = self.status(command)["stages"]["events"]
            self.assertEqual((events["durable_position"], events["published_position"]), (END_OF_LOG, END_OF_LOG),
                             data_fault("the log is longer or shorter than it was"))

            self.send_commands()

            def shown():
                models = json.loads(query.request("GET", "/status", edge="admin")[2])["models"]
                end = self.status(command)["stages"]["events"]["durable_position"]
                return end > END_OF_LOG and all(model["position"] == end for model in models)

            self.assertTrue(wait_until(shown, 120), query.request("GET", "/status", edge="admin"))
            self.assertEqual(query.stop(), 0)


if __name__ == "__main__":
    BENEFICIARY = sys.argv.pop(1)
    unittest.main(verbosity=2)
