"""One rate for many minutes: whether the service keeps up, slows down, calls both banks and conserves money."""

import dataclasses
import json
import statistics
from collections.abc import Mapping
from typing import Any

from bench.harness.page import as_time, document, items, number, table, text_table, verdict
from bench.harness.worker import ANSWER_SECONDS
from bench.transfers.report import CPU_NOTE, KAFKA_NOTE
from bench.transfers.steps import KEPT_UP_LEAST, SLOW_MOST, Bench, Profile, Told, Trial, expected
from stack import web
from stack.base import Problem, say

MINUTES = 10
RATE = 5_000
SLOWDOWN_MOST = 1.2  # CPU time per transfer in the last interval, relative to the first
SHORT_INTERVALS = 4  # of a run that is too short for two whole minutes

HEAD = ("until", "ended/s", "open", "over 1 s", "CPU us", "broker us", "load us", "other cores")


def measure(bench: Bench, profile: Profile, rate: int) -> dict[str, Any]:
    minutes = bench.seconds / 60
    interval = 60 if minutes >= 2 else max(round(60 * minutes / SHORT_INTERVALS), 1)
    bench = dataclasses.replace(bench, seconds=interval * max(round(60 * minutes / interval), 2))
    say(f"profile {profile.name} at {rate:,} per second for {bench.seconds:.0f} s"
        + ("" if bench.kafka else ", with the relay before and after"))
    relay_before = bench.relay_us(profile, rate)
    load = (*profile.load, *profile.failures, f"--progress_seconds={interval}")
    with bench.trial(bench.service, rate, load) as trial:
        intervals, whole = follow(trial, rate, bench.seconds, interval)
        positions = positions_of(trial.services.addresses[0])
        if whole["faults"]:
            say(f"the banks reported:\n{trial.load.log.read_text('utf-8', 'replace').strip()}")
    return {"profile": profile.name, "rate": rate, "seconds": bench.seconds, "intervals": intervals, "whole": whole,
            "positions": positions, "relay_us": [relay_before, bench.relay_us(profile, rate)]}


def follow(trial: Trial, rate: int, seconds: float, interval: int) -> tuple[list[Told], Told]:
    """Runs the load. Returns the figures of each interval, and those of the whole run."""
    intervals: list[Told] = []
    start = before = trial.usage()
    ended_before = 0.0
    trial.load.begin("rate", rate, seconds)
    while "at_second" in (told := trial.load.result(interval + ANSWER_SECONDS)):
        now, ended = trial.usage(), told["sent"] - told["open"]
        row = {**told, "per_second": (ended - ended_before) / interval, **now.since(before, ended - ended_before)}
        say(", ".join(f"{name} {cell}" for name, cell in cells_of(row).items()
                      if trial.broker_pids or name != "broker us"))
        intervals.append(row)
        before, ended_before = now, ended
    return intervals, trial.finish(start, told)


def positions_of(address: str) -> dict[str, int]:
    """What each account owes, in ten-thousandths."""
    answer = web.ask(f"http://{address}/accounts")
    if answer.status != 200:
        raise Problem(f"the service did not list its accounts: {answer}")
    return {row["id"]: int(row["position"]) for row in json.loads(answer.body)["items"]}


def cells_of(row: Mapping[str, Any]) -> dict[str, str]:
    """By column."""
    minutes, seconds = divmod(int(row["at_second"]), 60)
    return {"until": f"{minutes}:{seconds:02}", "ended/s": number(row["per_second"]), "open": f"{row['open']:,.0f}",
            "over 1 s": f"{100 * row['told_slow']:.2f} %", "CPU us": f"{row['cpu_us']:,.0f}",
            "broker us": f"{row['broker_cpu_us']:,.0f}", "load us": f"{row['load_cpu_us']:,.0f}",
            "other cores": f"{row['others']:.1f}"}


def table_of(result: Mapping[str, Any]) -> tuple[list[str], list[list[str]]]:
    head = [name for name in HEAD if result.get("kafka") or name != "broker us"]
    return head, [[cells_of(row)[name] for name in head] for row in result["intervals"]]


def slowdown_note(result: Mapping[str, Any]) -> str:
    intervals = result["intervals"]
    if not intervals or intervals[-1]["at_second"] < result["seconds"]:
        return verdict(False, "the load stopped early, because the service fell too far behind")
    times = intervals[-1]["cpu_us"] / intervals[0]["cpu_us"]
    return verdict(times <= SLOWDOWN_MOST, f"a transfer in the last interval took {times:.2f} times the CPU time of "
                                           f"one in the first (at most {SLOWDOWN_MOST})")


def cost_notes(result: Mapping[str, Any]) -> list[str]:
    whole = result["whole"]
    latency = f"Commit latency was {as_time(whole['p50_us'])} at p50 and {as_time(whole['p99_us'])} at p99."
    if result.get("kafka"):
        service, broker, banks = whole["cpu_us"], whole["broker_cpu_us"], whole["load_cpu_us"]
        return [KAFKA_NOTE,
                f"Over the whole run, a transfer took {service:,.0f} us of CPU time in the service, {broker:,.0f} in "
                f"the broker and {banks:,.0f} in the banks. At {result['rate']:,} per second, that is "
                f"{(service + broker + banks) * result['rate'] / 1e6:.2f} cores. {latency}"]
    before, after = result["relay_us"]
    return [CPU_NOTE,
            f"Over the whole run, a transfer took {whole['cpu_us']:,.0f} us of CPU time, which is "
            f"{whole['cpu_us'] / statistics.mean(result['relay_us']):.2f} times the relay ({before:,.0f} us before the "
            f"run, {after:,.0f} us after). {latency}"]


def notes_of(result: Mapping[str, Any]) -> list[str]:
    whole, positions = result["whole"], result["positions"]
    slow = max(whole["slow"], whole["told_slow"])
    is_conserved = sum(positions.values()) == 0 and positions == {
        account: owed for account, owed in whole.items() if account.endswith(".USD")}
    return [
        *cost_notes(result),
        verdict(whole["per_second"] >= KEPT_UP_LEAST * result["rate"] * expected(whole),
                f"{whole['per_second']:,.0f} of {result['rate']:,} transfers per second were committed"),
        verdict(slow <= SLOW_MOST, f"{100 * slow:.2f} % took over 1 s until they were committed and the payer was "
                                   f"notified (at most {100 * SLOW_MOST:g} %)"),
        slowdown_note(result),
        verdict(whole["called_back"] == whole["committed"] and not whole["open"] and not whole["faults"],
                f"both banks were notified of {whole['called_back']:,.0f} of {whole['committed']:,.0f} committed "
                f"transfers, with {whole['open']:,.0f} left open and {whole['faults']:.0f} wrong responses"),
        "not checked: whether money is conserved, because open transfers still hold reservations" if whole["open"] else
        verdict(is_conserved, "money is conserved: the positions sum to zero, and each equals its bank's own total"),
    ]


def thread_table(intervals: list[Told]) -> tuple[list[str], list[list[str]]]:
    """The head and rows of a table of each thread's CPU time per transfer, without idle threads."""
    names = {name for row in intervals for name, used in row["threads_us"].items() if used >= 1}
    series = {name: [row["threads_us"].get(name, 0) for row in intervals] for name in names}
    busiest = sorted(names, key=lambda name: -sum(series[name]))
    return (["thread, CPU us", *(cells_of(row)["until"] for row in intervals)],
            [[name, *(f"{used:,.0f}" for used in series[name])] for name in busiest])


def text_of(result: Mapping[str, Any]) -> str:
    return "\n".join([text_table(*thread_table(result["intervals"]), []),
                      text_table(*table_of(result), notes_of(result))])


def page_of(result: Mapping[str, Any]) -> str:
    about = f"Profile {result['profile']} at {result['rate']:,} transfers per second for {result['seconds']:,.0f} s."
    parts = [table(*table_of(result)), items(notes_of(result)),
             table(*thread_table(result["intervals"]))]
    return document("Money transfers: long run", result["machine"], about, parts)
