"""The figures of creates as a table, and as a page."""

import statistics
from collections.abc import Mapping
from typing import Any

from bench.harness.page import as_time, document, items, number, table, text_table, verdict

WITH, WITHOUT = "with read models", "without read models"
TIMES_MOST = 2  # CPU time per create, relative to the service without read models

HEAD = ("", "stored", "creates/s", "p50", "p99", "CPU us", "CPU us, range")


def rows_of(result: Mapping[str, Any]) -> list[list[str]]:
    rows = []
    for name, rounds in result["rounds"].items():
        median = {key: statistics.median(told[key] for told in rounds) for key in rounds[0]}
        cpu_us = [told["cpu_us"] for told in rounds]
        rows.append([name, f"{rounds[0]['stored'] - rounds[0]['count']:,.0f} - {rounds[-1]['stored']:,.0f}",
                     number(median["per_second"]), as_time(median["p50_us"]), as_time(median["p99_us"]),
                     number(median["cpu_us"]), f"{number(min(cpu_us))} - {number(max(cpu_us))}"])
    return rows


def notes_of(result: Mapping[str, Any]) -> list[str]:
    rounds = result["rounds"]
    ratios = [ours["cpu_us"] / bare["cpu_us"] for ours, bare in zip(rounds[WITH], rounds[WITHOUT], strict=True)]
    times = statistics.median(ratios)
    return ["CPU us is the service's CPU time per create, until its read models have caught up. The service without "
            "read models has three empty ones, which follow the log but store no rows.",
            verdict(times <= TIMES_MOST, f"a create takes {times:.2f} times the CPU time that it takes without read "
                                         f"models, {min(ratios):.2f} to {max(ratios):.2f} by round "
                                         f"(at most {TIMES_MOST})")]


def text_of(result: Mapping[str, Any]) -> str:
    return text_table(HEAD, rows_of(result), notes_of(result))


def page_of(result: Mapping[str, Any]) -> str:
    about = (f"Medians of {len(result['rounds'][WITH])} rounds of {result['seconds']:g} s, with "
             f"{result['in_flight']} requests in flight.")
    return document("Beneficiary creates", result["machine"], about,
                    [table(HEAD, rows_of(result)), items(notes_of(result))])
