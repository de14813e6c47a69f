"""Transfers without HTTP (engine_main.cc), in alternating rounds with commands on cached aggregates."""

import pathlib
import statistics
import tempfile
from collections.abc import Mapping
from typing import Any

from bench.harness.page import as_time, document, items, number, table, text_table, verdict
from bench.harness.processor import Meter
from bench.harness.worker import Worker
from bench.transfers.steps import READY_SECONDS, Told
from stack.base import ROOT, say

MINUTES = 0.4
ROUNDS = 3
TRANSFERS_IN_FLIGHT = 512
WARM_UP_IN_FLIGHT = 8
WARM_UP_SECONDS = 0.3
COMMANDS_IN_FLIGHT = 256  # as in the `commands` scenario of ./dev bench
COMMANDS_MOST = 12  # the CPU time of a transfer, in hot commands
SYNCS_MOST = 2.2  # of a lone transfer

HEAD = ("", "in flight", "per second", "p50", "CPU us", "CPU us, range", "syncs", "events")
WORKS = (("hot", "hot command", COMMANDS_IN_FLIGHT), ("loaded", "transfer", TRANSFERS_IN_FLIGHT),
         ("lone", "lone transfer", 1))


class Metered:
    """A program whose results include its CPU time per piece of work."""

    def __init__(self, worker: Worker, work: str) -> None:
        worker.reach("ready", READY_SECONDS)
        self.worker, self.work, self.meter = worker, work, Meter({worker.pid})

    def ask(self, in_flight: int, seconds: float) -> Told:
        told = self.worker.ask(self.work, in_flight, seconds)
        return {**told, "cpu_us": 1e6 * self.meter.lap() / told["count"]}


def measure(build: pathlib.Path, minutes: float, flags: tuple[str, ...], warm_ups: int) -> dict[str, Any]:
    seconds = 60 * minutes / (ROUNDS * len(WORKS))
    rounds: dict[str, list[Told]] = {name: [] for name, _, _ in WORKS}
    with tempfile.TemporaryDirectory(prefix="bench-transfers-", dir=ROOT / "build") as folder:
        scratch = pathlib.Path(folder)

        def start(program: str, name: str, *more: str) -> Worker:
            return Worker([build / "bench" / program, f"--directory={scratch / name}", *more], scratch / f"{name}.log")

        with start("command_side", "hot") as hot, start("transfer_engine", "transfers", *flags) as engine:
            commands, transfers = Metered(hot, "command"), Metered(engine, "transfer")
            for _ in range(warm_ups):
                transfers.ask(WARM_UP_IN_FLIGHT, WARM_UP_SECONDS)
            # The lone transfers come first, so that no compaction after the full load is charged to them.
            rounds["lone"] = [transfers.ask(1, seconds) for _ in range(ROUNDS)]
            for done in range(ROUNDS):
                rounds["hot"].append(commands.ask(COMMANDS_IN_FLIGHT, seconds))
                rounds["loaded"].append(transfers.ask(TRANSFERS_IN_FLIGHT, seconds))
                say(f"round {done + 1} of {ROUNDS}: {rounds['loaded'][-1]['cpu_us']:,.0f} us per transfer, "
                    f"{rounds['hot'][-1]['cpu_us']:.1f} us per hot command")
    return {"seconds": seconds, "rounds": rounds}


def each(rounds: list[Told], name: str) -> float:
    """A count per transfer, over all rounds."""
    return float(sum(told[name] for told in rounds) / sum(told["count"] for told in rounds))


def rows_of(result: Mapping[str, Any]) -> list[list[str]]:
    rows = []
    for name, label, in_flight in WORKS:
        rounds = result["rounds"][name]
        cpu_us = [told["cpu_us"] for told in rounds]
        counts = ["", ""] if name == "hot" else [f"{each(rounds, 'syncs'):.2f}", f"{each(rounds, 'events'):.1f}"]
        rows.append([label, str(in_flight), number(statistics.median(told["per_second"] for told in rounds)),
                     as_time(statistics.median(told["p50_us"] for told in rounds)), number(statistics.median(cpu_us)),
                     f"{number(min(cpu_us))} - {number(max(cpu_us))}", *counts])
    return rows


def notes_of(result: Mapping[str, Any]) -> list[str]:
    rounds = result["rounds"]
    ratios = [ours["cpu_us"] / hot["cpu_us"] for ours, hot in zip(rounds["loaded"], rounds["hot"], strict=True)]
    times, syncs = statistics.median(ratios), each(rounds["lone"], "syncs")
    return [
        "CPU time is that of the whole process, until the read models have caught up. A hot command adds one event to "
        "one of 10,000 cached aggregates. Each lone transfer is sent when the payer of the previous one is called.",
        verdict(times <= COMMANDS_MOST, f"a transfer takes the CPU time of {times:.1f} hot commands, {min(ratios):.1f} "
                                        f"to {max(ratios):.1f} by round (at most {COMMANDS_MOST})"),
        verdict(syncs <= SYNCS_MOST, f"a lone transfer takes {syncs:.2f} syncs of the log (at most {SYNCS_MOST})"),
    ]


def text_of(result: Mapping[str, Any]) -> str:
    return text_table(HEAD, rows_of(result), notes_of(result))


def page_of(result: Mapping[str, Any]) -> str:
    about = f"Medians of {ROUNDS} rounds of {result['seconds']:.1f} s."
    return document("Money transfers without HTTP", result["machine"], about,
                    [table(HEAD, rows_of(result)), items(notes_of(result))])
