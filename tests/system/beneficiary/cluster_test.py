"""Three instances of the real program share one log. Clients write to any of them, and read from another one.

    cluster_test.py BINARY
"""

import itertools
import pathlib
import random
import sys
import tempfile
import time
import unittest

from stack.kafka_cluster import Cluster
from tests.data_fault import data_fault
from tests.system.beneficiary.cluster_clients import Clients, beneficiaries, names
from tests.system.beneficiary.grpc_calls import field, grpc_status
from tests.system.service import Service

BINARY = ""
INSTANCES = 3
FLAGS = ["--cluster=beneficiary.journal", "--cluster_replication=1", "--partitions=4"]


class ClusterTest(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="daybook-cluster-")
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)
        self.brokers = Cluster(self.directory / "kafka", brokers=1)
        self.addCleanup(self.brokers.end)
        self.brokers.start()
        self.services = [self.start(number) for number in range(INSTANCES)]
        self.addCleanup(lambda: [service.__exit__() for service in self.services])

    def start(self, number: int) -> Service:
        return Service(BINARY, str(self.directory / f"instance-{number}"), *FLAGS,
                       f"--kafka_brokers={self.brokers.bootstrap}")

    def test_instances_come_and_go_under_load(self) -> None:
        seed = random.randrange(1 << 30)
        print(f"seed {seed}")
        clients = Clients(list(self.services), seed)
        self.addCleanup(clients.end)
        clients.wait_for_more()
        for number in range(INSTANCES):
            self.restart(clients, number)
        self.assertEqual(clients.errors, [])
        self.kill(clients, random.Random(seed).randrange(INSTANCES))
        clients.end()
        self.assertEqual(clients.errors, [])
        self.await_names(sorted(clients.created))
        deleted = self.delete_over_grpc()
        self.await_names(sorted(set(clients.created) - deleted))

    def await_names(self, expected: list[str]) -> None:
        for service in self.services:
            end = time.monotonic() + 60
            while names(service) != expected:
                self.assertLess(time.monotonic(), end, data_fault("an instance does not show exactly what was created"))
                time.sleep(0.1)

    def delete_over_grpc(self) -> set[str]:
        """Some beneficiaries through each instance, whichever is the owner. Returns their names."""
        chosen = beneficiaries(self.services[0])[:10 * INSTANCES]
        for service, one in zip(itertools.cycle(self.services), chosen):
            request = field(1, one["id"]) + field(2, field(2, '"1"'))
            self.assertEqual(grpc_status(service, "BeneficiaryCommands/DeleteBeneficiary", request), 0)
        return {one["name"] for one in chosen}

    def restart(self, clients: Clients, number: int) -> None:
        """As in a deployment: the load balancer stops sending requests to it first."""
        old = self.services[number]
        with clients.lock:
            clients.services.remove(old)
        self.assertEqual(old.stop(90), 0, "".join(old.lines[-20:]))
        self.services[number] = self.start(number)
        with clients.lock:
            clients.services.append(self.services[number])
        clients.wait_for_more()

    def kill(self, clients: Clients, number: int) -> None:
        clients.may_fail = True
        self.services[number].kill()
        with clients.lock:
            clients.services.remove(self.services[number])
        clients.wait_for_more()
        self.services[number] = self.start(number)


if __name__ == "__main__":
    BINARY = sys.argv.pop(1)
    unittest.main()
