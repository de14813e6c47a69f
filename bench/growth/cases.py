"""Event stores of different sizes: filled, measured in turn, killed and opened again."""

import dataclasses
import pathlib
import shutil
import time

from bench.harness.worker import Worker
from stack.base import say, wait_until
from stack.process import memory_bytes

IN_FLIGHT = 256
FILL_SECONDS = 900
OPEN_SECONDS = 60
KILLED_AFTER_SECONDS = 0.5  # of commands
SETTLED_SECONDS = 1  # without a new or deleted file, compactions have ended
SMALL = 100_000  # events: such a store is created again for each round, or it would not stay small


@dataclasses.dataclass(frozen=True)
class Case:
    events: int
    aggregates: int = 10_000
    event_bytes: int = 200

    @property
    def name(self) -> str:
        return f"{self.events}-{self.aggregates}-{self.event_bytes}"


@dataclasses.dataclass
class Axis:
    """Cases that differ in one thing."""

    name: str  # of the field
    title: str
    cases: list[Case]


def axes(quick: bool) -> list[Axis]:
    most, many = (1_000_000, 300_000) if quick else (10_000_000, 1_000_000)
    stored = [10_000, 1_000_000] if quick else [10_000, 1_000_000, most]
    return [
        Axis("events", "Events stored", [Case(count) for count in stored]),
        Axis("aggregates", "Aggregates", [Case(many, count) for count in (10_000, 100_000, many)]),
        # Fewer of the large ones, so that the states of all aggregates fit into the cache.
        Axis("event_bytes", "Bytes per event",
             [Case(many, 1_000, 64), Case(many // 4, 1_000, 1024), Case(many // 20, 1_000, 8192),
              Case(many // 100, 1_000, 65536)]),
    ]


class Store:
    """One case, with its directory and the process that works on it."""

    def __init__(self, case: Case, program: pathlib.Path, scratch: pathlib.Path) -> None:
        self.case, self.program, self.scratch = case, program, scratch
        self.directory = scratch / case.name
        self.told: list[dict[str, float]] = []
        self.opened: list[dict[str, float]] = []
        self.memory_bytes = 0
        self.disk_ratio = 0.0
        self.worker = self.start(case.events)

    def start(self, events: int) -> Worker:
        argv = [self.program, f"--directory={self.directory}", f"--aggregates={self.case.aggregates}",
                f"--event_bytes={self.case.event_bytes}", f"--events={events}"]
        return Worker(argv, self.scratch / f"{self.case.name}.log")

    def fill(self) -> None:
        self.worker.reach("ready", FILL_SECONDS)

    def measure(self, seconds: float) -> None:
        if self.told and self.case.events <= SMALL:
            self.worker.kill()
            shutil.rmtree(self.directory)
            self.worker = self.start(self.case.events)
            self.fill()
        self.told.append(self.worker.ask("command", IN_FLIGHT, seconds))

    def kill_and_open(self, times: int) -> None:
        """Kills it among commands. How long a new process takes to open the store, and to answer a command."""
        self.memory_bytes = memory_bytes(self.worker.pid, "RssAnon")
        for _ in range(times):
            self.worker.begin("command", IN_FLIGHT, 10 * KILLED_AFTER_SECONDS)
            time.sleep(KILLED_AFTER_SECONDS)
            self.worker.kill()
            self.worker = self.start(0)
            self.opened.append({"open_ms": 1e3 * self.worker.reach("open", OPEN_SECONDS),
                                "answer_ms": 1e3 * self.worker.reach("answered", OPEN_SECONDS)})
            self.worker.reach("ready", OPEN_SECONDS)

    def weigh(self) -> None:
        """Bytes on disk for each byte of the events and their envelopes, once the compactions have ended."""
        last = self.worker.ask("command", 1, 0)
        files = self.tables()

        def settled() -> bool:
            nonlocal files
            time.sleep(SETTLED_SECONDS)
            before, files = files, self.tables()
            return files == before

        wait_until(settled, OPEN_SECONDS, 0)
        self.disk_ratio = sum(files.values()) / (last["events"] * last["event_bytes"])
        self.worker.kill()

    def tables(self) -> dict[str, int]:
        return {file.name: file.stat().st_size for file in self.directory.glob("*.sst")}


def measure(cases: list[Case], program: pathlib.Path, scratch: pathlib.Path, rounds: int,
            seconds: float) -> dict[Case, Store]:
    stores: dict[Case, Store] = {}
    try:
        for case in cases:
            say(f"storing {case.events:,} events of {case.event_bytes:,} bytes in {case.aggregates:,} aggregates")
            stores[case] = Store(case, program, scratch)
            stores[case].fill()
        for number in range(rounds):
            for case in cases if number % 2 == 0 else reversed(cases):
                stores[case].measure(seconds)
            say(f"round {number + 1} of {rounds} is done")
        for store in stores.values():
            store.kill_and_open(rounds)
            store.weigh()
            shutil.rmtree(store.directory)
    finally:
        for store in stores.values():
            store.worker.kill()
    return stores
