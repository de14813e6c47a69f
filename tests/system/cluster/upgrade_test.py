"""A rolling upgrade of an `accounts` cluster from the previous release fails no request, and loses nothing.

Three instances and a query service call each other beyond loopback, in a network namespace, without TLS. So they roll
twice to introduce the peer secret, with which they are backed up afterwards. The load balancer and the rollout know
only the readiness probe. Callers never retry. Each mix of old and new processes serves writes, with full replicas and
with --copies=2.
"""

import argparse
import concurrent.futures
import contextlib
import json
import pathlib
import random
import secrets
import sys
import tempfile
import threading
import uuid

from examples.accounts.demo.partner import Partner
from stack import process, web
from stack.base import HOST, free_ports, say
from stack.kafka import Broker
from tests.system.cluster.network import OUTSIDE, isolate_with_outside_address
from tests.system.service import run_program, wait_for

PROGRAM = "examples/accounts/accounts"
TOOL = "framework/daybook/tool/daybook"
HOSTS = {"http": HOST, "grpc": HOST, "admin": "0.0.0.0", "cluster": OUTSIDE, "writes": OUTSIDE}
PARTITIONS = 6
CALLERS = 4


class Instance:
    def __init__(self, directory: pathlib.Path, ports: list[int], flags: list[str]) -> None:
        self.is_query_service = "--queries_only" in flags
        edges = list(HOSTS)[:3] if self.is_query_service else list(HOSTS)
        self.ports = {edge: ports.pop() for edge in edges}
        self.flags = [f"--data_dir={directory}", *flags]
        self.flags += [f"--{edge}_address={HOSTS[edge]}:{port}" for edge, port in self.ports.items()]
        self.log = directory.with_suffix(".log")
        self.is_routed = False

    def start(self, build: pathlib.Path, cleanup: contextlib.ExitStack, *more: str) -> None:
        self.name = f"{self.log.stem} of {build}"
        self.child = process.start([build / PROGRAM, *self.flags, *more], self.log, attached=True)
        cleanup.callback(self.child.wait)
        cleanup.callback(self.child.kill)

    def url(self, path: str, edge: str = "http") -> str:
        return f"http://{HOST}:{self.ports[edge]}{path}"

    def is_settled(self) -> bool:
        if self.is_query_service:
            return self.is_routed
        response = web.ask(self.url("/cluster", "admin"))
        if response.status != 200 or not self.is_routed:
            return False
        page = json.loads(response.body)
        return bool(page["well"] and sum(one["here"] for one in page["partitions"]) == PARTITIONS // 3)

    def validated_holders(self) -> list[str]:
        found, cursor = [], ""
        while (response := web.ask(self.url(f"/accounts?status=validated&limit=200&cursor={cursor}"))).status == 200:
            page = json.loads(response.body)
            found += [row["holder"] for row in page["items"]]
            if not (cursor := page.get("next_cursor")):
                break
        return sorted(found)


class Traffic:
    def __init__(self, instances: list[Instance], seed: int) -> None:
        self.instances = instances
        self.random = random.Random(seed)
        self.acknowledged: list[str] = []
        self.failures: list[str] = []
        self.done = threading.Event()

    def probe(self, instance: Instance) -> None:
        while not self.done.wait(0.2):
            instance.is_routed = web.ask(instance.url("/readyz?exclude=follows", "admin")).status == 200

    def send(self, method: str, path: str, headers: dict[str, str], document: object = None) -> web.Answer | None:
        failure = "no instance passes the probe"
        if routed := [one for one in self.instances if one.is_routed]:
            instance = self.random.choice(routed)
            response = web.ask(instance.url(path), method, document, headers=headers)
            if 200 <= response.status < 300:
                return response
            failure = f"{method} {path} at {instance.name}: {response}"
        say(failure)
        self.failures.append(failure)
        return None

    def call(self) -> None:
        while not self.done.wait(0.1):
            holder = uuid.uuid4().hex
            account = {"client_id": "c1", "holder": holder, "email": f"{holder}@example.com"}
            if created := self.send("POST", "/accounts", {"Idempotency-Key": holder}, account):
                self.acknowledged.append(holder)
                self.send("GET", json.loads(created.body)["resource"],
                          {"Consistency-Token": created.headers["Consistency-Token"]})
            self.send("GET", "/accounts?limit=1", {})

    def wait_until_settled(self) -> None:
        wait_for(lambda: all(one.is_settled() for one in self.instances), "each instance leads its share")

    def wait_for_writes(self) -> None:
        goal = len(self.acknowledged) + 50
        wait_for(lambda: len(self.acknowledged) >= goal, "writes succeed")


def upgrade(instances: list[Instance], options: argparse.Namespace, cleanup: contextlib.ExitStack) -> None:
    for one in instances:
        one.start(options.old_build, cleanup)
    traffic = Traffic(instances, options.seed)
    pool = cleanup.enter_context(concurrent.futures.ThreadPoolExecutor(CALLERS + len(instances)))
    cleanup.callback(traffic.done.set)
    tasks = [pool.submit(traffic.probe, one) for one in instances]
    traffic.wait_until_settled()
    tasks += [pool.submit(traffic.call) for _ in range(CALLERS)]
    traffic.wait_for_writes()
    secret = instances[0].log.with_name("peer-secret")
    secret.write_text(secrets.token_hex(32) + "\n", "ascii")
    order = random.Random(options.seed)
    for more in (["--accept_peers_without_secret"], []):
        for one in order.sample(instances, len(instances)):
            say(f"restarting {one.name} with the secret {more}")
            one.child.terminate()
            assert one.child.wait(60) == 0, "the instance stops cleanly"
            wait_for(lambda one=one: not one.is_routed, f"{one.name} fails the probe")
            retention = [] if one.is_query_service else ["--cluster_retention=forever"]
            one.start(options.build, cleanup, f"--peer_secret_file={secret}", *retention, *more)
            wait_for(lambda one=one: one.is_routed, f"{one.name} passes the probe")
            traffic.wait_for_writes()
    traffic.wait_until_settled()
    traffic.wait_for_writes()
    traffic.done.set()
    for task in tasks:
        task.result()
    assert not traffic.failures, f"{len(traffic.failures)} requests failed"
    wait_for(lambda: all(one.validated_holders() == sorted(traffic.acknowledged) for one in instances),
             "every instance lists each account once, and its saga has finished")
    backups = instances[0].log.with_suffix(".backups")
    backup = [options.build / TOOL, "backup", f"{OUTSIDE}:{instances[0].ports['admin']}", backups]
    run_program(*backup, code=1)
    run_program(*backup, f"--peer_secret_file={secret}")
    run_program(options.build / TOOL, "verify", max(backups.glob("*Z")))
    say(f"{3 * len(traffic.acknowledged)} requests succeeded, and nothing is lost")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="the build directory of this release")
    parser.add_argument("--old_build", type=pathlib.Path, required=True, help="that of the previous release")
    parser.add_argument("--seed", type=int, default=0, help="chooses the order of the instances")
    options = parser.parse_args()
    for build in (options.build, options.old_build):
        if not (build / PROGRAM).exists():
            parser.error(f"{build / PROGRAM} is missing: build the target accounts there")
    code = 0
    isolate_with_outside_address()
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as shared:
        broker, partner = Broker(pathlib.Path(folder, "kafka")), Partner()
        shared.callback(broker.remove)
        shared.callback(partner.close)
        common = ["--shutdown_delay=3s", "--open_access", f"--validator_url={partner.url}", f"--bank_url={partner.url}"]
        cluster = [f"--kafka_brokers={broker.start().bootstrap}", "--cluster_replication=1",
                   f"--cluster_partitions={PARTITIONS}"]
        for name, more in {"full": [], "copies": ["--copies=2"]}.items():
            ports = free_ports(4 * len(HOSTS))
            flags = [*common, *cluster, *more, f"--cluster={name}.journal"]
            instances = [Instance(pathlib.Path(folder, f"{name}-{n}"), ports, flags) for n in range(3)]
            writes = ",".join(f"{OUTSIDE}:{one.ports['writes']}" for one in instances)
            flags = [*common, "--queries_only", "--events_from=command_side", f"--writes_address={writes}"]
            instances.append(Instance(pathlib.Path(folder, f"{name}-query"), ports, flags))
            try:
                with contextlib.ExitStack() as cleanup:
                    upgrade(instances, options, cleanup)
            except AssertionError as error:
                print(*(process.tail(one.log, 60) for one in instances), f"FAILED: {name}: {error}", sep="\n\n")
                code = 1
    return code


if __name__ == "__main__":
    sys.exit(main())
