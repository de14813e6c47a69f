"""Daybook and Kafka Streams as two instances that share their work, each with its callers."""

import contextlib
import json
import pathlib
import subprocess
import time
from collections.abc import Sequence

from bench.harness.worker import Worker
from stack import java, topics, web
from stack.base import HOST, ROOT, Problem, free_ports, wait_until
from stack.kafka_cluster import Cluster

PARTITIONS = 8
START_SECONDS = 300  # also to restore millions of keys
FILL_SECONDS = 1200
SOURCES = ROOT / "bench" / "cluster" / "streams"


class Side:
    """Two instances, of which the second one can be killed. `work` lists what the callers are asked to do."""

    name = ""
    label = ""

    def __init__(self, brokers: Cluster, scratch: pathlib.Path, session_ms: int, stack: contextlib.ExitStack) -> None:
        self.brokers = brokers
        self.scratch = scratch / self.name
        self.scratch.mkdir()
        self.session_ms = session_ms
        self.stack = stack
        self.instances: list[Worker] = []

    def command(self, number: int) -> list[object]:
        """argv of an instance. Its directory stays the same."""
        raise NotImplementedError

    def callers(self) -> Sequence[Worker]:
        """Those that share out the full load. The first one survives its side's second instance."""
        raise NotImplementedError

    def start(self) -> None:
        """Returns when both instances have work."""
        self.instances = [self.launch(number) for number in range(2)]

    def launch(self, number: int) -> Worker:
        return self.stack.enter_context(Worker(self.command(number), self.scratch / f"instance-{number}.log"))

    def rate(self, per_second: int, seconds: float) -> dict[str, float]:
        return checked(self.callers()[0].ask("rate", per_second, seconds))

    def load(self, in_flight: int, seconds: float) -> float:
        """Commands a second."""
        callers = self.callers()
        for one in callers:
            one.begin("load", in_flight // len(callers), seconds)
        return sum(checked(one.result(seconds + START_SECONDS))["per_second"] for one in callers)

    def fail_over(self, per_second: int) -> float:
        """The milliseconds that a caller has waited at most, when one of the two was killed."""
        caller = self.callers()[0]
        caller.begin("rate", per_second, 3)
        time.sleep(1)
        self.instances.pop().kill()
        return checked(caller.result(START_SECONDS))["max_us"] / 1000

    def fill(self, keys: int) -> None:
        """Makes so many keys."""
        caller = self.callers()[0]
        caller.begin("send", keys, 0)
        checked(caller.result(FILL_SECONDS))

    def restart(self) -> float:
        """Kills the instance that is left, and starts it again: the seconds until every partition has answered."""
        self.instances.pop().kill()
        began = time.monotonic()
        self.instances = [self.launch(0)]
        caller = self.callers()[0]
        caller.begin("send", 16 * PARTITIONS, 0)
        checked(caller.result(START_SECONDS))
        return time.monotonic() - began


def checked(told: dict[str, float]) -> dict[str, float]:
    if told["errors"]:
        raise Problem(f"{told['errors']:.0f} of {told['count']:.0f} commands failed", "See the instances' logs.")
    return told


class Daybook(Side):
    name = "daybook"
    label = "Daybook"
    program = pathlib.Path()

    def start(self) -> None:
        self.admin = free_ports(2)
        super().start()
        if not wait_until(lambda: all(self.owned(port) == PARTITIONS // 2 for port in self.admin), START_SECONDS):
            raise Problem("the instances do not share the partitions", f"Their logs are in {self.scratch}.")

    @staticmethod
    def owned(port: int) -> int:
        """How many partitions the instance with this admin port decides."""
        answer = web.ask(f"http://{HOST}:{port}/cluster")
        return sum(one["here"] for one in json.loads(answer.body)["partitions"]) if answer.status == 200 else 0

    def command(self, number: int) -> list[object]:
        return [self.program, "--cluster=notes.journal", f"--kafka_brokers={self.brokers.bootstrap}",
                f"--partitions={PARTITIONS}", f"--cluster_replication={len(self.brokers.brokers)}",
                f"--cluster_session_timeout={self.session_ms}ms", f"--data_dir={self.scratch}/data-{number}",
                f"--http_address={HOST}:0", "--grpc_address=", f"--admin_address={HOST}:{self.admin[number]}"]

    def callers(self) -> Sequence[Worker]:
        return self.instances


class Streams(Side):
    """Its callers are a process of their own: Kafka Streams takes commands from a topic only."""

    name = "streams"
    label = "Kafka Streams"

    def start(self) -> None:
        self.jars = [*java.jars("streams"), compiled(self.scratch)]
        topics.change(self.brokers.bootstrap, replication=len(self.brokers.brokers),
                      create={f"notes.{name}": PARTITIONS for name in ("commands", "events", "answers")})
        super().start()
        for one in self.instances:
            one.reach("ready", START_SECONDS)
        argv = java.command(self.jars, "Callers", [self.brokers.bootstrap], heap_mb=1024)
        self.caller = self.stack.enter_context(Worker(argv, self.scratch / "callers.log"))
        self.caller.reach("ready", START_SECONDS)

    def command(self, number: int) -> list[object]:
        arguments = [self.brokers.bootstrap, self.scratch / f"data-{number}", self.session_ms, 1]
        return java.command(self.jars, "Notes", arguments, heap_mb=1024)

    def callers(self) -> Sequence[Worker]:
        return [self.caller]


def compiled(scratch: pathlib.Path) -> pathlib.Path:
    """The folder with the classes of the program for Kafka Streams."""
    folder = scratch / "classes"
    jars = java.jars("streams")
    argv = java.command(jars, "org.eclipse.jdt.internal.compiler.batch.Main",
                        ["-25", "-nowarn", "-d", folder, "-cp", ":".join(map(str, jars)), *SOURCES.glob("*.java")])
    done = subprocess.run([str(part) for part in argv], text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          check=False)
    if done.returncode != 0:
        raise Problem(f"the Kafka Streams program does not compile:\n{done.stdout}", f"See {SOURCES}.")
    return folder
