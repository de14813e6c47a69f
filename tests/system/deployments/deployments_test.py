"""Runs the scenario in each deployment, with one partition and with four."""

import contextlib
import pathlib
import tempfile
import unittest

from stack.kafka_cluster import Cluster
from tests.system.deployments.deployment import Deployment
from tests.system.deployments.refusals import Refusals
from tests.system.deployments.scenario import Scenario
from tests.system.deployments.topics import Topics


def run_scenario(scenario=Scenario, **layout):
    with (tempfile.TemporaryDirectory(prefix="daybook-deployments-") as folder,
          contextlib.closing(Deployment(pathlib.Path(folder), **layout)) as deployment):
        try:
            scenario(deployment).run()
        except Exception:
            deployment.print_logs()
            raise


class WithoutKafkaTest(unittest.TestCase):
    def test_one_process(self):
        run_scenario(partitions=1)

    def test_one_process_with_partitions(self):
        run_scenario(partitions=4)

    def test_query_service(self):
        run_scenario(partitions=1, queries=["command_side"])

    def test_query_service_with_partitions(self):
        run_scenario(partitions=4, queries=["command_side"])


class BrokerTest(unittest.TestCase):
    brokers: Cluster
    broker_settings: dict[str, str] = {}

    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="daybook-deployments-"))
        cls.brokers = Cluster(folder, brokers=1, session_ms=30_000, extra=cls.broker_settings)
        cls.addClassCleanup(cls.brokers.end)
        cls.brokers.start()

    def setUp(self):
        self.topics = Topics(self.brokers.bootstrap)
        self.addCleanup(self.topics.delete)


class WithKafkaTest(BrokerTest):
    def test_topics(self):
        run_scenario(partitions=1, queries=["topics"], topics=self.topics)

    def test_topics_with_partitions(self):
        run_scenario(partitions=4, queries=["topics"], topics=self.topics)

    def test_cluster(self):
        # The first instance would create 16 partitions.
        self.brokers.create("club.journal.1", 1, {"retention.ms": "-1", "message.timestamp.type": "LogAppendTime"})
        run_scenario(partitions=1, instances=3, queries=["topics", "command_side"], topics=self.topics)

    def test_cluster_with_partitions(self):
        run_scenario(partitions=4, instances=3, queries=["topics", "command_side"], topics=self.topics)


class RefusedRecordsTest(BrokerTest):
    broker_settings = {"message.max.bytes": "100000"}  # new topics must not inherit this

    def test_one_process(self):
        run_scenario(Refusals, partitions=1, topics=self.topics)

    def test_cluster(self):
        self.brokers.create("club.journal.1", 1, {"retention.ms": "-1", "message.timestamp.type": "LogAppendTime",
                                                  "max.message.bytes": "1000000"})
        run_scenario(Refusals, partitions=1, instances=2, topics=self.topics)


class WithCopiesTest(BrokerTest):
    def test_cluster_with_copies(self):
        run_scenario(partitions=4, instances=4, copies=2, queries=["topics", "command_side"], topics=self.topics)
