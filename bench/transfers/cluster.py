"""A rising load on several instances with one partition each, next to one instance under the same load."""

import dataclasses
from collections.abc import Callable

from bench.transfers.steps import PROFILES, Bench, Told, passes

FIRST_RATE = 250  # transfers a second
RATE_MOST = 16_000
SHORTEST_SECONDS = 10.0  # of a measurement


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
    with dataclasses.replace(alone, instances=instances).with_broker(FIRST_RATE) as several:
        def at(rate: int) -> Told:
            return {**several.measure(profile, rate), "alone_us": alone.run(profile, rate)["cpu_us"]}

        return [at(only_rate)] if only_rate else rise(at)
