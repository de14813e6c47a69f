"""The profiles of transfers, the rates at which they are sent, and the measurement of each."""

import contextlib
import dataclasses
import math
import pathlib
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from bench.harness.processor import busy_seconds, cpu_seconds, thread_seconds
from bench.harness.services import Services
from bench.harness.worker import ANSWER_SECONDS, Worker
from stack import topics
from stack.base import ROOT, say
from stack.kafka_cluster import Cluster

STEPS = (1_000, 5_000)  # transfers a second
TRIALS = 3  # to find the highest rate
SLOW_MOST = 0.01  # the share that may take over a second
KEPT_UP_LEAST = 0.97  # of the rate
READY_SECONDS = 120
RELAY_SECONDS_MAX = 4.0  # it stores nothing, so a longer run costs the same
BROKER_WARM_UP_SECONDS = 40.0


@dataclasses.dataclass(frozen=True)
class Profile:
    name: str
    about: str
    load: tuple[str, ...]  # flags
    failures: tuple[str, ...] = ()  # more flags, but not for the relay, which refuses nothing


PROFILES = (
    Profile("A", "8 banks in random pairs, with each second's transfers sent in one burst", ("--bursts",)),
    Profile("B", "one bank pays 70% of the transfers, which are evenly spaced", ("--from_first=0.7",)),
    Profile("C", "like A, but 10% are refused, rejected or get no response", ("--bursts",), ("--unhappy=0.1",)),
)
MEASUREMENTS = len(STEPS) + TRIALS  # of one profile

Told = dict[str, Any]


@dataclasses.dataclass(frozen=True)
class Usage:
    """CPU seconds so far, and the time of the reading."""

    at: float
    service: float
    load: float
    broker: float
    machine: float
    threads: Mapping[str, float]  # of the service, by name

    def since(self, before: Usage, transfers: float) -> Told:
        """CPU time per transfer of the service, the load and the broker, and the cores that other programs used."""
        service, load, broker = self.service - before.service, self.load - before.load, self.broker - before.broker
        others = (self.machine - before.machine - service - load - broker) / (self.at - before.at)
        threads = {name: 1e6 * (used - before.threads.get(name, 0)) / max(transfers, 1)
                   for name, used in self.threads.items()}
        return {"cpu_us": 1e6 * service / max(transfers, 1), "load_cpu_us": 1e6 * load / max(transfers, 1),
                "broker_cpu_us": 1e6 * broker / max(transfers, 1), "others": max(others, 0), "threads_us": threads}


@dataclasses.dataclass(frozen=True)
class Trial:
    """A new service, and a load that is ready to begin."""

    services: Services
    load: Worker
    broker_pids: set[int]

    def usage(self) -> Usage:
        return Usage(time.monotonic(), cpu_seconds(self.services.pids), cpu_seconds({self.load.pid}),
                     cpu_seconds(self.broker_pids), busy_seconds(), thread_seconds(self.services.pids))

    def run(self, rate: int, seconds: float) -> Told:
        before = self.usage()
        self.load.begin("rate", rate, seconds)
        return self.finish(before, self.load.result(seconds + ANSWER_SECONDS))

    def finish(self, before: Usage, told: Told) -> Told:
        """Adds the CPU time to the load's result."""
        if not told["open"]:  # otherwise the service keeps retrying its calls, and the log keeps growing
            self.services.await_read_models()
        return {**told, **self.usage().since(before, told["committed"] + told["aborted"])}


@dataclasses.dataclass(frozen=True)
class Bench:
    """Starts a new service for each measurement, so that no earlier one slows it down."""

    build: pathlib.Path
    seconds: float
    load: tuple[str, ...] = ()  # flags for each run of the load generator
    settings: tuple[str, ...] = ()  # flags for the service
    kafka: bool = False  # the banks use topics instead of HTTP
    instances: int = 1
    brokers: Cluster | None = None  # for `kafka`, and for several instances

    @property
    def service(self) -> pathlib.Path:
        return self.build / "examples" / "transfers" / "transfers"

    @contextlib.contextmanager
    def trial(self, program: pathlib.Path, rate: int, flags: Sequence[str]) -> Iterator[Trial]:
        settings = self.settings
        if self.kafka:
            assert self.brokers
            topics.change(self.brokers.bootstrap, delete=["transfers.*"])  # a new log needs new topics
            settings += (f"--kafka_brokers={self.brokers.bootstrap}", "--consume_commands", "--publish_events")
            flags = (*flags, f"--brokers={self.brokers.bootstrap}")
        journal = self.brokers if self.instances > 1 else None
        broker_pids = {one.pid for one in self.brokers.brokers.values() if one.pid} if self.brokers else set()
        with (tempfile.TemporaryDirectory(prefix="bench-transfers-", dir=ROOT / "build") as folder,
              Services(program, pathlib.Path(folder), journal, self.instances, settings) as services):
            argv = [self.build / "bench" / "transfer_load", f"--services={','.join(services.addresses)}",
                    f"--rate={rate}", f"--seconds={self.seconds}", *self.load, *flags]
            with Worker(argv, services.scratch / "load.log") as load:
                load.reach("ready", READY_SECONDS)
                yield Trial(services, load, broker_pids)

    @contextlib.contextmanager
    def with_broker(self, warm_up_rate: int) -> Iterator[Bench]:
        """Yields this bench with one broker, whose code is compiled already."""
        with (tempfile.TemporaryDirectory(prefix="bench-transfers-kafka-", dir=ROOT / "build") as folder,
              contextlib.ExitStack() as stack):
            brokers = Cluster(folder, brokers=1, session_ms=30000, heap_mb=1024)
            stack.callback(brokers.end)
            say(f"starting a broker, and warming up its JIT compiler for {BROKER_WARM_UP_SECONDS:.0f} s")
            bench = dataclasses.replace(self, brokers=brokers.start())
            # Evenly spaced transfers make many small requests.
            dataclasses.replace(bench, seconds=BROKER_WARM_UP_SECONDS).run(PROFILES[1], warm_up_rate)
            yield bench

    def relay_us(self, profile: Profile, rate: int) -> float | None:
        """CPU time per transfer of the relay, under the same load. There is no relay for Kafka."""
        if self.kafka:
            return None
        bench = Bench(self.build, min(self.seconds, RELAY_SECONDS_MAX), self.load)
        with bench.trial(self.build / "bench" / "transfer_relay", rate, profile.load) as trial:
            return float(trial.run(rate, bench.seconds)["cpu_us"])

    def run(self, profile: Profile, rate: int) -> Told:
        with self.trial(self.service, rate, profile.load + profile.failures) as trial:
            return trial.run(rate, self.seconds)

    def measure(self, profile: Profile, rate: int) -> Told:
        """Runs the service, and then the relay."""
        told = self.run(profile, rate)
        relay_us = self.relay_us(profile, rate)
        name = profile.name if self.instances == 1 else f"{profile.name} on {self.instances} instances"
        say(f"{name}: {told['per_second']:,.0f} of {rate:,} per second, p99 {told['p99_us'] / 1000:,.0f} ms, "
            f"{told['cpu_us']:,.0f} us of CPU time per transfer")
        return {"profile": profile.name, "instances": self.instances, "rate": rate, **told, "relay_us": relay_us}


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
