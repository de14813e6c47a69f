"""Instances that share a journal on three brokers take over from each other under load, while all of it fails in turn.

usage: take_over_test.py INSTANCE WITNESS [--rounds N] [--seed N] [--bug NAME]

In each round another instance takes over. The former owner is frozen in the middle of its work and woken afterwards, or
killed, or not told at all. Meanwhile leaders move, and brokers are killed and come back. A witness then reads the
journal from outside: every answered command is in it once, no command twice, and all copies are equal to it.
"""

import argparse
import collections
import pathlib
import random
import select
import signal
import subprocess
import sys
import tempfile
import time

from stack.base import wait_until
from stack.kafka_cluster import Cluster
from tests.data_fault import data_fault, print_crash

TOPIC = "accounts.journal"
JOURNAL = {
    "min.insync.replicas": "2",
    "message.timestamp.type": "LogAppendTime",
    "unclean.leader.election.enable": "false",
    "retention.ms": "-1",
}
ANSWER_SECONDS = 90
ANSWERS_PER_ROUND = 100  # so many are awaited before the next fault


class Instance:
    """A process, and the directory that outlives it."""

    def __init__(self, binary: str, bootstrap: str, directory: pathlib.Path, bug: str) -> None:
        directory.mkdir()
        self.command = [binary, bootstrap, TOPIC, str(directory), *([bug] if bug else [])]
        self.directory = directory
        self.start()

    def start(self) -> None:
        with open(self.directory / "log", "ab") as log:
            self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                                            text=True, bufsize=1)
        ready = self._read()
        if ready != "ready":
            raise RuntimeError(f"{self.directory.name} did not start: {ready}\n{self.last_words()}")

    def ask(self, order: str) -> str:
        assert self.process.stdin
        self.process.stdin.write(order + "\n")
        return self._read()

    def _read(self) -> str:
        assert self.process.stdout
        if not select.select([self.process.stdout], [], [], ANSWER_SECONDS)[0]:
            raise RuntimeError(f"{self.directory.name} says nothing for {ANSWER_SECONDS} s\n{self.last_words()}")
        return self.process.stdout.readline().strip()

    def last_words(self) -> str:
        return (self.directory / "log").read_text("utf-8", "replace")[-3000:]

    def answers(self) -> list[str]:
        """The ids of all answered commands. A kill may leave half of the last line."""
        return [line for line in (self.directory / "answers").read_text("ascii").split("\n")[:-1] if len(line) == 36]

    def end(self, how: signal.Signals) -> None:
        self.process.send_signal(how)
        if how == signal.SIGKILL:
            self.process.wait()
            print_crash(self.process, [])

    def close(self) -> None:
        self.process.send_signal(signal.SIGCONT)
        assert self.process.stdin and self.process.stdout
        self.process.stdin.close()
        self.process.wait(ANSWER_SECONDS)
        self.process.stdout.close()
        print_crash(self.process, [self.last_words()])


class Faults:
    """One thing at a time happens to the brokers: a journal needs two of three."""

    def __init__(self, cluster: Cluster, choice: random.Random) -> None:
        self.cluster = cluster
        self.choice = choice
        self.away: int | None = None

    def next(self) -> str:
        if self.away is not None:
            return self.come_back()
        partition = self.cluster.show(TOPIC)[0]
        if len(partition["in_sync"]) < 3 or partition["leader"] < 0:
            return "brokers catch up"
        if self.choice.random() < 0.7:
            leader = self.choice.choice([broker for broker in partition["in_sync"] if broker != partition["leader"]])
            self.cluster.lead(leader, TOPIC, 0)
            return f"broker {leader} leads"
        self.away = partition["leader"]  # the others would hardly be missed
        self.cluster.kill(self.away)
        return f"broker {self.away} is killed"

    def come_back(self) -> str:
        if self.away is None:
            return ""
        broker, self.away = self.away, None
        self.cluster.restart(broker)
        return f"broker {broker} is back"


def take_over(owner: Instance, following: Instance, choice: random.Random) -> str:
    how = choice.choice(["frozen", "frozen", "frozen", "killed", "not told"])
    if how == "frozen":
        owner.end(signal.SIGSTOP)
    elif how == "killed":
        owner.end(signal.SIGKILL)
    while (said := following.ask("begin")) != "ok":
        if "TERM_OVER" not in said:  # another one was quicker
            raise RuntimeError(f"{following.directory.name} could not take over: {said}\n{following.last_words()}")
    if how == "frozen":
        owner.end(signal.SIGCONT)
    elif how == "killed":
        owner.start()
    return how


def await_answers(owner: Instance) -> None:
    wanted = int(owner.ask("answered")) + ANSWERS_PER_ROUND
    if not wait_until(lambda: int(owner.ask("answered")) >= wanted, ANSWER_SECONDS, 0.01):
        raise RuntimeError(f"{owner.directory.name} gets no answers\n{owner.last_words()}")


def check(instances: list[Instance], witness: list[str]) -> list[str]:
    """What is wrong, one line each."""
    seen = subprocess.run(witness, stdout=subprocess.PIPE, text=True, check=False)
    lines = seen.stdout.splitlines()
    if seen.returncode != 0 or not lines:
        return [data_fault("the journal cannot be read")]
    print(f"journal: {lines[-1]}")
    counts = collections.Counter(line.removeprefix("command ") for line in lines[:-1])
    answered = [command for instance in instances for command in instance.answers()]
    print(f"answered: {len(answered)}; in the journal: {len(counts)}")
    wrong = []
    if twice := [command for command, count in counts.items() if count > 1]:
        wrong.append(f"{len(twice)} commands count twice, such as {twice[0]}")
    if missing := [command for command in answered if command not in counts]:
        wrong.append(f"{len(missing)} answered commands are not in the journal, such as {missing[0]}")
    if len(set(answered)) != len(answered):
        wrong.append("a command was answered to two clients")
    log = ", ".join(lines[-1].split(", ")[:2])
    for instance in instances:
        if (copy := instance.ask("digest")) != log:
            wrong.append(f"the copy of {instance.directory.name} has {copy}, and the journal {log}")
    return [data_fault(line) for line in wrong]


def run(arguments: argparse.Namespace, directory: pathlib.Path, cluster: Cluster) -> list[str]:
    choice = random.Random(arguments.seed)
    cluster.start()
    cluster.create(TOPIC, 1, JOURNAL)
    instances = [Instance(arguments.instance, cluster.bootstrap, directory / f"instance-{i}", arguments.bug)
                 for i in range(3)]
    try:
        faults = Faults(cluster, choice)
        owner = instances[0]
        if (said := owner.ask("begin")) != "ok":
            raise RuntimeError(f"the first term did not begin: {said}\n{owner.last_words()}")
        for number in range(arguments.rounds):
            await_answers(owner)
            begin = time.monotonic()
            to_brokers = faults.next()
            following = choice.choice([instance for instance in instances if instance is not owner])
            how = take_over(owner, following, choice)
            print(f"round {number + 1}: {owner.directory.name} is {how}, {following.directory.name} takes over after "
                  f"{1000 * (time.monotonic() - begin):.0f} ms; {to_brokers}", flush=True)
            owner = following
        await_answers(owner)
        faults.come_back()
        for instance in instances:
            instance.ask("end")
        return check(instances, [arguments.witness, cluster.bootstrap, TOPIC])
    finally:
        for instance in instances:
            instance.close()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("instance")
    parser.add_argument("witness")
    parser.add_argument("--rounds", type=int, default=12)
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1_000_000))
    parser.add_argument("--bug", default="", help="put a known bug back, to see that the witness notices it")
    arguments = parser.parse_args()
    print(f"seed {arguments.seed}", flush=True)
    with tempfile.TemporaryDirectory(prefix="daybook-take-over-") as scratch:
        cluster = Cluster(pathlib.Path(scratch, "kafka"))
        try:
            wrong = run(arguments, pathlib.Path(scratch), cluster)
        finally:
            cluster.end()
    print("".join(wrong) or "all is well")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
