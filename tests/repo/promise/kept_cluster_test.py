"""Today's `beneficiary` continues the clusters of earlier releases: on the directory of an instance, on an empty one,
and as a query service.

Run by ctest; by hand: kept_cluster_test.py BENEFICIARY
"""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from stack import python, records
from tests.data_fault import data_fault
from tests.repo.promise import kept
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
PUBLISHING = ("--publish_events", "--replication=1", "--subscriptions")


class ClusterCase(kept.KeptTest):
    def reserve_former_ports(self, kafka):
        """The journal names the addresses of the former instances, and a new instance calls them."""
        logs = b"".join(file.read_bytes() for file in kafka.glob(f"data/{JOURNAL}*/*.log"))
        ports = set(re.findall(rb"127\.0\.0\.1:(\d{5})", logs))
        self.assertEqual(len(ports), 3)
        for port in ports:
            self.reserve(int(port))

    def unpack_broker(self, name):
        kafka = self.unpack(f"{name}/kafka.tar.xz") / "kafka"
        (kafka / "ports.json").unlink(missing_ok=True)  # the broker then chooses free ports
        self.reserve_former_ports(kafka)
        return kafka


class Release2Test(ClusterCase):
    def assert_instance_continues(self, folder, broker):
        flags = (*FLAGS, kept.END_SCREENING, f"--kafka_brokers={broker.bootstrap}")
        self.assert_continues(lambda: Service(BENEFICIARY, folder, *flags), KEPT)

    def test_an_instance_continues_on_its_directory(self):
        # The instance remembers the broker's timestamps of the records, so it needs that broker's log.
        kafka = self.unpack_broker(KEPT)
        self.assert_instance_continues(self.unpack(f"{KEPT}/data.tar.xz") / "data", self.start_broker(kafka))

    def test_a_new_instance_builds_its_copy_from_the_journal(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-kept-")))
        self.unpack_broker(KEPT)  # only for its ports
        broker = self.start_broker(folder / "kafka")
        broker.ensure_topics({JOURNAL: 4}, JOURNAL_SETTINGS)
        interpreter = python.environment("records", records.REQUIREMENTS) / "bin" / "python"
        subprocess.run([interpreter, kept.HERE / "produce_records.py", broker.bootstrap, JOURNAL,
                        kept.HERE / "kept" / KEPT / "journal.ndjson.gz"], check=True)
        self.assert_instance_continues(folder / "data", broker)


class PublishingTest(ClusterCase):
    """One broker serves all steps, because its start takes longer than they do."""

    def test_release_3(self):
        self.assert_an_instance_a_query_service_and_a_new_instance_continue("0.3.0", kept.END_SCREENING)

    def test_release_5(self):
        self.assert_an_instance_a_query_service_and_a_new_instance_continue("0.5.0")

    def instance(self, folder, *flags):
        return self.enterContext(Service(BENEFICIARY, folder, *FLAGS, *PUBLISHING, *flags,
                                         f"--kafka_brokers={self.broker.bootstrap}"))

    def published(self):
        """Returns the committed event records by their places."""
        found = records.read(["--bootstrap", self.broker.bootstrap, "--read-committed", r"^.*\.events\.v1"])
        return {(record["topic"], record["partition"], record["offset"]): record for record in found}

    def assert_only_one_write_is_published(self, path):
        now = self.published()
        before = [then for then in kept.lines_of(f"{self.name}/published.ndjson.gz") if ".events." in then["topic"]]
        self.assertEqual([now.pop((then["topic"], then["partition"], then["offset"]), None) for then in before], before)
        subjects = [dict(record["headers"])["ce_subject"] for record in now.values()]
        self.assertEqual([subject for subject in subjects if subject != "daybook/omitted"],
                         [f"beneficiary/{path.rpartition('/')[2]}"], data_fault("old events were published again"))

    def assert_old_list_cursors_are_refused(self, service, answers):
        """They must not select a wrong page."""
        for then in answers:
            if then["request"].startswith("/v1/clients/") and (cursor := json.loads(then["body"]).get("next_cursor")):
                status, _, body = service.request("GET", f"{then['request']}&cursor={cursor}")
                self.assertEqual((status, json.loads(body).get("type")), (400, "urn:daybook:problem:cursor-malformed"))

    def assert_an_instance_a_query_service_and_a_new_instance_continue(self, release, *flags):
        self.name = f"{release}/cluster"
        facts, answers = kept.facts_of(self.name), kept.lines_of(f"{self.name}/answers.ndjson.gz")
        path, token = f"/v1/beneficiaries/{facts['first_id']}", {"Consistency-Token": facts["token"]}
        self.broker = self.start_broker(self.unpack_broker(self.name))
        folder = self.unpack(f"{release}/query/data.tar.xz")
        query = self.enterContext(Service(BENEFICIARY, folder / "data", "--queries_only",
                                          f"--kafka_brokers={self.broker.bootstrap}"))
        self.assert_answers(query, answers)
        self.assert_old_list_cursors_are_refused(query, answers)

        instance = self.instance(self.unpack(f"{self.name}/data.tar.xz") / "data", *flags)
        self.assert_retries(instance, f"{self.name}/retries.ndjson.gz")
        self.assert_answers(instance, answers)
        self.assertEqual(self.get(query, path, token), self.get(instance, path, token))
        written = json.loads(self.change(instance, path)[1])
        events = self.get(instance, f"/events?wait=30&after={facts['cursor']}")["events"]
        self.assertEqual([event["subject"] for event in events], [f"beneficiary/{facts['first_id']}"],
                         data_fault("the kept cursor skips or repeats events"))
        self.assert_eventually(lambda: self.get(query, path), written)
        self.assertEqual(instance.stop(), 0)

        instance = self.instance(folder / "empty")
        self.assert_retries(instance, f"{self.name}/retries.ndjson.gz")
        self.assertEqual(self.get(instance, path), written, data_fault("a later write is lost"))
        self.assert_answers(instance, [then for then in answers if facts["first_id"] not in then["body"]], at_least=40)
        self.assert_only_one_write_is_published(path)
        self.assertEqual((instance.stop(), query.stop()), (0, 0))


if __name__ == "__main__":
    BENEFICIARY = sys.argv.pop(1)
    unittest.main(verbosity=2)
