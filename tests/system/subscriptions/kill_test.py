"""SQLite subscribers end equal to the log, although they and the service are killed under load."""

import random

from tests.system.subscriptions import case, kills


class KillTest(case.ServiceCase):
    def test_one_subscriber_and_four_slices_equal_four_partitions(self):
        rng = random.Random(case.SEED)
        instance = self.start("--partitions=4")
        subscribers = []
        for number, part in enumerate(["", "1/4", "2/4", "3/4", "4/4"]):
            subscribers.append(kills.Subscriber(self.folder / f"{number}.db", [instance.grpc], part))
            self.addCleanup(subscribers[-1].close)
        load = kills.Load([instance])
        self.addCleanup(load.stop)
        for _ in range(case.KILLS):
            for subscriber in subscribers:
                kills.wait_for_progress([subscriber], rng.randint(1, 30))
                subscriber.restart()
            kills.wait_for_progress(subscribers, rng.randint(1, 30))
            instance.kill()
            instance.start()
        kills.wait_for_progress(subscribers, 30)
        load.stop()
        kills.check_equal_to_log(instance, subscribers[:1])
        kills.check_equal_to_log(instance, subscribers[1:])
