"""The command line behind ./dev bench counts."""

import argparse
import json
import pathlib
import shutil
import sys
import tempfile

from bench.counts import callgrind, native, report
from bench.counts.service import WORKLOADS, Service
from bench.harness import command_line
from stack.base import RELEASE, Problem, say

DESCRIPTION = """Counts what one unit of work costs a service.

Instructions and allocations come from callgrind. It overstates projections, which batch by the clock, so their
instructions are listed separately, as "in models". System calls, stored bytes and CPU time come from native runs.
Compare CPU times only within one run.

workloads:
""" + "\n".join(f"  {name:10}{kind.__doc__}" for name, kind in WORKLOADS.items())


def workload(text: str) -> str:
    if text.partition(" ")[0] not in WORKLOADS:
        raise argparse.ArgumentTypeError(f"{text!r} is not one of {', '.join(WORKLOADS)}")
    return text


def parser() -> argparse.ArgumentParser:
    made = argparse.ArgumentParser(prog="./dev bench counts", description=DESCRIPTION,
                                   formatter_class=argparse.RawDescriptionHelpFormatter)
    made.add_argument("works", nargs="*", type=workload, default=list(WORKLOADS), metavar="WORKLOAD",
                      help="may have flags for its service, as in 'transfer --partitions=4' (default: all)")
    made.add_argument("--steps", type=command_line.positive(int), default=8,
                      help="steps under callgrind, each with 64 commands or transfers; a native round has four times "
                           "as many (default: 8)")
    made.add_argument("--rounds", type=command_line.positive(int), default=5, help="native rounds (default: 5)")
    made.add_argument("--only", choices=("callgrind", "native"), help="skip the other kind of run")
    made.add_argument("--keep", type=pathlib.Path, metavar="FOLDER",
                      help="keep each thread's profile there, for callgrind_annotate or KCachegrind")
    made.add_argument("--build", type=pathlib.Path, default=RELEASE, help=argparse.SUPPRESS)
    return made


def run(given: argparse.Namespace) -> None:
    if given.only != "native" and not shutil.which("valgrind"):
        raise Problem("valgrind is not installed.", "Install it, or add --only native.")
    if given.keep:
        given.keep.mkdir(parents=True, exist_ok=True)
    table: dict[str, report.Figures] = {work: {} for work in given.works}
    with tempfile.TemporaryDirectory(prefix="bench-counts-", dir=given.build) as folder:
        def service_of(work: str) -> Service:
            return Service(work, given.build, pathlib.Path(tempfile.mkdtemp(dir=folder)))

        if given.only != "native":
            for work, figures in table.items():
                if WORKLOADS[work.split()[0]].is_timed:
                    continue
                say(f"{work}: counting under callgrind")
                figures.update(callgrind.count(service_of(work), given.steps, given.keep))
        if given.only != "callgrind":
            say("measuring at full speed")
            for work, figures in native.measure(list(map(service_of, table)), 4 * given.steps, given.rounds).items():
                table[work].update(figures)
    print(report.text_of(table))
    (given.build / "bench-counts.json").write_text(json.dumps(table, indent=1) + "\n", "utf-8")


if __name__ == "__main__":
    arguments = parser().parse_args()
    sys.exit(command_line.call(lambda: run(arguments)))
