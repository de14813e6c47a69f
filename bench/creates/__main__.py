"""The command line behind ./dev bench creates."""

import argparse
import contextlib
import pathlib
import sys
import tempfile
from typing import Any

from bench.creates import report
from bench.harness import command_line, page
from bench.harness.command_line import positive
from bench.harness.processor import Meter
from bench.harness.services import Services
from bench.harness.worker import Worker
from stack.base import RELEASE, ROOT, Problem, say

DESCRIPTION = """Creates beneficiaries over REST, each with a random UUID as its idempotency key, an address and a bank
account, for 10,000 clients. Compares the CPU time per create of the Beneficiary service with that of
the same service with empty read models. Both are filled first, and then measured in alternating
rounds. Screening and write-back are off. Keep the machine otherwise idle."""

READY_SECONDS = 30
FILL_SECONDS = 5.0  # between two progress messages


class Side:
    """A service with a load of its own. Both end with `stack`."""

    def __init__(self, name: str, program: pathlib.Path, given: argparse.Namespace,
                 stack: contextlib.ExitStack) -> None:
        scratch = pathlib.Path(stack.enter_context(
            tempfile.TemporaryDirectory(prefix="bench-creates-", dir=ROOT / "build")))
        self.name, self.in_flight = name, given.in_flight
        self.services = stack.enter_context(Services(program, scratch, None, 1))
        port = self.services.addresses[0].rpartition(":")[2]
        self.load = stack.enter_context(
            Worker([given.build / "bench" / "create_load", f"--port={port}"], scratch / "load.log"))
        self.load.reach("ready", READY_SECONDS)
        self.meter = Meter(self.services.pids)
        self.stored = 0

    def create(self, seconds: float) -> dict[str, float]:
        told = self.load.ask("create", self.in_flight, seconds)
        if told["errors"]:
            raise Problem(f"{self.name}: {told['errors']:,.0f} of {told['count']:,.0f} creates failed")
        self.services.await_read_models()
        self.stored += int(told["count"])
        return {**told, "stored": self.stored, "cpu_us": 1e6 * self.meter.lap() / told["count"]}

    def fill(self, count: int) -> None:
        per_second = 0.0
        while self.stored < count:
            seconds = min((count - self.stored) / per_second, FILL_SECONDS) if per_second else 0
            per_second = self.create(max(seconds, 0.2))["per_second"]
            say(f"{self.name}: {self.stored:,} of {count:,} stored")


def parser() -> argparse.ArgumentParser:
    made = argparse.ArgumentParser(prog="./dev bench creates", description=DESCRIPTION,
                                   formatter_class=argparse.RawDescriptionHelpFormatter)
    made.add_argument("--stored", type=positive(int), default=240_000,
                      help="beneficiaries to create before measuring (default: 240,000)")
    made.add_argument("--in-flight", type=positive(int), default=64, help="concurrent requests (default: 64)")
    made.add_argument("--rounds", type=positive(int), default=3, help="measurements of each service (default: 3)")
    made.add_argument("--seconds", type=positive(float), default=5, help="duration of each one (default: 5)")
    made.add_argument("--build", type=pathlib.Path, default=RELEASE, help=argparse.SUPPRESS)
    return made


def run(given: argparse.Namespace) -> None:
    programs = {report.WITH: given.build / "examples" / "beneficiary" / "beneficiary",
                report.WITHOUT: given.build / "bench" / "bare_beneficiary"}
    rounds: dict[str, list[dict[str, float]]] = {name: [] for name in programs}
    with contextlib.ExitStack() as stack:
        sides = [Side(name, program, given, stack) for name, program in programs.items()]
        for side in sides:
            side.fill(given.stored)
        for done in range(given.rounds):
            for side in sides:
                rounds[side.name].append(side.create(given.seconds))
            say(f"round {done + 1} of {given.rounds}: "
                + ", ".join(f"{told[-1]['cpu_us']:,.0f} us {name}" for name, told in rounds.items()))
    result: dict[str, Any] = {"machine": page.machine(), "in_flight": given.in_flight, "seconds": given.seconds,
                              "rounds": rounds}
    command_line.write(given.build, "bench-creates", result, report.text_of(result), report.page_of(result))


if __name__ == "__main__":
    arguments = parser().parse_args()
    sys.exit(command_line.call(lambda: run(arguments)))
