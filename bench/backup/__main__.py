"""The command line behind ./dev bench backup."""

import argparse
import pathlib
import sys
import tempfile
from typing import Any

from bench.backup import runs
from bench.harness import command_line, page
from stack.base import RELEASE

DESCRIPTION = """Sends the same commands to two services, one of which has a continuous backup, and samples their memory
and the backup's lag. The follower uses rclone's encryption and SeaweedFS on this machine, so it needs micromamba. The
benchmark then restores these commands, and ten times as many. Keep the machine otherwise idle."""
LAG_SECONDS_MAX = 10
RESTORE_RATIO_MAX = 15
MIB = 1 << 20


def parser() -> argparse.ArgumentParser:
    made = argparse.ArgumentParser(prog="./dev bench backup", description=DESCRIPTION)
    made.add_argument("--rate", type=command_line.positive(int), default=1000,
                      help="commands per second (default: 1000)")
    made.add_argument("--seconds", type=command_line.positive(int), default=120, help="at that rate (default: 120)")
    made.add_argument("--build", type=pathlib.Path, default=RELEASE, help=argparse.SUPPRESS)
    return made


def report(result: dict[str, Any]) -> tuple[list[str], list[list[str]], list[str]]:
    head = ["until second", "maximum lag, s", "service, MiB", "without backup, MiB", "follower, MiB"]
    rows = [[f"{part['second']:.0f}", f"{part['lag_seconds']:.1f}",
             *(f"{part[name] / MIB:.0f}" for name in ("service", "baseline", "follower"))] for part in result["parts"]]
    lag = max(part["lag_seconds"] for part in result["parts"])
    small, large = result["restores"]
    ratio = large["cpu_seconds"] / small["cpu_seconds"]
    cpu = result["cpu_us"]
    notes = [f"{result['per_second']:,.0f} commands per second. CPU time per command: {cpu['service']:.0f} us, "
             f"{cpu['baseline']:.0f} us without backup, and {cpu['follower']:.0f} us in the follower and rclone",
             *(f"restoring {one['events']:,} events took {one['cpu_seconds']:.1f} s of CPU time"
               for one in (small, large)),
             page.verdict(lag < LAG_SECONDS_MAX, f"a lag under {LAG_SECONDS_MAX} s ({lag:.1f} s)"),
             page.verdict(ratio <= RESTORE_RATIO_MAX,
                          f"ten times the data restores in at most {RESTORE_RATIO_MAX} times the time ({ratio:.1f})")]
    return head, rows, notes


def run(given: argparse.Namespace) -> None:
    with tempfile.TemporaryDirectory(prefix="bench-backup-", dir=given.build) as scratch:
        result = {"machine": page.machine(),
                  **runs.measure(given.build, pathlib.Path(scratch), given.rate, given.seconds)}
    head, rows, notes = report(result)
    document = page.document("Continuous backup", result["machine"], "", [page.table(head, rows), page.items(notes)])
    command_line.write(given.build, "bench-backup", result, page.text_table(head, rows, notes), document)


if __name__ == "__main__":
    arguments = parser().parse_args()
    sys.exit(command_line.call(lambda: run(arguments)))
