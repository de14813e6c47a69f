"""The command line behind ./dev bench growth."""

import argparse
import pathlib
import sys
import tempfile

from bench.growth import cases, report
from bench.harness import command_line, page
from stack.base import RELEASE, ROOT

DESCRIPTION = """Stores up to 10 million events, up to a million aggregates, and events of 64 bytes to 64 KiB. For each
store, measures throughput, memory, disk usage, and the time to open it and respond to a command after kill -9. A run
takes at least ten minutes and up to 10 GB of disk. Keep the machine otherwise idle."""


def parser() -> argparse.ArgumentParser:
    made = argparse.ArgumentParser(prog="./dev bench growth", description=DESCRIPTION)
    made.add_argument("--quick", action="store_true", help="store at most a million events (about three minutes)")
    made.add_argument("--rounds", type=int, default=3, help="measurements per store, interleaved (default: 3)")
    made.add_argument("--seconds", type=float, default=2, help="seconds per measurement (default: 2)")
    made.add_argument("--only", action="append", choices=[axis.name for axis in cases.axes(quick=True)],
                      help="vary only this dimension and the number of events")
    made.add_argument("--build", type=pathlib.Path, default=RELEASE, help=argparse.SUPPRESS)
    return made


def run(given: argparse.Namespace) -> None:
    chosen = [axis for axis in cases.axes(given.quick) if not given.only or axis.name in ("events", *given.only)]
    (ROOT / "build").mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="bench-growth-", dir=ROOT / "build") as scratch:
        every = list(dict.fromkeys(case for axis in chosen for case in axis.cases))
        stores = cases.measure(every, given.build / "bench" / "command_side", pathlib.Path(scratch), given.rounds,
                               given.seconds)
    result = {"machine": page.machine(), "rounds": given.rounds, "seconds": given.seconds,
              **report.make(chosen, stores)}
    command_line.write(given.build, "bench-growth", result, report.text_of(result), report.page_of(result))


if __name__ == "__main__":
    arguments = parser().parse_args()
    sys.exit(command_line.call(lambda: run(arguments)))
