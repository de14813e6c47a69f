#!/usr/bin/env python3
"""Instances of the real service take writes while networks are cut, instances freeze and brokers die.

    faults_test.py BENEFICIARY WITNESS [--rounds N] [--seed N] [--fault NAME]

Each round has every fault once. In every second round, a cut lasts until commands have passed their deadline. The
service must continue during a fault, and recover without a restart. In the end, each acknowledged command is in the
journal once, and all instances show the same.
"""

from __future__ import annotations

import argparse
import collections
import contextlib
import os
import pathlib
import random
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
import network
from deployment import TOPIC, Deployment, Instance
from stack import kafka
from stack.base import wait_until
from tests.data_fault import data_fault
from tests.system.beneficiary.cluster_clients import RetryingClients, beneficiaries

FAULTS = ("cut_from_brokers", "cut_from_peers", "cut_from_both", "freeze", "kill_broker")
PATIENCE_SECONDS = 180
SKIPPED = 77


class Trial:
    """A deployment under load. Each of FAULTS is a method, which returns when it has repaired the fault."""

    def __init__(self, deployment: Deployment, seed: int) -> None:
        self.deployment = deployment
        self.instances = deployment.instances
        self.chance = random.Random(seed)
        self.outlasts_deadlines = False
        self.since = time.monotonic()
        # These wait for their instance, so they hear what a former owner says when it is back.
        self.loyal = {one: RetryingClients([one], self.chance.getrandbits(64), threads=2, patience=PATIENCE_SECONDS)
                      for one in self.instances}
        # These soon try another instance, so the former owner and the new one get the same command.
        self.roaming = RetryingClients(self.instances, self.chance.getrandbits(64), threads=4, patience=0.3)
        self.clients = [*self.loyal.values(), self.roaming]

    def cut_from_brokers(self, owner: Instance) -> None:
        with self.deployment.to_brokers.cut(owner.machine):
            self.await_service_without(owner)
            self.await_report(owner, "cannot reach Kafka")
            self.wait("it is not ready", lambda: not owner.is_ready())
            self.await_deadline(owner)

    def cut_from_peers(self, owner: Instance) -> None:
        """It keeps its partitions, so a command succeeds only on its owner's side of the cut."""
        with self.deployment.to_peers.cut(owner.machine):
            for instance in self.instances:
                self.await_report(instance, "no reachable leader")
            self.roaming.wait_for_more(20)
            self.await_deadline(owner)

    def cut_from_both(self, owner: Instance) -> None:
        with self.deployment.to_brokers.cut(owner.machine), self.deployment.to_peers.cut(owner.machine):
            self.await_service_without(owner)
            self.await_deadline(owner)

    def freeze(self, owner: Instance) -> None:
        with owner.frozen():
            self.await_service_without(owner)

    def kill_broker(self, _: Instance) -> None:
        brokers = self.deployment.brokers
        leaders: list[int] = []

        def are_in_sync() -> bool:
            partitions = [*brokers.show(TOPIC), *brokers.show("__consumer_offsets")]
            leaders[:] = [one["leader"] for one in partitions]
            return all(len(one["in_sync"]) == len(brokers.brokers) for one in partitions)

        self.wait("all brokers are in sync", are_in_sync)
        leader = self.chance.choice(leaders)
        brokers.kill(leader)
        self.await_service(self.instances)
        brokers.restart(leader)

    def suffer(self, fault: str) -> None:
        owner = self.chance.choice(self.instances)
        self.announce(fault if fault == "kill_broker" else f"{fault}: {owner.address}")
        getattr(self, fault)(owner)
        self.announce("repaired")
        self.await_service(self.instances)

    def announce(self, what: str) -> None:
        print(what, flush=True)
        self.since = time.monotonic()

    def wait(self, what: str, holds: Callable[[], bool]) -> None:
        def errors() -> list[str]:
            return [error for clients in self.clients for error in clients.errors]

        in_time = wait_until(lambda: bool(errors()) or holds(), PATIENCE_SECONDS, 0.1)
        assert not errors(), "\n".join(errors()[:10])
        assert in_time, f"not true after {PATIENCE_SECONDS} s: {what}"
        print(f"  {time.monotonic() - self.since:5.1f} s: {what}", flush=True)

    def await_service(self, instances: list[Instance]) -> None:
        def share_the_work() -> bool:
            addresses = {one.address for one in instances}
            return all(page["well"] and {one["owner"] for one in page["partitions"]} == addresses
                       for page in map(Instance.page, instances))

        self.wait(f"{len(instances)} instances are ready and share the work",
                  lambda: share_the_work() and all(map(Instance.is_ready, instances)))
        before = {one: positions(one) for one in instances}
        working = [self.roaming, *(self.loyal[one] for one in instances)]
        targets = {clients: len(clients.created) + 10 for clients in working}
        self.wait("each of them takes writes, and every partition grows", lambda: (
            all(len(clients.created) >= target for clients, target in targets.items())
            and all(now > then for one in instances for now, then in zip(positions(one), before[one], strict=True))))

    def await_service_without(self, lost: Instance) -> None:
        self.await_service([one for one in self.instances if one is not lost])

    def await_report(self, instance: Instance, words: str) -> None:
        self.wait(f'{instance.address} reports "{words}"', lambda: words in instance.page()["summary"])

    def await_deadline(self, instance: Instance) -> None:
        if not self.outlasts_deadlines:
            return
        # New clients, since the others may all be waiting to read what they wrote.
        late = RetryingClients([instance], self.chance.getrandbits(64), threads=32, patience=PATIENCE_SECONDS)
        self.clients.append(late)
        self.wait("it gives up a command", lambda: late.refused_writes > 0)
        late.stop.set()

    def finish(self) -> list[str]:
        """Returns the names of all beneficiaries that were acknowledged."""
        for clients in self.clients:
            clients.stop.set()
        self.wait("all clients have their answers",
                  lambda: not any(thread.is_alive() for clients in self.clients for thread in clients.threads))
        print(f"sent again: {sum(one.unanswered for one in self.clients)} requests without an answer, "
              f"{sum(one.refused_writes for one in self.clients)} refused writes")
        return sorted(name for clients in self.clients for name in clients.created)


def positions(instance: Instance) -> list[int]:
    return [one["position"] for one in instance.page()["partitions"]]


def check_journal(witness: str, deployment: Deployment, created: list[str]) -> None:
    seen = subprocess.run([witness, deployment.brokers.bootstrap, TOPIC], stdout=subprocess.PIPE, text=True,
                          check=True).stdout
    counts = collections.Counter(re.findall(r"^command (\S+)", seen, re.MULTILINE))
    logs = [line for line in seen.splitlines() if not line.startswith("command ")]
    print(f"{len(created)} commands acknowledged, {counts.total()} in the journal", *logs, sep="\n  ", flush=True)
    assert counts.total() == len(counts), data_fault(f"a command counts twice: {counts.most_common(1)}")
    assert len(counts) == len(created), data_fault("the journal does not have exactly the acknowledged commands")
    events = [int(line.split()[0]) for line in logs]
    assert wait_until(lambda: all(positions(one) == events for one in deployment.instances), PATIENCE_SECONDS), (
        f"the copies end at {[positions(one) for one in deployment.instances]}, and the journal at {events}")


def check_answers(instances: list[Instance], created: list[str]) -> None:
    wait_until(lambda: all(len(beneficiaries(one)) >= len(created) for one in instances), PATIENCE_SECONDS)
    first, *others = map(beneficiaries, instances)
    assert sorted(one["name"] for one in first) == created, data_fault("an instance does not show what was created")
    assert all(shown == first for shown in others), data_fault("the instances show different beneficiaries")


def run(arguments: argparse.Namespace, deployment: Deployment) -> None:
    trial = Trial(deployment, arguments.seed)
    trial.await_service(deployment.instances)
    faults = arguments.fault or FAULTS
    for number in range(arguments.rounds):
        trial.outlasts_deadlines = number % 2 == 1
        for fault in trial.chance.sample(faults, len(faults)):
            trial.suffer(fault)
    created = trial.finish()
    check_journal(arguments.witness, deployment, created)
    check_answers(deployment.instances, created)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("beneficiary")
    parser.add_argument("witness")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 30))
    parser.add_argument("--fault", action="append", choices=FAULTS, help="only these (default: all)")
    arguments = parser.parse_args()
    print(f"seed {arguments.seed}", flush=True)
    os.environ.setdefault("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1")  # the brokers then need less processor time
    kafka.archive()  # fetches Kafka, while there is still a way out
    try:
        here = network.isolate()
    except PermissionError as error:
        print(f"skipped: this system does not allow network namespaces ({error})")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="daybook-faults-") as directory, contextlib.ExitStack() as cleanup:
        deployment = Deployment(here, arguments.beneficiary, pathlib.Path(directory), cleanup)
        try:
            run(arguments, deployment)
        except Exception:
            print(deployment.describe(), flush=True)
            raise
    return 0


if __name__ == "__main__":
    sys.exit(main())
