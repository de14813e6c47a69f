"""The profiles of transfers, the rates at which they are sent, and the measurement of each."""

from __future__ import annotations

import dataclasses
import math
import pathlib
import tempfile
import time
from collections.abc import Callable, Mapping
from typing import Any

from bench.harness.processor import busy_seconds, cpu_seconds
from bench.harness.worker import Worker
from bench.transfers.services import Services
from stack.base import ROOT, say
from stack.kafka_cluster import Cluster

STEPS = (1_000, 5_000)  # transfers a second
TRIALS = 3  # to find the highest rate
SLOW_MOST = 0.01  # the share that may take over a second
KEPT_UP_LEAST = 0.97  # of the rate
READY_SECONDS = 120


@dataclasses.dataclass(frozen=True)
class Profile:
    name: str
    about: str
    load: tuple[str, ...]  # flags


PROFILES = (
    Profile("A", "8 banks in random pairs, with each second's transfers sent in one burst", ("--bursts",)),
    Profile("B", "one bank pays 70% of the transfers, which are evenly spaced", ("--from_first=0.7",)),
    Profile("C", "like A, but 10% are refused, rejected or get no response", ("--bursts", "--unhappy=0.1")),
)
MEASUREMENTS = len(STEPS) + TRIALS  # of one profile

Told = dict[str, Any]


@dataclasses.dataclass
class Bench:
    """Starts a new service for each measurement, so that no earlier one slows it down."""

    build: pathlib.Path
    seconds: float
    instances: int = 1
    brokers: Cluster | None = None

    def measure(self, profile: Profile, rate: int) -> Told:
        with tempfile.TemporaryDirectory(prefix="bench-transfers-", dir=ROOT / "build") as folder:
            scratch = pathlib.Path(folder)
            service = self.build / "examples" / "transfers" / "transfers"
            with Services(service, scratch, self.brokers, self.instances) as services:
                told = self.load(profile, rate, services, scratch)
        say(f"{profile.name}: {told['per_second']:,.0f} of {rate:,} per second, p99 {told['p99_us'] / 1000:,.0f} ms")
        return told

    def load(self, profile: Profile, rate: int, services: Services, scratch: pathlib.Path) -> Told:
        argv = [self.build / "bench" / "transfer_load", f"--services={','.join(services.addresses)}", f"--rate={rate}",
                f"--seconds={self.seconds}", *profile.load]
        with Worker(argv, scratch / "load.log") as load:
            load.reach("ready", READY_SECONDS)
            began, busy = time.monotonic(), busy_seconds()
            before, load_before = cpu_seconds(services.pids), cpu_seconds({load.pid})
            told: Told = load.ask("rate", rate, self.seconds)
            used, load_used = cpu_seconds(services.pids) - before, cpu_seconds({load.pid}) - load_before
            others = (busy_seconds() - busy - used - load_used) / (time.monotonic() - began)
            ended = max(told["committed"] + told["aborted"], 1)
            return {"profile": profile.name, "instances": self.instances, "rate": rate, **told,
                    "cores": 1000 * used / ended, "load_cores": 1000 * load_used / ended, "others": max(others, 0)}


def passes(told: Told) -> bool:
    """Whether the service kept up, and nearly all transfers took less than a second."""
    return told["per_second"] >= KEPT_UP_LEAST * told["rate"] * expected(told) and told["slow"] <= SLOW_MOST


def expected(told: Told) -> float:
    """The share of the transfers that were to be committed."""
    return 1 - told["aborted"] / max(told["committed"] + told["aborted"] + told["open"], 1)


def next_rate(tried: Mapping[int, Told]) -> int:
    """Between the highest rate that passed and the lowest one above it that did not."""
    passed = max((rate for rate, told in tried.items() if passes(told)), default=0)
    failed = min((rate for rate in tried if rate > passed), default=0)
    if not failed:
        return 2 * passed
    middle = math.sqrt(passed * failed) if passed else failed / 2
    return max(10, int(round(middle, 2 - len(str(int(middle))))))  # two digits


def steps_of(measure: Callable[[int], Told]) -> list[Told]:
    """The fixed rates, and those that were tried to find the highest one."""
    tried = {rate: measure(rate) for rate in STEPS}
    for _ in range(TRIALS):
        rate = next_rate(tried)
        if rate in tried:
            break
        tried[rate] = measure(rate)
    return [tried[rate] for rate in sorted(tried)]
