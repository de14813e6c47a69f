"""Measures how fast daybook-lake copies the Beneficiary service's log into a folder, and its memory and lag.

Each event registers a business with an address, an e-mail address and a bank account. The baseline is a bare Python
subscriber, which decodes the same events and discards them. Times include the start of each program.
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Any

from bench.harness import command_line, page
from bench.harness.services import metric
from bench.harness.worker import Worker
from stack import lake, python
from stack.base import RELEASE, ROOT, Problem, say, wait_until

BARE = "import daybook, sys\nfor page in daybook.follow(sys.argv[1], until_caught_up=True).pages(): pass"


def fill(service: lake.Beneficiary, load: Worker, events: int) -> int:
    count = 0
    while count < events:
        result = load.ask("create", 64, 2)
        if result["errors"]:
            raise Problem("The service refused requests:", service.last_words())
        count += int(result["count"])
        say(f"the log has {count:,} of {events:,} events")
    wait_until(lambda: not metric(int(service.admin.rpartition(":")[2]), "projection_lag_events"), 300)
    return count


def measure(name: str, argv: list[str]) -> dict[str, Any]:
    say(f"running the {name}")
    began = time.monotonic()
    with subprocess.Popen(argv) as child:
        try:
            _, status, usage = os.wait4(child.pid, 0)
        finally:
            child.kill()
    if status != 0:
        raise Problem(f"The {name} failed.", "Its message is above.")
    return {"name": name, "seconds": time.monotonic() - began, "cpu_s": usage.ru_utime + usage.ru_stime,
            "peak_mib": usage.ru_maxrss / 1024}


def measure_lag(writer: lake.Lake, load: Worker, table: pathlib.Path) -> dict[str, float]:
    """An event's lag runs from its recorded time until the log file of its commit is written."""
    say("measuring the lag under load")
    wait_until(lambda: writer.metric("lag_seconds") < 10, 60)
    rows = writer.metric("rows")
    [(version,)] = lake.connect(table).sql("SELECT max(lake_version) FROM events").fetchall()
    result = load.ask("create", 4, 10)
    if not wait_until(lambda: writer.metric("rows") >= rows + result["count"], 60):
        raise Problem("The lake did not catch up:", writer.last_words())
    committed = {int(file.stem): file.stat().st_mtime for file in table.glob("_delta_log/*.json")}
    events = lake.connect(table).sql(f"SELECT lake_version, epoch(recorded_time) FROM events "
                                     f"WHERE lake_version > {version}").fetchall()
    lags = [committed[commit] - recorded for commit, recorded in events]
    return {"per_second": result["per_second"], "p50_s": statistics.median(lags), "max_s": max(lags)}


def measure_sizes(service: lake.Beneficiary, table: pathlib.Path, created: int) -> dict[str, float]:
    import daybook  # needs the virtual environment

    [(rows, distinct)] = lake.connect(table).sql("SELECT count(*), count(DISTINCT id) FROM events").fetchall()
    if not rows == distinct >= created:
        raise Problem(f"The table has {rows:,} rows with {distinct:,} ids, but {created:,} events were created.")
    with daybook.follow(service.grpc) as subscription:
        pages = subscription.pages()
        next(pages)  # has the schemas
        sample = next(pages)
    return {"events": rows, "wire_bytes": sample.size_bytes / len(sample.events),
            "data_bytes": statistics.mean(event.data.ByteSize() for event in sample.events),
            "disk_bytes": sum(file.stat().st_size for file in table.rglob("*")) / rows}


def report(result: dict[str, Any]) -> None:
    events, lag = result["events"], result["lag"]
    head = ["program", "per second", "CPU us", "peak MiB"]
    rows = [[one["name"], *map(page.number, (events / one["seconds"], 1e6 * one["cpu_s"] / events, one["peak_mib"]))]
            for one in result["runs"]]
    notes = [f"Each of the {events:,} events has {result['data_bytes']:.0f} bytes of data, {result['wire_bytes']:.0f} "
             f"with its envelope, and takes {result['disk_bytes']:.0f} in the table.",
             "The lake's time includes compaction and vacuum.",
             f"With --every=1s and {lag['per_second']:,.0f} new events per second, the lag is {lag['p50_s']:.2f} s at "
             f"p50, and at most {lag['max_s']:.2f} s."]
    command_line.write(RELEASE, "bench-lake", result, page.text_table(head, rows, notes),
                       page.document("The data lake", result["machine"], "The service shares the cores.",
                                     [page.table(head, rows), page.items(notes)]))


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench lake", description=__doc__)
    parser.add_argument("--events", type=command_line.positive(int), default=1_000_000, help="default: a million")
    arguments = parser.parse_args()
    python.enter("lake", lake.REQUIREMENTS)
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-", dir=ROOT / "build")))
        service, table = lake.Beneficiary(folder / "service", lake.BENEFICIARY), folder / "table"
        stack.callback(service.remove)
        port = service.start().http.rpartition(":")[2]
        load = stack.enter_context(Worker([RELEASE / "bench/create_load", f"--port={port}"], folder / "load.log"))
        load.reach("ready", 60)
        created = fill(service, load, max(arguments.events, 10_000))
        flags = [f"--follow={service.grpc}", f"--table={table}"]
        runs = [measure("bare subscriber", [sys.executable, "-c", BARE, service.grpc]),
                measure("lake", [*lake.COMMAND, *flags, "--until_caught_up", "--retain=0s"])]
        sizes = measure_sizes(service, table, created)
        writer = lake.Lake(folder / "lake", *flags, "--every=1s")
        stack.callback(writer.remove)
        report({"machine": page.machine(), "runs": runs, "lag": measure_lag(writer.start(), load, table), **sizes})


if __name__ == "__main__":
    sys.exit(command_line.call(main))
