"""The figures of Daybook and its peers as a table, and as a page with bars."""

import statistics
import textwrap
from collections.abc import Mapping, Sequence
from typing import Any

from bench.harness.page import as_time, bars, bars_file, document, figure, items, number, table
from bench.peers.sides import DAYBOOK, Side, title

Rounds = Mapping[tuple[str, str, int], Sequence[Mapping[str, float]]]  # (side, work, in flight): what each round told

# (peer, work, in flight, times): Daybook's commands are at least so many times as fast.
TARGETS = (("tephra", "append", 256, 1.0), ("tephra", "command", 256, 6.0))
CHART_IN_FLIGHT = 256


def row_of(side: Side, work: str, in_flight: int, rounds: Rounds) -> dict[str, Any]:
    told = rounds[side.name, work, in_flight]
    rates = [one["per_second"] for one in told]
    # Round by round, because the disk is faster in one minute than in another.
    daybook = rounds[DAYBOOK.name, "command", in_flight]
    ratios = [ours["per_second"] / rate for ours, rate in zip(daybook, rates, strict=True)]
    return {"side": side.name, "work": work, "in_flight": in_flight, "label": title(side, work),
            "per_second": statistics.median(rates), "per_second_min": min(rates), "per_second_max": max(rates),
            "p50_us": statistics.median(one["p50_us"] for one in told),
            "p99_us": statistics.median(one["p99_us"] for one in told),
            "times": statistics.median(ratios), "times_min": min(ratios), "times_max": max(ratios)}


def make(sides: Sequence[Side], in_flight: Sequence[int], rounds: Rounds) -> dict[str, Any]:
    """The rows, by the number in flight, and the targets."""
    rows = [row_of(side, work, many, rounds) for many in in_flight for side in sides for work in side.works]
    found = {(row["side"], row["work"], row["in_flight"]): row for row in rows}
    targets = [{"label": found[of]["label"], "in_flight": of[2], "times": found[of]["times"], "at_least": least,
                "met": found[of]["times"] >= least} for *key, least in TARGETS if (of := tuple(key)) in found]
    return {"rows": rows, "targets": targets}


def times_of(row: Mapping[str, Any]) -> str:
    if row["side"] == DAYBOOK.name:
        return ""
    return f"{number(row['times'])} ({number(row['times_min'])}-{number(row['times_max'])})"


def cells_of(row: Mapping[str, Any]) -> list[str]:
    spread = f"{number(row['per_second'])} ({number(row['per_second_min'])}-{number(row['per_second_max'])})"
    return [row["label"], spread, times_of(row), as_time(row["p50_us"]), as_time(row["p99_us"])]


HEAD = ("", "events per second", "Daybook's speedup", "p50", "p99")


def durable_of(side: Mapping[str, Any]) -> str:
    syncs = side["syncs"]
    seen = "not checked without strace" if syncs is None else f"{syncs:.1f} fsyncs per event, with one in flight"
    return f"{side['durable']} ({seen})"


def warm_up_of(side: Mapping[str, Any]) -> str:
    warmed = side["warm_up"]
    end = "until its rate was steady" if warmed["is_steady"] else "but was NOT STEADY, so its figures may be too low"
    return f"{side['label']} warmed up for {warmed['seconds']:.0f} s, {end}."


def differences_of(side: Mapping[str, Any]) -> str:
    runs_on = f" ({', '.join(side['runs_on'])})" if side.get("runs_on") else ""
    return f"{side['label']}{runs_on}: {side['differs']}"


def notes_of(result: Mapping[str, Any]) -> dict[str, list[str]]:
    """The lists below the figures, by heading."""
    sides = result["sides"]
    notes = {
        "What differs": [differences_of(side) for side in sides if side.get("differs")],
        "Durable before the response": [f"{side['label']}: {durable_of(side)}" for side in sides],
        "Skipped": [f"{name}: {why}" for name, why in result["skipped"].items()],
        "Checks": [*(warm_up_of(side) for side in sides if side.get("warm_up")),
                   *(f"{side['label']} stores {side['events']:,} events, as many as it acknowledged."
                     for side in sides if side.get("events")),
                   *(target_of(target) for target in result["targets"])]}
    return {heading: lines for heading, lines in notes.items() if lines}


def target_of(target: Mapping[str, Any]) -> str:
    return (f"{'met' if target['met'] else 'MISSED'}: {number(target['times'])} times as fast as {target['label']}, "
            f"{target['in_flight']} in flight; at least {target['at_least']:g}")


def text_of(result: Mapping[str, Any]) -> str:
    lines = []
    for many in result["in_flight"]:
        lines += ["", f"{many:,} in flight"]
        for cells in (HEAD, *(cells_of(row) for row in result["rows"] if row["in_flight"] == many)):
            lines.append(f"  {cells[0]:40}{cells[1]:>28}{cells[2]:>26}{cells[3]:>10}{cells[4]:>10}")
    for heading, notes in notes_of(result).items():
        lines += ["", heading]
        lines += [textwrap.fill(note, 116, initial_indent="  ", subsequent_indent="    ", break_long_words=False,
                                break_on_hyphens=False) for note in notes]
    return "\n".join(lines)


def page_of(result: Mapping[str, Any]) -> str:
    about = ("Each side appends 230-byte events to 10,000 streams with an expected version. Each is measured "
             f"{result['rounds']} times for {result['seconds']:g} s, interleaved with the others. Callers and stores "
             "share the cores. Bars show the median on a logarithmic scale; thin lines show the range.")
    parts = []
    for many in result["in_flight"]:
        rows = [row for row in result["rows"] if row["in_flight"] == many]
        parts += [f"<h2>{many:,} in flight</h2>",
                  figure("Events per second (higher is better)",
                         bars(rows, "per_second", "per_second_min", "per_second_max", number)),
                  table(HEAD, [cells_of(row) for row in rows])]
    for heading, notes in notes_of(result).items():
        parts += [f"<h2>{heading}</h2>", items(notes)]
    return document("Daybook and its peers", result["machine"], about, parts)


def chart_of(result: Mapping[str, Any]) -> str:
    """The chart that opens docs/performance.md."""
    rows = sorted((row for row in result["rows"] if row["in_flight"] == CHART_IN_FLIGHT),
                  key=lambda row: -row["per_second"])
    machine = result["machine"]
    notes = [f"Logarithmic scale. Bars show the median of {result['rounds']} interleaved rounds of "
             f"{result['seconds']:g} s, and lines show the range. {machine['cpu']}, {machine['cores']} cores.",
             "A store has no commands: its client either knows the stream's version (append only), or reads the "
             "stream first (load, decide, append)."]
    return bars_file(f"Fsynced events per second, with {CHART_IN_FLIGHT} in flight (higher is better)", notes,
                     bars(rows, "per_second", "per_second_min", "per_second_max", number))
