"""Extrapolates the cost of transfers on six instances to higher rates.

The CPU time of one of n instances is modelled as `repeated + divided / n`. Every instance repeats the work of the
accounts' read model. The rest is assumed to cost the same per transfer at any rate, and with any number of instances.
"""

import math
from collections.abc import Mapping
from typing import Any

RATES = (5_000, 50_000)
CORES = 16  # of an instance
UTILISATION = 0.6
BROKER_REPLICAS = 3
ACCOUNTS_THREAD = "p:positions.v2"

Row = Mapping[str, Any]


def total(row: Row, key: str) -> float:
    return float(sum(one[key] for one in row["instances"]))


def thread_total(row: Row, name: str) -> float:
    return float(sum(one["threads_us"].get(name, 0) for one in row["instances"]))


def column(rate: int, repeated_us: float, divided_us: float, six: Row) -> dict[str, str]:
    def cores(us: float) -> float:
        return us * rate / 1e6 / UTILISATION

    def per_day(size: float) -> str:
        return f"{size * rate * 86_400 / 1e12:.1f}"

    spare = CORES - cores(repeated_us)
    instances = max(math.ceil(cores(divided_us) / spare) + 1, 3) if spare > 0 else None
    return {f"instances of {CORES} cores, with one spare": str(instances or "needs more cores"),
            "partitions": str(2 * instances) if instances else "-",
            "cores that the instances share": f"{cores(divided_us):.0f}",
            "further cores on every instance": f"{cores(repeated_us):.1f}",
            "PostgreSQL cores": f"{cores(six['database']['cpu_us']):.0f}",
            "Kafka cores, with three replicas": f"{cores(BROKER_REPLICAS * six['broker']['cpu_us']):.0f}",
            "TB per day, all instances": per_day(total(six, "bytes")),
            "TB per day, PostgreSQL": per_day(six["database"]["bytes"]),
            "TB per day, Kafka": per_day(BROKER_REPLICAS * six["broker"]["bytes"])}


def estimate(six: Row) -> tuple[list[str], list[list[str]], list[str]]:
    """The table's head, rows and notes."""
    repeated_us = max(thread_total(six, ACCOUNTS_THREAD) / 6, 1)
    divided_us = max(total(six, "cpu_us") - 6 * repeated_us, 0)
    columns = [column(rate, repeated_us, divided_us, six) for rate in RATES]
    decider_us = max(thread_total(six, "decider"), 1)
    return (["transfers per second", *(f"{rate:,}" for rate in RATES)],
            [[name, *(one[name] for one in columns)] for name in columns[0]],
            [f"An estimate from {six['rate']:,} transfers per second, for cores that are {UTILISATION:.0%} busy. One "
             f"of n instances needs {repeated_us:.0f} + {divided_us:.0f} / n us per transfer.",
             f"One thread decides a partition. All decisions of a transfer take {decider_us:.0f} us, so each partition "
             f"can take at least {round(1e6 / decider_us, -2):,.0f} transfers per second. An account has a share in "
             "every partition, so a hot one is no bottleneck while it is well below its cap.",
             f"Every instance applies all bookings to /accounts, one batch at a time. At {repeated_us:.0f} us per "
             f"transfer, that fills a core at {round(1e6 / repeated_us, -3):,.0f} per second."])
