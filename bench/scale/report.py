"""The tables of ./dev bench scale."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from bench.harness import page
from bench.scale import sizing
from bench.scale.sizing import Row

THREADS_SHOWN = 16
# The cost, the shape, the shape that it is compared with, and the limit of their ratio.
TARGETS = (("bytes", "3", "full", 0.75), ("bytes", "6", "full", 0.4), ("cpu_us", "6", "3", 0.75),
           ("cpu_us", "6", "1", 0.6))
ABOUT = "Costs are per transfer or command. CPU times are in microseconds, and exclude what a process uses when idle."

Table = tuple[list[str], list[list[str]], list[str]]  # head, rows and notes


def highest(row: Row, key: str) -> float:
    return float(max(one[key] for one in row["instances"]))


def verdicts(shapes: Mapping[str, Row]) -> Iterator[str]:
    for key, shape, baseline, limit in TARGETS:
        if shape in shapes and baseline in shapes:
            ratio = highest(shapes[shape], key) / max(highest(shapes[baseline], key), 1)
            what = "bytes of the fullest" if key == "bytes" else "CPU time of the busiest"
            yield page.verdict(ratio <= limit, f"{what} instance, shape {shape} against {baseline}: {ratio:.2f} "
                                               f"(at most {limit})")


def costs(shapes: Mapping[str, Row]) -> Table:
    def cells(row: Row) -> list[str]:
        values = [highest(row, "cpu_us"), sizing.total(row, "cpu_us"), highest(row, "bytes"),
                  *(row[server][key] for server in ("database", "broker") for key in ("cpu_us", "bytes"))]
        idle = [highest(row, "idle_cores"), sizing.total(row, "idle_cores")]
        return [row["shape"], *(f"{value:,.0f}" for value in values), *(f"{cores:.3f}" for cores in idle)]

    return (["shape", "busiest CPU", "all CPU", "fullest bytes", "database CPU", "bytes", "broker CPU", "bytes",
             "idle cores, most", "all"], [cells(row) for row in shapes.values()], list(verdicts(shapes)))


def threads(shapes: Mapping[str, Row]) -> Table:
    busiest = [max(row["instances"], key=lambda one: one["cpu_us"])["threads_us"] for row in shapes.values()]
    names = sorted({name for one in busiest for name in one}, key=lambda name: -sum(t.get(name, 0) for t in busiest))
    return (["thread", *shapes],
            [[name, *(f"{one.get(name, 0):.1f}" for one in busiest)] for name in names[:THREADS_SHOWN]], [])


def tables(rows: Sequence[Row]) -> Iterator[tuple[str, Table]]:
    for workload in dict.fromkeys(row["workload"] for row in rows):
        shapes = {row["shape"]: row for row in rows if row["workload"] == workload}
        yield f"Cost of {workload}", costs(shapes)
        yield f"CPU time of {workload} on the busiest instance, by thread and shape", threads(shapes)
        if workload == "transfers" and "6" in shapes:
            yield "Sizing", sizing.estimate(shapes["6"])


def text_of(result: Mapping[str, Any]) -> str:
    return "\n\n".join([ABOUT, *(f"{title}\n{page.text_table(*table)}" for title, table in tables(result["rows"]))])


def page_of(result: Mapping[str, Any]) -> str:
    parts = [f"<h2>{title}</h2>{page.table(head, rows)}{page.items(notes)}"
             for title, (head, rows, notes) in tables(result["rows"])]
    return page.document("Scaling out", result["machine"], ABOUT, parts)
