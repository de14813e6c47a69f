"""Sends one workload to one shape, and charges each process for it."""

import contextlib
import dataclasses
import pathlib
import shutil
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from bench.harness.processor import cpu_seconds, thread_seconds
from bench.harness.worker import ANSWER_SECONDS, Worker
from bench.scale.shapes import SETTLE_SECONDS, Instance, Shape, is_settled, running
from stack.base import Problem, say, wait_until
from stack.kafka_cluster import Cluster
from stack.postgres import Postgres

WORKLOADS = ("transfers", "commands")
TOTAL = "total"  # a whole process, among its threads

Send = Callable[[], int]  # returns how many transfers or commands have finished


@dataclasses.dataclass(frozen=True)
class Reading:
    at: float
    seconds: list[dict[str, float]]  # CPU time, by process and thread name

    @staticmethod
    def of(pids: Sequence[int]) -> Reading:
        return Reading(time.monotonic(), [{**thread_seconds({pid}), TOTAL: cpu_seconds({pid})} for pid in pids])

    def cores_since(self, before: Reading) -> list[dict[str, float]]:
        return [{name: (used - earlier.get(name, 0)) / (self.at - before.at) for name, used in now.items()}
                for now, earlier in zip(self.seconds, before.seconds, strict=True)]


def costs_of(rest: Reading, start: Reading, end: Reading, count: int) -> list[dict[str, Any]]:
    """The CPU time of each process per unit of work, less what it used at rest in the same time."""
    costs = []
    for idle, busy in zip(start.cores_since(rest), end.cores_since(start), strict=True):
        us = {name: max(cores - idle.get(name, 0), 0) * (end.at - start.at) * 1e6 / count
              for name, cores in busy.items()}
        costs.append({"cpu_us": us.pop(TOTAL), "idle_cores": idle.pop(TOTAL), "threads_us": us, "idle_threads": idle})
    return costs


def await_rest(instances: Sequence[Instance]) -> None:
    if not wait_until(lambda: all(one.is_caught_up() for one in instances), SETTLE_SECONDS, step=0.5):
        raise Problem(f"the replicas and read models did not catch up within {SETTLE_SECONDS} s")


@dataclasses.dataclass(frozen=True)
class Bench:
    build: pathlib.Path
    folder: pathlib.Path
    brokers: Cluster
    database: Postgres
    rates: dict[str, int]  # per second, by workload
    seconds: int

    @contextlib.contextmanager
    def transfers(self, instances: Sequence[Instance]) -> Iterator[Send]:
        rate = self.rates["transfers"]
        argv = [self.build / "bench" / "transfer_load", f"--services={','.join(one.address for one in instances)}",
                f"--rate={rate}", f"--seconds={self.seconds}", "--bursts"]
        with Worker(argv, self.folder / "load.log") as load:
            def send() -> int:
                told = load.ask("rate", rate, self.seconds)
                if told["faults"] or told["committed"] != rate * self.seconds:
                    raise Problem(f"{told['committed']:.0f} of {rate * self.seconds} transfers were committed, with "
                                  f"{told['faults']:.0f} faults", "Stop other programs, or lower --transfers.")
                return rate * self.seconds

            load.reach("ready", SETTLE_SECONDS)
            yield send

    @contextlib.contextmanager
    def commands(self, instances: Sequence[Instance]) -> Iterator[Send]:
        def send(seconds: int = self.seconds) -> int:
            for one in instances:
                one.worker.begin("rate", max(self.rates["commands"] // len(instances), 1), seconds)
            results = [one.worker.result(seconds + ANSWER_SECONDS) for one in instances]
            if errors := sum(told["errors"] for told in results):
                raise Problem(f"{errors:.0f} commands failed", "Stop other programs, or lower --commands.")
            return int(sum(told["count"] for told in results))

        send(1)  # opens the connections
        yield send

    def stored_bytes(self, name: str, instances: Sequence[Instance]) -> list[int]:
        """Of each instance, the database and the broker."""
        journal = (self.folder / "kafka").rglob(f"{name}-*/*.log")
        return [*(one.stored_bytes() for one in instances),
                int(self.database.sql(f"SELECT pg_database_size('{name}')")),
                sum(file.stat().st_size for file in journal)]

    def measure(self, workload: str, shape: Shape, name: str) -> dict[str, Any]:
        """`name` is that of a new journal, database and folder."""
        (self.folder / name).mkdir()
        self.database.ensure_database(name)
        argv: list[object] = [self.build / "bench" / "cluster_instance"]
        load = self.commands
        if workload == "transfers":
            argv = [self.build / "examples" / "transfers" / "transfers", "--atomic_transfers",
                    f"--postgres_url={self.database.url(name)}"]
            load = self.transfers
        argv += shape.flags(name, self.brokers.bootstrap)
        with running(shape, argv, self.folder / name) as instances, load(instances) as send:
            database, broker = self.database.pid, self.brokers.brokers[1].pid
            assert database and broker
            pids = [*(one.worker.pid for one in instances), database, broker]
            await_rest(instances)
            bytes_before = self.stored_bytes(name, instances)
            time.sleep(2)  # pollers slow down after the warm-up
            rest = Reading.of(pids)
            time.sleep(self.seconds / 3)
            say(f"  sending {self.rates[workload]:,} per second for {self.seconds} s")
            start = Reading.of(pids)
            count = send()
            await_rest(instances)
            costs = costs_of(rest, start, Reading.of(pids), count)
            for cost, before, after in zip(costs, bytes_before, self.stored_bytes(name, instances), strict=True):
                cost["bytes"] = (after - before) / count
            if not is_settled(shape, instances):
                raise Problem("partitions moved during the measurement", f"Stop other programs, or lower --{workload}.")
        shutil.rmtree(self.folder / name)
        return {"workload": workload, "shape": shape.name, "rate": self.rates[workload], "count": count,
                "instances": costs[:-2], "database": costs[-2], "broker": costs[-1]}
