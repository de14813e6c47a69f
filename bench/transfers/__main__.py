"""The command line behind ./dev bench transfers."""

from __future__ import annotations

import argparse
import contextlib
import functools
import pathlib
import sys
import tempfile

from bench.harness import command_line, page
from bench.transfers import report, steps
from stack.base import ROOT, say
from stack.kafka_cluster import Cluster

DESCRIPTION = """Sends transfers over HTTP to the `transfers` example, whose participants respond immediately.
Runs at 1,000 and 5,000 per second, and searches for the highest sustained rate. Reports commit
latency and the service's CPU time. Keep the machine otherwise idle."""

OVERHEAD_SECONDS = 3.5  # of a measurement: to start the service, and to wait for the last transfers
SHORTEST_SECONDS = 2.0
ROW_SECONDS = 10.0  # of the row on several instances
SEVERAL_RATE = 100  # transfers a second on several instances, which share the processors with a broker here


def parser() -> argparse.ArgumentParser:
    made = argparse.ArgumentParser(prog="./dev bench transfers", description=DESCRIPTION,
                                   formatter_class=argparse.RawDescriptionHelpFormatter,
                                   epilog="\n".join(f"profile {one.name}: {one.about}" for one in steps.PROFILES))
    made.add_argument("--minutes", type=float, default=1, help="approximate total duration (default: 1)")
    made.add_argument("--only", choices=[profile.name for profile in steps.PROFILES], help="run only this profile")
    made.add_argument("--instances", type=int, default=1,
                      help=f"also measure profile A on this many instances with Kafka, at {SEVERAL_RATE} per second")
    made.add_argument("--build", type=pathlib.Path, default=ROOT / "build" / "release", help=argparse.SUPPRESS)
    return made


def on_several(build: pathlib.Path, instances: int, seconds: float) -> steps.Told:
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-transfers-kafka-", dir=ROOT / "build"))
        brokers = Cluster(folder, brokers=1, session_ms=30000, heap_mb=1024)
        stack.callback(brokers.end)
        say(f"starting a broker and {instances} instances")
        brokers.start()
        return steps.Bench(build, seconds, instances, brokers).measure(steps.PROFILES[0], SEVERAL_RATE)


def run(given: argparse.Namespace) -> None:
    chosen = [profile for profile in steps.PROFILES if given.only in (None, profile.name)]
    each = 60 * given.minutes / (len(chosen) * steps.MEASUREMENTS) - OVERHEAD_SECONDS
    bench = steps.Bench(given.build, max(each, SHORTEST_SECONDS))
    say(f"up to {len(chosen) * steps.MEASUREMENTS} measurements of {bench.seconds:.0f} s")
    rows = [told for profile in chosen for told in steps.steps_of(functools.partial(bench.measure, profile))]
    if given.instances > 1:
        rows.append(on_several(given.build, given.instances, max(bench.seconds, ROW_SECONDS)))
    result = {"machine": page.machine(), "seconds": bench.seconds, **report.make(rows)}
    command_line.write(given.build, "bench-transfers", result, report.text_of(result), report.page_of(result))


if __name__ == "__main__":
    arguments = parser().parse_args()
    sys.exit(command_line.call(lambda: run(arguments)))
