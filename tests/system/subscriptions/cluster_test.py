"""A SQLite subscriber moves between the instances of a cluster while it and its instance are killed under load."""

import random

from stack.kafka_cluster import Cluster
from tests.system.service import wait_for
from tests.system.subscriptions import case, kills


class ClusterTest(case.ServiceCase):
    def test_a_cursor_is_valid_on_every_instance(self):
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
        self.check_copies([self.start(*flags, "--copies=2", name=f"partial-{i}") for i in range(2)], instances[0])

    def check_copies(self, partials, whole):
        subscriber = kills.Subscriber(self.folder / "partial.db", [partial.grpc for partial in partials])
        self.addCleanup(subscriber.close)
        load = kills.Load(partials)
        self.addCleanup(load.stop)
        kills.wait_for_progress([subscriber], len(whole.stored_events()) + 100)
        load.stop()
        kills.check_equal_to_log(whole, [subscriber])
        for partial in partials:
            self.assertLess(len(list((partial.data_dir / "events").iterdir())), 4)
            self.assertEqual(partial.poll("after=end")["cursor"], whole.poll("after=end")["cursor"])
