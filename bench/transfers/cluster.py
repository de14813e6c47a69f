"""A rising load on several instances with one partition each, next to one instance under the same load."""

from __future__ import annotations

import contextlib
import dataclasses
import tempfile
from collections.abc import Callable

from bench.transfers.steps import PROFILES, Bench, Told, passes
from stack.base import ROOT, say
from stack.kafka_cluster import Cluster

FIRST_RATE = 250  # transfers a second
RATE_MOST = 16_000
SHORTEST_SECONDS = 10.0  # of a measurement
WARM_UP_SECONDS = 40.0


def rise(measure: Callable[[int], Told]) -> list[Told]:
    """Doubles the rate until it is not sustained."""
    rows = [measure(FIRST_RATE)]
    while passes(rows[-1]) and rows[-1]["rate"] < RATE_MOST:
        rows.append(measure(2 * rows[-1]["rate"]))
    return rows


def measure(bench: Bench, instances: int, only_rate: int | None) -> list[Told]:
    """Profile A at each rate. `alone_us` is the CPU time per transfer of one instance without Kafka."""
    alone = dataclasses.replace(bench, seconds=max(bench.seconds, SHORTEST_SECONDS))
    profile = PROFILES[0]
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-transfers-kafka-", dir=ROOT / "build"))
        brokers = Cluster(folder, brokers=1, session_ms=30000, heap_mb=1024)
        stack.callback(brokers.end)
        say(f"starting a broker for {instances} instances")
        brokers.start()
        several = dataclasses.replace(alone, instances=instances, brokers=brokers)
        say(f"warming up the broker's JIT compiler for {WARM_UP_SECONDS:.0f} s")
        dataclasses.replace(several, seconds=WARM_UP_SECONDS).run(PROFILES[1], FIRST_RATE)  # many small commits

        def at(rate: int) -> Told:
            return {**several.measure(profile, rate), "alone_us": alone.run(profile, rate)["cpu_us"]}

        return [at(only_rate)] if only_rate else rise(at)
