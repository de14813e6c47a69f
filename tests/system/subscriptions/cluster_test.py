"""A SQLite subscriber moves between the instances of a cluster while it and its instance are killed under load."""

import random

import daybook

from stack.kafka_cluster import Cluster
from tests.system.service import wait_for
from tests.system.subscriptions import case, kills


class ClusterTest(case.ServiceCase):
    def test_a_cursor_is_valid_on_every_instance_with_the_whole_log(self):
        rng = random.Random(case.SEED)
        brokers = Cluster(self.folder / "kafka", brokers=1, session_ms=30_000)
        self.addCleanup(brokers.end)
        brokers.start()
        flags = ["--cluster=parcels.journal", "--cluster_replication=1", "--cluster_session_timeout=2s",
                 "--partitions=4", f"--kafka_brokers={brokers.bootstrap}"]
        instances = [self.start(*flags, name=f"instance-{number}") for number in range(3)]
        subscriber = kills.Subscriber(self.folder / "events.db", [instance.grpc for instance in instances])
        self.addCleanup(subscriber.close)
        load = kills.Load(instances)
        self.addCleanup(load.stop)
        for _ in range(case.KILLS):
            kills.wait_for_progress([subscriber], rng.randint(1, 100))
            wait_for(lambda: sum(one.metric("subscribers") for one in instances) == 1, "it is connected once")
            serving = max(instances, key=lambda instance: instance.metric("subscribers"))
            serving.kill()
            kills.wait_for_progress([subscriber], rng.randint(1, 100))
            serving.start()
            subscriber.addresses.append(subscriber.addresses.pop(0))  # it starts at each instance in turn
            subscriber.restart()
        kills.wait_for_progress([subscriber], 100)
        load.stop()
        for instance in instances:
            kills.check_equal_to_log(instance, [subscriber])
        self.check_copies(self.start(*flags, "--copies=2", name="partial"), instances[0], subscriber.cursor())

    def check_copies(self, partial, whole, cursor):
        with self.assertRaises(daybook.RefusedError) as raised:
            next(daybook.follow(partial.grpc))
        self.assertEqual(raised.exception.reason, "LOG_NOT_HERE")
        with self.assertLogs("daybook") as logs, daybook.follow([partial.grpc, whole.grpc], after=cursor) as both:
            self.assertEqual(next(both.pages()).cursor, cursor)
        self.assertIn("LOG_NOT_HERE", logs.output[0])
