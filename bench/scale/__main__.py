"""Sends the same load to 1, 3 and 6 instances, and reports what each one stores and computes.
The workloads are atomic transfers over HTTP with the ledger in PostgreSQL, and commands to independent
aggregates. The database and the broker are reported separately. Ends with a sizing estimate.
Takes about nine minutes. Keep the machine otherwise idle."""

import argparse
import contextlib
import dataclasses
import pathlib
import sys

from bench.harness import command_line, page
from bench.harness.command_line import positive
from bench.scale import report
from bench.scale.measure import WORKLOADS, Bench
from bench.scale.shapes import SHAPES
from stack.base import RELEASE, Problem, say, scratch_folder
from stack.kafka_cluster import Cluster
from stack.postgres import Postgres, why_missing

SECONDS, QUICK_SECONDS, WARM_UP_SECONDS = 24, 6, 45


def parser() -> argparse.ArgumentParser:
    made = argparse.ArgumentParser(prog="./dev bench scale", description=__doc__,
                                   formatter_class=argparse.RawDescriptionHelpFormatter,
                                   epilog="\n".join(f"shape {one.name}: {one.about}" for one in SHAPES))
    made.add_argument("--quick", action="store_true", help="measure briefly, and do not warm up the broker")
    made.add_argument("--shape", nargs="+", choices=[one.name for one in SHAPES], help="run only these shapes")
    made.add_argument("--only", choices=WORKLOADS, help="run only this workload")
    made.add_argument("--seconds", type=positive(int),
                      help=f"of each measurement (default: {SECONDS}, or {QUICK_SECONDS} with --quick)")
    made.add_argument("--transfers", type=positive(int), default=350, metavar="RATE",
                      help="per second (default: %(default)s)")
    made.add_argument("--commands", type=positive(int), default=3000, metavar="RATE",
                      help="per second (default: %(default)s)")
    made.add_argument("--build", type=pathlib.Path, default=RELEASE, help=argparse.SUPPRESS)
    return made


def run(given: argparse.Namespace) -> None:
    if missing := why_missing():
        raise Problem(missing)
    runs = [(workload, shape) for workload in WORKLOADS for shape in SHAPES
            if given.only in (None, workload) and (not given.shape or shape.name in given.shape)]
    rows = []
    with scratch_folder("bench-scale-") as folder, contextlib.ExitStack() as stack:
        say("starting PostgreSQL and a broker")
        database = Postgres(folder / "postgres")
        stack.callback(database.remove)
        brokers = Cluster(folder / "kafka", brokers=1, session_ms=30000, heap_mb=1024)
        stack.callback(brokers.end)
        bench = Bench(given.build, folder, brokers.start(), database.start(),
                      {workload: getattr(given, workload) for workload in WORKLOADS},
                      given.seconds or (QUICK_SECONDS if given.quick else SECONDS))
        if not given.quick and any(shape.instances > 1 for _, shape in runs):
            say("warming up the broker's JIT compiler")
            dataclasses.replace(bench, seconds=WARM_UP_SECONDS).measure("commands", SHAPES[1], "warmup")
        for number, (workload, shape) in enumerate(runs, 1):
            say(f"{number} of {len(runs)}: {workload} on {shape.about}")
            rows.append(bench.measure(workload, shape, f"run{number}"))
            say(f"  at most {report.highest(rows[-1], 'cpu_us'):,.0f} us and "
                f"{report.highest(rows[-1], 'bytes'):,.0f} bytes each on one instance")
    result = {"machine": page.machine(), "seconds": bench.seconds, "rows": rows}
    command_line.write(given.build, "bench-scale", result, report.text_of(result), report.page_of(result))


if __name__ == "__main__":
    arguments = parser().parse_args()
    sys.exit(command_line.call(lambda: run(arguments)))
