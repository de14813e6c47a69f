"""Follows "Change the deployment" in examples/beneficiary/docs/operate.md: from a read-only copy or from
`beneficiary --bos` to the recommended deployment, and then into a cluster. BOS changes during each move."""

import argparse
import json
import random
import shutil
import subprocess
import sys
import unittest
import uuid
from collections.abc import Callable
from typing import Any

from stack import demo, web
from stack.base import HOST, free_ports, scratch_folder, wait_until
from stack.daybook import Service
from stack.deployments import API_EDGES, JOURNAL, Deployments
from stack.stack import Stack
from tests.data_fault import data_fault
from tests.system.stack import deliveries, live, two_sides

ARGUMENTS = argparse.Namespace()
TIMEOUT_SECONDS = 120


class MigrationTest(unittest.TestCase):
    def setUp(self) -> None:
        scratch = self.enterContext(scratch_folder("migration-"))
        self.rng = random.Random(ARGUMENTS.seed)
        self.stack = self.enterContext(Stack(scratch / "stack")).up(clients=4, beneficiaries=30)
        self.tables = (self.stack.postgres, self.stack.bos[0].database)
        self.deployments = Deployments(self.stack, ARGUMENTS.binaries, attached=True)
        self.stack.components += self.deployments.recommended()
        self.gateway, self.service, self.query = (
            self.stack.find(name) for name in ("beneficiary-gateway", "beneficiary", "beneficiary-query"))

    def wait_for_none(self, remaining: Callable[[], list[Any]]) -> None:
        if not wait_until(lambda: not remaining(), TIMEOUT_SECONDS, 0.5):
            self.fail(f"{remaining()[:3]}\n{self.service.last_words()}")

    def wait_until_equal(self, service: Service) -> None:
        address = service.address("http")
        self.wait_for_none(lambda: two_sides.differences(*self.tables, address)
                           or two_sides.unknown_to_bos(*self.tables, address))

    def change_bos(self) -> None:
        self.stack.bos[0].change(20, seed=self.rng.randrange(1 << 31), only="create,edit,edit_aliases,add_account")
        self.stack.bos[0].change(2, seed=self.rng.randrange(1 << 31), only="hard_delete", rolled_back=0)

    def write_through(self, service: Service) -> None:
        url = f"{service.about()['http']}/v1/clients/{demo.clients_of(self.stack)[0]}/beneficiaries"
        headers = {"Idempotency-Key": str(uuid.uuid4())}

        def create() -> web.Answer:
            return web.ask(url, "POST", {"name": "Acme", "type": "business"}, headers=headers)

        self.assertTrue(wait_until(lambda: create().status == 202, TIMEOUT_SECONDS, 0.2), create())
        created = json.loads(create().body)["resource"].rpartition("/")[2]
        self.wait_for_none(lambda: list({created} - set(two_sides.ids(*self.tables).values())))

    def published(self) -> list[deliveries.Event]:
        return deliveries.from_records(live.read_all(self.stack, "--read-committed", *live.EVENTS))

    def check_deployment(self) -> None:
        self.write_through(self.query)
        self.wait_until_equal(self.service)
        self.wait_until_equal(self.query)
        self.wait_for_none(lambda: deliveries.unmatched(deliveries.from_log(self.service, 1), self.published()))
        self.assertFalse(deliveries.faults(deliveries.from_log(self.service, 1), self.published())[:3],
                         data_fault("the topics differ from the log"))
        self.assertFalse(live.read_all(self.stack, live.DEAD_LETTERS)[:3], data_fault("there are dead letters"))

    def move_into_cluster(self) -> None:
        self.service.stop()
        data = self.service.directory / "data"
        source = data.rename(data.with_name("standalone"))
        cluster = {"cluster": JOURNAL, "cluster_replication": 1, "kafka_brokers": self.stack.kafka.bootstrap}
        subprocess.run([self.service.binary, f"--cluster_import={source}", f"--data_dir={data}",
                        "--cluster_partitions=1", *(f"--{name}={value}" for name, value in cluster.items())],
                       check=True, timeout=TIMEOUT_SECONDS)
        self.change_bos()
        flags = self.service.flags() | cluster | {"cluster_address": f"{HOST}:{free_ports(1)[0]}"}
        self.service.flags = lambda: flags
        self.service.start()

    def test_from_the_command_service_and_into_a_cluster(self) -> None:
        gateway, command, query = (one for one, _ in self.deployments.command_service()[:3])
        for one in (gateway, command, query):
            self.addCleanup(one.stop)
            one.start()
        self.change_bos()
        self.wait_until_equal(self.query)
        for one in (gateway, command, query):
            one.stop()
        shutil.copytree(command.directory / "data", self.service.directory / "data")
        self.change_bos()
        self.stack.up()
        self.check_deployment()
        self.move_into_cluster()
        self.check_deployment()

    def test_from_a_capturing_service(self) -> None:
        capturing = Service(self.stack.directory / "capturing", "capturing", self.service.binary, lambda: {
            "bos": "uk:bos", "kafka_connect": "none",
            "kafka_brokers": self.stack.kafka.bootstrap, "write_back_instance": "uk",
            "write_back_address": f"{HOST}:{self.stack.bos[0].port}"}, API_EDGES)
        self.addCleanup(capturing.stop)
        capturing.start()
        self.change_bos()
        self.write_through(capturing)
        self.wait_until_equal(capturing)
        before, rows = deliveries.from_log(capturing, 1), two_sides.rows(*self.tables)
        capturing.stop()
        shutil.copytree(capturing.directory / "data", self.service.directory / "data")
        (self.gateway.directory / "data").mkdir(parents=True)
        shutil.move(self.service.directory / "data" / "gateway-uk", self.gateway.directory / "data")
        self.stack.bos[0].change(2, seed=ARGUMENTS.seed, only="hard_delete", rolled_back=0)
        unchanged = {f"beneficiary/{one}" for one, row in two_sides.rows(*self.tables).items() if rows[one] == row}
        self.stack.up()
        self.check_deployment()
        replayed = [event for event in deliveries.from_log(self.service, 1)[len(before):]
                    if event.stream in unchanged and not event.type.endswith(".SyncedFromBos")]
        self.assertFalse(replayed[:3], data_fault("the gateway replayed old changes"))
        self.change_bos()
        self.check_deployment()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", help="such as build/release/examples/beneficiary")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    _, for_unittest = parser.parse_known_args(namespace=ARGUMENTS)
    print(f"seed {ARGUMENTS.seed}", file=sys.stderr)
    unittest.main(argv=[sys.argv[0], *for_unittest], verbosity=2)
