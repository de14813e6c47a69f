"""The figures of two clusters as a table, and as a page with bars."""

import statistics
from collections.abc import Mapping, Sequence
from typing import Any

from bench.harness.page import as_time, bars, document, figure, items, number, table

Rounds = Mapping[str, Mapping[str, Sequence[float]]]  # {side: {measure: what each round told}}

# Measure: its title, how a figure is shown, and Daybook's target. Times are in microseconds.
MEASURES: dict[str, tuple[str, Any, float | None]] = {
    "p50_us": ("p50 at {rate:,} commands per second", as_time, 3_000),
    "p99_us": ("p99 at {rate:,} commands per second", as_time, 25_000),
    "per_second": ("commands per second at full load", number, None),
    "failover_us": ("failover: longest wait after kill -9 of a leader", as_time, 1_000_000),
    "restart_us": ("first responses after kill -9, with {keys:,} keys", as_time, 2_000_000),
}


def make(labels: Mapping[str, str], rounds: Rounds, rate: int, keys: int) -> dict[str, Any]:
    """labels: {side: its name for people}."""
    measures = []
    for name, (title, _, target) in MEASURES.items():
        rows: list[dict[str, Any]] = [
            {"side": side, "label": label, "value": statistics.median(rounds[side][name]),
             "low": min(rounds[side][name]), "high": max(rounds[side][name])} for side, label in labels.items()]
        is_met = target is None or all(row["value"] <= target for row in rows if row["side"] == "daybook")
        measures.append({"name": name, "title": title.format(rate=rate, keys=keys), "rows": rows, "target": target,
                         "met": is_met})
    return {"rate": rate, "keys": keys, "measures": measures}


def cells_of(measure: Mapping[str, Any]) -> list[str]:
    show, target = MEASURES[measure["name"]][1], measure["target"]
    cells = [measure["title"]]
    for row in measure["rows"]:
        spread = f" ({show(row['low'])} - {show(row['high'])})" if row["low"] < row["high"] else ""
        cells.append(f"{show(row['value'])}{spread}")
    return [*cells, "" if target is None else f"{show(target)}{'' if measure['met'] else ', MISSED'}"]


def head_of(result: Mapping[str, Any]) -> list[str]:
    return ["", *(row["label"] for row in result["measures"][0]["rows"]), "Daybook's threshold"]


def text_of(result: Mapping[str, Any]) -> str:
    lines = [head_of(result), *(cells_of(measure) for measure in result["measures"])]
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    aligned = ([cell.rjust(width) for cell, width in zip(cells, widths, strict=True)] for cells in lines)
    return "\n".join("  ".join([cells[0].ljust(widths[0]), *others[1:]])
                     for cells, others in zip(lines, aligned, strict=True))


def page_of(result: Mapping[str, Any]) -> str:
    about = (f"Brokers: {result['brokers']}. Each side runs two instances, and the sides run one after the other. The "
             f"session timeout is {result['session_ms']} ms. Bars show the median on a logarithmic scale; thin lines "
             "show the range.")
    parts = [table(head_of(result), [cells_of(measure) for measure in result["measures"]])]
    for measure in result["measures"]:
        show = MEASURES[measure["name"]][1]
        parts.append(figure(measure["title"], bars(measure["rows"], "value", "low", "high", show)))
    parts += ["<h2>Kafka Streams</h2>", items([
        "It runs with exactly_once_v2 and one standby replica. Other settings are defaults, so it commits every "
        "100 ms.",
        "Commands and responses go through topics, because it has no other interface."])]
    return document("Daybook cluster compared with Kafka Streams", result["machine"], about, parts)
