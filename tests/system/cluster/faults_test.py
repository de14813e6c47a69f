"""Instances of the real service take writes while networks are cut, instances freeze and brokers die.

    faults_test.py BENEFICIARY WITNESS [--rounds N] [--seed N] [--fault NAME] [--link-seeds N]

Each round has every fault once. In every second round, a cut lasts until commands have passed their deadline. The
service must continue during a fault, and recover without a restart. In the end, each acknowledged command is in the
journal once, and all instances show the same.

With --link-seeds, each of N seeds gets a new cluster with the default session timeout, and two faults of single links.
Writes at the sound instances must then resume within four session timeouts.
"""

import argparse
import collections
import contextlib
import itertools
import os
import pathlib
import random
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

from stack import kafka
from stack.base import wait_until
from tests.data_fault import data_fault
from tests.system.beneficiary.cluster_clients import RetryingClients, beneficiaries
from tests.system.cluster import network
from tests.system.cluster.deployment import PEER_PORT, Deployment, Instance

FAULTS = ("cut_from_brokers", "cut_from_peers", "cut_from_both", "freeze", "kill_broker")
LINK_FAULTS = ("cut_one_broker", "cut_one_peer", "cut_incoming", "cut_outgoing", "cut_all_peers")
DEFAULT_SESSION_SECONDS = 6
PATIENCE_SECONDS = 180
SKIPPED = 77


class Trial:
    """A deployment under load. Each fault is a method, which returns when it has repaired the fault."""

    def __init__(self, deployment: Deployment, seed: int) -> None:
        self.deployment = deployment
        self.instances = deployment.instances
        self.chance = random.Random(seed)
        self.outlasts_deadlines = False
        self.since = time.monotonic()
        self.outage_seconds = 0.0  # of the last fault that isolated an instance
        # These wait for their instance, so they hear what a former owner says when it is back.
        self.loyal = {one: RetryingClients([one], self.chance.getrandbits(64), threads=2, patience=PATIENCE_SECONDS)
                      for one in self.instances}
        # These soon try another instance, so the former owner and the new one get the same command.
        self.roaming = RetryingClients(self.instances, self.chance.getrandbits(64), threads=4, patience=0.3)
        self.clients = [*self.loyal.values(), self.roaming]

    def cut_from_brokers(self, owner: Instance) -> None:
        with self.deployment.to_brokers.cut(owner.machine):
            self.await_isolation([owner])
            self.await_deadline(owner)

    def cut_from_peers(self, owner: Instance) -> None:
        with self.deployment.to_peers.cut(owner.machine):
            self.await_isolation([owner])
            self.await_deadline(owner)

    def cut_one_broker(self, owner: Instance) -> None:
        deployment = self.deployment
        node = self.chance.choice(deployment.brokers.show(deployment.journal))["leader"]
        port = deployment.brokers.brokers[node].ports["PLAINTEXT"]
        with self.cut_calls(deployment.to_brokers, owner.machine, deployment.here, port):
            self.await_isolation([owner])

    def cut_one_peer(self, owner: Instance) -> None:
        other = self.chance.choice(self.others(owner))
        self.cut_between([(other, owner)], [max(owner, other, key=lambda one: one.address)])

    def cut_incoming(self, owner: Instance) -> None:
        self.cut_between([(other, owner) for other in self.others(owner)], [owner])

    def cut_outgoing(self, owner: Instance) -> None:
        self.cut_between([(owner, other) for other in self.others(owner)], [owner])

    def cut_all_peers(self, _: Instance) -> None:
        self.cut_between(list(itertools.permutations(self.instances, 2)), self.instances[1:])

    def cut_between(self, calls: list[tuple[Instance, Instance]], isolated: list[Instance]) -> None:
        with contextlib.ExitStack() as cuts:
            for caller, called in calls:
                cuts.enter_context(self.cut_calls(self.deployment.to_peers, caller.machine, called.machine, PEER_PORT))
            self.await_isolation(isolated)

    @contextlib.contextmanager
    def cut_calls(self, net: network.Network, caller: network.Machine, called: network.Machine,
                  port: int) -> Iterator[None]:
        """Drops either the requests or the responses. Connections that `called` opens still work."""
        sender, receiver, side = self.chance.choice([(caller, called, "dport"), (called, caller, "sport")])
        print(f"  drops {net.address(sender)} -> {net.address(receiver)}, {side} {port}", flush=True)
        with net.drop(sender, receiver, f"{side} {port}"):
            yield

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
            partitions = [*brokers.show(self.deployment.journal), *brokers.show("__consumer_offsets")]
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
        self.await_service(self.others(lost))

    def others(self, *excluded: Instance) -> list[Instance]:
        return [one for one in self.instances if one not in excluded]

    def await_isolation(self, isolated: list[Instance]) -> None:
        self.await_service(self.others(*isolated))
        self.outage_seconds = time.monotonic() - self.since
        self.wait("the rest report their isolation, and fail the probe", lambda: all(
            "is isolated" in one.page()["summary"] and not one.passes_probe() for one in isolated))
        for one in isolated:
            status, _, body = one.request("GET", "/events?wait=0")
            assert status == 503 and b"instance-isolated" in body, f"it still serves subscribers: {status}"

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
    seen = subprocess.run([witness, deployment.brokers.bootstrap, deployment.journal], stdout=subprocess.PIPE,
                          text=True, check=True).stdout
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


@contextlib.contextmanager
def checked_trial(witness: str, deployment: Deployment, seed: int, session_seconds: int) -> Iterator[Trial]:
    print(f"seed {seed}", flush=True)
    with deployment.cluster(f"beneficiary.journal.{seed}", session_seconds):
        trial = Trial(deployment, seed)
        trial.await_service(deployment.instances)
        yield trial
        created = trial.finish()
        check_journal(witness, deployment, created)
        check_answers(deployment.instances, created)


def run_rounds(arguments: argparse.Namespace, deployment: Deployment) -> None:
    faults = arguments.fault or FAULTS
    with checked_trial(arguments.witness, deployment, arguments.seed, session_seconds=2) as trial:
        for number in range(arguments.rounds):
            trial.outlasts_deadlines = number % 2 == 1
            for fault in trial.chance.sample(faults, len(faults)):
                trial.suffer(fault)


def run_link_seeds(arguments: argparse.Namespace, deployment: Deployment) -> None:
    outages = collections.defaultdict(list)
    for seed in range(arguments.seed, arguments.seed + arguments.link_seeds):
        with checked_trial(arguments.witness, deployment, seed, DEFAULT_SESSION_SECONDS) as trial:
            for fault in trial.chance.choices(arguments.fault or LINK_FAULTS, k=2):
                trial.suffer(fault)
                outages[fault].append(trial.outage_seconds)
                assert trial.outage_seconds <= 4 * DEFAULT_SESSION_SECONDS, "writes resumed too late"
            # Two faults explain two resignations at most.
            for one in trial.instances:
                assert sum("this instance is isolated" in line for line in list(one.lines)) <= 2, "an instance flaps"
    for fault, seconds in sorted(outages.items()):
        print(f"{fault}: writes resumed after {min(seconds):.1f} to {max(seconds):.1f} s ({len(seconds)} times)")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("beneficiary")
    parser.add_argument("witness")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 30))
    parser.add_argument("--fault", action="append", choices=FAULTS + LINK_FAULTS, help="only these")
    parser.add_argument("--link-seeds", type=int, default=0, metavar="N")
    arguments = parser.parse_args()
    os.environ.setdefault("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1")  # the brokers then need less processor time
    kafka.archive()  # fetches Kafka, while there is still a way out
    try:
        here = network.isolate()
    except PermissionError as error:
        print(f"skipped: this system does not allow network namespaces ({error})")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="daybook-faults-") as directory, contextlib.ExitStack() as cleanup:
        deployment = Deployment(here, arguments.beneficiary, pathlib.Path(directory), cleanup)
        run = run_link_seeds if arguments.link_seeds else run_rounds
        run(arguments, deployment)
    return 0


if __name__ == "__main__":
    sys.exit(main())
