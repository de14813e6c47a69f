"""Today's `beneficiary` continues a cluster of release 0.2.0: on the directory of an instance, and on an empty one.

Run by ctest; by hand: kept_cluster_test.py BENEFICIARY
"""

import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
import kept
from stack import python, records
from stack.kafka import Broker, Options
from tests.system.service import Service

BENEFICIARY = ""
KEPT = "0.2.0/cluster"
JOURNAL = "beneficiary.journal"
# As release 0.2.0 creates the topic.
JOURNAL_SETTINGS = {
    "cleanup.policy": "delete", "max.message.bytes": "1000000", "message.timestamp.type": "LogAppendTime",
    "min.insync.replicas": "1", "retention.bytes": "-1", "retention.ms": "-1",
    "unclean.leader.election.enable": "false",
}
# A killed instance holds its partitions until its session ends.
FLAGS = (f"--cluster={JOURNAL}", "--cluster_replication=1", "--partitions=4", "--cluster_session_timeout=2s",
         f"--outcome_retention={kept.OUTCOME_RETENTION}")


class ClusterTest(kept.KeptTest):
    def start_broker(self, folder):
        broker = Broker(folder, Options(extra=kept.BROKER_RETENTION))
        self.addCleanup(broker.stop, clean=False)
        return broker.start()

    def assert_instance_continues(self, folder, broker):
        self.assert_continues(lambda: Service(BENEFICIARY, folder, *FLAGS, f"--kafka_brokers={broker.bootstrap}"), KEPT)

    def test_an_instance_continues_on_its_directory(self):
        # The instance remembers the broker's timestamps of the records, so it needs that broker's log.
        kafka = self.unpack(f"{KEPT}/kafka.tar.xz") / "kafka"
        (kafka / "ports.json").unlink()  # the broker then chooses free ports
        self.assert_instance_continues(self.unpack(f"{KEPT}/data.tar.xz") / "data", self.start_broker(kafka))

    def test_a_new_instance_builds_its_copy_from_the_journal(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-kept-")))
        broker = self.start_broker(folder / "kafka")
        broker.ensure_topics({JOURNAL: 4}, JOURNAL_SETTINGS)
        interpreter = python.environment("records", records.REQUIREMENTS) / "bin" / "python"
        subprocess.run([interpreter, kept.HERE / "produce_records.py", broker.bootstrap, JOURNAL,
                        kept.HERE / "kept" / KEPT / "journal.ndjson.gz"], check=True)
        self.assert_instance_continues(folder / "data", broker)


if __name__ == "__main__":
    BENEFICIARY = sys.argv.pop(1)
    unittest.main(verbosity=2)
