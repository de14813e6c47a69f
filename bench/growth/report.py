"""The figures of event stores of different sizes as a table, and as a page with plots."""

import statistics
from collections.abc import Mapping, Sequence
from typing import Any

from bench.growth.cases import IN_FLIGHT, Axis, Case, Store
from bench.harness.page import document, figure, items, number, plot, table

RATE_LEAST = 0.95  # with the most events, beside the fewest
ANSWER_MS_MOST = 200  # from the start of a process to its first answer, with the most events
DISK_MOST = 1.2  # bytes on disk for a byte of events


def spread(name: str, values: Sequence[float]) -> dict[str, float]:
    return {name: statistics.median(values), f"{name}_min": min(values), f"{name}_max": max(values)}


def row_of(store: Store) -> dict[str, Any]:
    case = store.case
    return {"events": case.events, "aggregates": case.aggregates, "event_bytes": case.event_bytes,
            **spread("per_second", [told["per_second"] for told in store.told]),
            **spread("open_ms", [told["open_ms"] for told in store.opened]),
            **spread("answer_ms", [told["answer_ms"] for told in store.opened]),
            "memory_bytes": store.memory_bytes, "disk_ratio": store.disk_ratio}


def target(what: str, value: float, limit: float, at_least: bool) -> dict[str, Any]:
    met = value >= limit if at_least else value <= limit
    return {"what": what, "value": value, "limit": limit, "at_least": at_least, "met": met}


def make(axes: Sequence[Axis], stores: Mapping[Case, Store]) -> dict[str, Any]:
    fewest, most = (stores[axes[0].cases[at]] for at in (0, -1))
    # Round by round, because the disk is faster in one minute than in another.
    ratios = [big["per_second"] / small["per_second"] for big, small in zip(most.told, fewest.told, strict=True)]
    row = row_of(most)
    count = f"{most.case.events:,} events"
    return {
        "axes": [{"name": axis.name, "title": axis.title, "rows": [row_of(stores[case]) for case in axis.cases]}
                 for axis in axes],
        "targets": [target(f"times the throughput with {count} as with {fewest.case.events:,}",
                           statistics.median(ratios), RATE_LEAST, at_least=True),
                    target(f"ms to the first response after a kill, with {count}", row["answer_ms"],
                           ANSWER_MS_MOST, at_least=False),
                    target(f"bytes on disk per event byte, with {count}", row["disk_ratio"], DISK_MOST,
                           at_least=False)]}


HEAD = ("events", "aggregates", "bytes per event", "commands per second", "open after a kill", "first response",
        "memory", "disk")


def cells_of(row: Mapping[str, Any]) -> list[str]:
    rate = f"{number(row['per_second'])} ({number(row['per_second_min'])}-{number(row['per_second_max'])})"
    return [f"{row['events']:,}", f"{row['aggregates']:,}", f"{row['event_bytes']:,}", rate,
            milliseconds(row["open_ms"]), milliseconds(row["answer_ms"]), megabytes(row["memory_bytes"]),
            f"{row['disk_ratio']:.2f}"]


def milliseconds(value: float) -> str:
    return f"{value:,.0f} ms"


def megabytes(value: float) -> str:
    return f"{value / 1e6:,.0f} MB"


def target_of(one: Mapping[str, Any]) -> str:
    return (f"{'met' if one['met'] else 'MISSED'}: {number(one['value'])} {one['what']}; "
            f"{'at least' if one['at_least'] else 'at most'} {one['limit']:g}")


def text_of(result: Mapping[str, Any]) -> str:
    lines = ["".join(f"{cell:>{width}}" for cell, width in zip(HEAD, WIDTHS, strict=True))]
    for axis in result["axes"]:
        lines.append("")
        for row in axis["rows"]:
            lines.append("".join(f"{cell:>{width}}" for cell, width in zip(cells_of(row), WIDTHS, strict=True)))
    return "\n".join([*lines, "", *(target_of(one) for one in result["targets"])])


WIDTHS = (12, 12, 19, 28, 19, 16, 12, 7)
PLOTS = (("per_second", "Commands per second", number),
         ("answer_ms", "Time from restart to the first response, after a kill", milliseconds),
         ("memory_bytes", "Memory after the commands", megabytes),
         ("disk_ratio", "Bytes on disk per event byte", lambda value: f"{value:.2f}"))


def page_of(result: Mapping[str, Any]) -> str:
    about = (f"{IN_FLIGHT} commands are in flight. Each store is measured {result['rounds']} times for "
             f"{result['seconds']:g} s, interleaved with the others. Points show the median; thin lines show the "
             "range. Horizontal axes are logarithmic.")
    parts = []
    for axis in result["axes"]:
        parts += [f"<h2>{axis['title']}</h2>", table(HEAD, [cells_of(row) for row in axis["rows"]])]
        for name, caption, show in PLOTS:
            rows = [{f"{name}_min": row[name], f"{name}_max": row[name], **row} for row in axis["rows"]]
            parts.append(figure(caption, plot(rows, axis["name"], name, f"{name}_min", f"{name}_max",
                                              lambda count: f"{count:,}", show)))
    parts += ["<h2>Checks</h2>", items([target_of(one) for one in result["targets"]])]
    return document("Daybook performance by store size", result["machine"], about, parts)
