"""Instances that keep only some copies (--copies=2) take commands while they grow to six and shrink to three.

    share_test.py INTAKE WITNESS [--seed N]

INTAKE takes commands for beneficiaries and has no read models. A witness then reads the journal from outside: every
acknowledged command is in it once. Each instance has an equal share, and a restart moves none of it.
"""

import argparse
import collections
import json
import pathlib
import random
import subprocess
import tempfile
import threading
import time
import uuid
from collections.abc import Callable
from typing import Any

from stack.base import free_ports
from stack.kafka_cluster import Cluster
from tests.data_fault import data_fault
from tests.system.service import Service, wait_for

TOPIC = "beneficiary.journal"
PARTITIONS = 12
PER_STEP = 100  # commands
BODY = json.dumps({"client_id": "EBPCLI000042", "details": {"name": "Payee", "type": "ENTITY_TYPE_BUSINESS"}})


class Instance:
    def __init__(self, binary: str, directory: pathlib.Path, flags: list[str], until: str) -> None:
        self.directory = directory
        self.service = Service(binary, str(directory), *flags, f"--cluster_address=127.0.0.1:{free_ports(1)[0]}",
                               until=until)

    def passes_probe(self) -> bool:
        return bool(self.service.request("GET", "/readyz?exclude=follows", edge="admin")[0] == 200)

    def partitions(self) -> list[dict[str, Any]]:
        status, _, body = self.service.request("GET", "/cluster", edge="admin")
        assert status == 200, body
        known: list[dict[str, Any]] = json.loads(body)["partitions"]
        return known

    def on_disk(self) -> set[int]:
        return {int(log.name.split("-")[0]) for log in (self.directory / "events").glob(f"*-of-{PARTITIONS}")}


class Clients:
    """Threads that register beneficiaries through any instance, and remove each of them again through any other one."""

    def __init__(self, instances: list[Instance], seed: int) -> None:
        self.lock = threading.Lock()
        self.instances = list(instances)
        self.acknowledged: list[str] = []
        self.errors: list[str] = []
        self.stop = threading.Event()
        self.slowest = 0.0
        self.threads = [threading.Thread(target=self._run, args=(random.Random(seed + i),)) for i in range(4)]
        for thread in self.threads:
            thread.start()

    def _send(self, chance: random.Random, method: str, path: str, headers: dict[str, str], body: str) -> bytes:
        """Until an instance answers: one that was killed breaks its connections. Returns its answer."""
        begin = time.monotonic()
        while True:
            with self.lock:
                service = chance.choice(self.instances).service
            try:
                status, answered, text = service.request(method, path, headers, body, timeout=90)
                break
            except OSError:
                threading.Event().wait(0.02)
        self.slowest = max(self.slowest, time.monotonic() - begin)
        if status not in (200, 201, 202, 204):
            raise AssertionError(f"{method} {path} was answered with {status}: {text.decode()}")
        if "Operation-Location" in answered:
            self.acknowledged.append(answered["Operation-Location"].rsplit("/", 1)[1].split("-", 1)[1])
        return text

    def _run(self, chance: random.Random) -> None:
        try:
            while not self.stop.is_set():
                key = {"Idempotency-Key": str(uuid.UUID(int=chance.getrandbits(128))),
                       "Content-Type": "application/json"}
                made = json.loads(self._send(chance, "POST", "/beneficiaries", key, BODY))
                # The instance that gets this has to see the revision, whether it has a copy or not.
                self._send(chance, "DELETE", made["resource"], key | {"If-Match": '"1"'}, "")
        except Exception as error:  # whatever it is, the test must see it
            self.errors.append(repr(error))

    def wait_for_more(self) -> None:
        target = len(self.acknowledged) + PER_STEP
        wait_for(lambda: bool(self.errors) or len(self.acknowledged) >= target, "more commands are acknowledged")
        assert not self.errors, self.errors

    def end(self) -> None:
        self.stop.set()
        for thread in self.threads:
            thread.join()


def check_shares(instances: list[Instance]) -> None:
    each = PARTITIONS // len(instances)

    def is_shared() -> bool:
        shown = [instance.partitions() for instance in instances]
        here = [{one["partition"] for one in known if one["copy"] == "kept"} for known in shown]
        copies = collections.Counter(partition for kept in here for partition in kept)
        return (all(copies[partition] == 2 for partition in range(PARTITIONS))
                and all(len(kept) == 2 * each for kept in here)
                and all(sum(one["here"] for one in known) == each for known in shown)
                and all(one["copies"] == copies[one["partition"]] for known in shown for one in known)
                and all(instance.on_disk() == kept for instance, kept in zip(instances, here, strict=True)))

    try:
        wait_for(is_shared, "each instance has its share", 60)
    finally:
        print("on disk:", *(sorted(instance.on_disk()) for instance in instances), flush=True)


def check_journal(witness: str, bootstrap: str, acknowledged: list[str]) -> None:
    seen = subprocess.run([witness, bootstrap, TOPIC], stdout=subprocess.PIPE, text=True, check=True).stdout
    counts = collections.Counter(line.removeprefix("command ") for line in seen.splitlines()
                                 if line.startswith("command "))
    missing = [command for command in acknowledged if command not in counts]
    twice = [command for command, count in counts.items() if count > 1]
    print(f"{len(acknowledged)} commands acknowledged, {len(counts)} in the journal", flush=True)
    assert not missing, data_fault(f"{len(missing)} acknowledged commands are lost, such as {missing[0]}")
    assert not twice, data_fault(f"{len(twice)} commands count twice, such as {twice[0]}")


def check_restart(instances: list[Instance], start: Callable[..., Instance]) -> None:
    """The instances start one after the other, at new addresses, and then stop likewise."""
    before = [instance.on_disk() for instance in instances]
    for instance in instances:  # together, because their --copies_move_after is short
        instance.service.kill()
    for i, instance in enumerate(instances):
        # The check "follows" needs every partition, so the first instance would pass it only by rebuilding the others.
        instances[i] = start(instance.directory.name, "--copies_move_after=5m", until=Service.SERVING)
        wait_for(instances[i].passes_probe, "the instance passes a load balancer's probe")
    for instance in instances:
        instance.service.wait_ready(120)
    check_shares(instances)
    for instance in instances:
        assert instance.service.stop(60) == 0
    assert [instance.on_disk() for instance in instances] == before


def run(arguments: argparse.Namespace, directory: pathlib.Path, brokers: Cluster) -> None:
    chance = random.Random(arguments.seed)
    brokers.start()
    flags = [f"--cluster={TOPIC}", "--cluster_replication=1", f"--partitions={PARTITIONS}", "--copies=2",
             "--copies_move_after=2s", "--cluster_session_timeout=1s", f"--kafka_brokers={brokers.bootstrap}"]

    def start(name: str, *more: str, until: str = Service.READY) -> Instance:
        return Instance(arguments.intake, directory / name, [*flags, *more], until)

    instances: list[Instance] = []
    try:
        instances.extend(start(f"instance-{i}") for i in range(3))
        clients = Clients(instances, arguments.seed)
        try:
            clients.wait_for_more()
            check_shares(instances)
            for i in range(3, 6):
                instances.append(start(f"instance-{i}"))
                with clients.lock:
                    clients.instances.append(instances[-1])
            check_shares(instances)
            assert any("has copied the files of a partition" in line for line in instances[-1].service.lines)
            for _ in range(2):
                killed = instances.pop(chance.randrange(len(instances)))
                killed.service.kill()
                with clients.lock:
                    clients.instances.remove(killed)
                clients.wait_for_more()
            print(f"killed: the slowest command took {clients.slowest:.1f} s", flush=True)
            leaving = instances.pop(chance.randrange(len(instances)))
            with clients.lock:
                clients.instances.remove(leaving)
            assert leaving.service.stop(60) == 0
            clients.wait_for_more()
        finally:
            clients.end()
        assert not clients.errors, clients.errors
        check_shares(instances)
        check_restart(instances, start)
        check_journal(arguments.witness, brokers.bootstrap, clients.acknowledged)
    finally:
        for instance in instances:
            instance.service.kill()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("intake")
    parser.add_argument("witness")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 30))
    arguments = parser.parse_args()
    print(f"seed {arguments.seed}", flush=True)
    with tempfile.TemporaryDirectory(prefix="daybook-share-") as directory:
        brokers = Cluster(pathlib.Path(directory, "kafka"), brokers=1)
        try:
            run(arguments, pathlib.Path(directory), brokers)
        finally:
            brokers.end()


if __name__ == "__main__":
    main()
