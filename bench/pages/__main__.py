"""Measures the server's CPU time for sorted, ranged and searched pages of 50, in a small list and in a large one."""

import argparse
import collections
import contextlib
import itertools
import pathlib
import shutil
import statistics
import sys
import tempfile

from bench.harness import command_line, page
from bench.harness.processor import Meter
from bench.pages.sides import FIRST_SURNAME, WORKS, CachingPostgres, Daybook, Table
from stack.base import RELEASE, Problem, say

SMALL = 10_000
WRITTEN = 100_000
PAGES = 700  # of one measurement; short ones let all sides share each change in the load of the machine
WARMING_ROUNDS = 3
CACHES_MIB = (64, 512)
Sides = dict[tuple[str, int], Daybook | Table]


def write_rows(folder: pathlib.Path, rows: int, *arguments: str) -> str:
    with contextlib.ExitStack() as stack:
        service = Daybook(stack, folder, rows, *arguments)
        service.fill()
        seconds = service.settle()
        service.stop()
        Daybook(stack, folder, rows, *arguments).settle()  # a start moves the write-ahead log into tables
    size = sum(file.stat().st_size for file in (folder / "read-models").glob("*.sst"))
    return f"{seconds / rows * 1e6:.0f} µs and {size / rows:.0f} bytes"


def describe_writes(scratch: pathlib.Path) -> str:
    indexed, plain = write_rows(scratch / "indexed", WRITTEN), write_rows(scratch / "plain", WRITTEN, "unindexed")
    with contextlib.ExitStack() as stack:
        seconds = Daybook(stack, scratch / "plain", WRITTEN).settle()
    return (f"Creating one of {WRITTEN:,} rows costs {indexed} with the indexes, and {plain} without. "
            f"Indexing them all at a start costs {seconds:.1f} s.")


def start_sides(stack: contextlib.ExitStack, scratch: pathlib.Path, large: int) -> Sides:
    server = CachingPostgres(scratch / "postgres")
    stack.callback(server.remove)
    server.start()
    sides: Sides = {}
    for rows in (SMALL, large):
        say(f"storing {rows:,} rows")
        say(f"each cost {write_rows(scratch / str(rows), rows)}")
        table = Table(server, rows)
        for mib in CACHES_MIB:
            folder = shutil.copytree(scratch / str(rows), scratch / f"{rows}-{mib}")
            service = Daybook(stack, folder, rows, f"--read_model_cache_mib={mib}")
            if any(service.ids(work, FIRST_SURNAME + 7) != table.ids(work, FIRST_SURNAME + 7) for work in WORKS):
                raise Problem("Daybook and PostgreSQL return different pages.")
            sides[f"Daybook, {mib} MiB", rows] = service
        sides["PostgreSQL, 512 MiB", rows] = table
    return sides


def measure(sides: Sides, rounds: int) -> dict[tuple[str, str, int], float]:
    """Returns the mean µs of a page. The sides alternate."""
    costs = collections.defaultdict(list)
    for number in range(WARMING_ROUNDS + rounds):
        say(f"round {number + 1} of {WARMING_ROUNDS + rounds}")
        for work, (name, rows) in itertools.product(WORKS, sorted(sides)):
            meter = Meter({sides[name, rows].pid})
            sides[name, rows].read(work, PAGES)
            costs[work.name, name, rows].append(meter.lap() / PAGES * 1e6)
    return {key: statistics.mean(values[WARMING_ROUNDS:]) for key, values in costs.items()}


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench pages", description=__doc__)
    parser.add_argument("--rows", type=int, default=1_000_000, help="of the large list; default: a million")
    parser.add_argument("--rounds", type=command_line.positive(int), default=14, help="default: 14")
    options = parser.parse_args()
    if not SMALL < options.rows <= 40_000_000:
        parser.error(f"--rows must be above {SMALL:,}, and at most 40 million")
    with contextlib.ExitStack() as stack:
        scratch = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-pages-", dir=RELEASE)))
        about = describe_writes(scratch)
        costs = measure(start_sides(stack, scratch, options.rows), options.rounds)
    head = ["page", "server and cache", f"µs at {SMALL:,} rows", f"µs at {options.rows:,}", "ratio"]
    lines = [[work, name, page.number(costs[work, name, SMALL]), page.number(cost),
              f"{cost / costs[work, name, SMALL]:.2f}"] for (work, name, rows), cost in costs.items() if rows != SMALL]
    result = {"writes": about, "cpu_us": [[*key, cost] for key, cost in costs.items()]}
    command_line.write(RELEASE, "bench-pages", result, page.text_table(head, lines, [about]),
                       page.document("Sorted and searched pages", page.machine(), about, [page.table(head, lines)]))


if __name__ == "__main__":
    sys.exit(command_line.call(main))
