"""The figures of transfers as a table, and as a page with plots."""

from collections.abc import Mapping, Sequence
from typing import Any

from bench.harness.page import as_time, document, figure, items, number, plot, table, text_table, verdict
from bench.transfers.steps import PROFILES, SLOW_MOST, passes

GATE_RATE = 1_000
CLUSTER_TIMES_MOST = 4  # CPU time per transfer, relative to one instance

HEAD = ("", "sent/s", "committed/s", "p50", "p95", "p99", "over 1 s", "payer p99",
        "CPU us", "relay us", "x relay", "load us", "other cores")
KAFKA_HEAD = (*HEAD[:7], "CPU us", "broker us", "load us", "other cores")
OTHERS_MOST = 0.2  # cores that other programs may use meanwhile
CPU_NOTE = ("CPU us is the service's CPU time per transfer, and load us is that of the banks. The relay makes the same "
            "four HTTP exchanges and parses the same JSON, but stores nothing.")
KAFKA_NOTE = ("CPU us is the service's CPU time per transfer, broker us is that of the broker, and load us is that of "
              "the banks. Latency runs from a transfer's scheduled send time until its payer reads the commit from "
              "the topic.")


def make(rows: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
    """rows: what each measurement told."""
    marked = [{**row, "passed": passes(dict(row))} for row in rows]
    alone = [row for row in marked if row["instances"] == 1]
    highest = {profile.name: max((row["rate"] for row in alone if row["profile"] == profile.name and row["passed"]),
                                 default=None) for profile in PROFILES}
    at_gate = [row for row in alone if row["rate"] == GATE_RATE]
    return {"rows": marked, "highest": highest, "met": bool(at_gate) and all(row["passed"] for row in at_gate)}


def name_of(row: Mapping[str, Any]) -> str:
    return row["profile"] if row["instances"] == 1 else f"{row['profile']}, {row['instances']} inst."


def cells_of(row: Mapping[str, Any], kafka: bool) -> list[str]:
    service = f"{row['cpu_us']:,.0f}"
    costs = [service, f"{row['broker_cpu_us']:,.0f}"] if kafka else [
        as_time(row["told_p99_us"]), service, f"{row['relay_us']:,.0f}", f"{row['cpu_us'] / row['relay_us']:.2f}"]
    return [name_of(row), f"{row['rate']:,}", number(row["per_second"]), as_time(row["p50_us"]), as_time(row["p95_us"]),
            as_time(row["p99_us"]), f"{100 * row['slow']:.1f} %", *costs, f"{row['load_cpu_us']:,.0f}",
            f"{row['others']:.1f}"]


def table_of(result: Mapping[str, Any]) -> tuple[Sequence[str], list[list[str]]]:
    kafka = bool(result.get("kafka"))
    return KAFKA_HEAD if kafka else HEAD, [cells_of(row, kafka) for row in result["rows"]]


def cluster_notes(result: Mapping[str, Any]) -> list[str]:
    rows = [row for row in result["rows"] if row["instances"] > 1]
    if not rows:
        return []
    instances = rows[0]["instances"]
    highest = max((row["rate"] for row in rows if row["passed"]), default=0)
    times = {row["rate"]: row["cpu_us"] / row["alone_us"] for row in rows}
    judged = min(times, key=lambda rate: abs(rate - GATE_RATE))
    listed = ", ".join(f"{ratio:.2f} at {rate:,}" for rate, ratio in times.items())
    return [f"CPU time per transfer of all {instances} instances, without the broker, relative to one instance at the "
            f"same rate: {listed} per second.",
            verdict(highest >= GATE_RATE, f"{instances} instances sustained " + (
                f"{highest:,} per second" if highest else "no rate") + f" (at least {GATE_RATE:,})"),
            verdict(times[judged] <= CLUSTER_TIMES_MOST,
                    f"at {judged:,} per second, they took {times[judged]:.2f} times the CPU time of one instance "
                    f"(at most {CLUSTER_TIMES_MOST})")]


def notes_of(result: Mapping[str, Any]) -> list[str]:
    notes = [f"{profile.name}: {profile.about}. " + (
        f"The highest sustained rate was {highest:,} per second." if (highest := result["highest"][profile.name])
        else "No rate was sustained.") for profile in PROFILES if profile.name in used(result)]
    if max(row["others"] for row in result["rows"]) > OTHERS_MOST:
        notes.append("Other programs used the CPU during the run, so only the CPU times are comparable.")
    if any(row["rate"] == GATE_RATE and row["instances"] == 1 for row in result["rows"]):
        notes.append(verdict(result["met"], f"at {GATE_RATE:,} per second, at most {100 * SLOW_MOST:g} % of the "
                                            "transfers take over 1 s"))
    return [KAFKA_NOTE if result.get("kafka") else CPU_NOTE, *notes, *cluster_notes(result)]


def used(result: Mapping[str, Any]) -> set[str]:
    return {row["profile"] for row in result["rows"]}


def text_of(result: Mapping[str, Any]) -> str:
    return text_table(*table_of(result), notes_of(result))


def page_of(result: Mapping[str, Any]) -> str:
    about = (f"Each measurement lasts {result['seconds']:.0f} s and starts a new service. The payee responds "
             "immediately.")
    if not result.get("kafka"):
        about += (" Latency runs from a transfer's scheduled send time until it is stored as committed, and payer p99 "
                  "until the payer is called.")
    parts = [table(*table_of(result)), items(notes_of(result))]
    for profile in PROFILES:
        rows = [row for row in result["rows"] if row["profile"] == profile.name and row["instances"] == 1]
        if not rows:
            continue
        parts += [f"<h2>Profile {profile.name}</h2>",
                  figure("p95 latency by transfers sent per second; thin lines span p50 to p99",
                         plot(rows, "rate", "p95_us", "p50_us", "p99_us", lambda rate: f"{rate:,}", as_time)),
                  figure("Commits per second by transfers sent per second",
                         plot(rows, "rate", "per_second", "per_second", "per_second", lambda rate: f"{rate:,}",
                              number))]
    return document("Money transfers", result["machine"], about, parts)
