"""The command line behind ./dev bench peers."""

from __future__ import annotations

import argparse
import contextlib
import pathlib
import sys

from bench.harness import command_line, page
from bench.peers import report
from bench.peers.sides import DAYBOOK, PEERS, WORKS, Running, Side, build
from stack.base import RELEASE, ROOT, Problem, say, scratch_folder

DESCRIPTION = """Compares Daybook, tephra, UmaDB, VarveDB and a PostgreSQL table. Each appends single events to 10,000
streams. Daybook executes whole commands. The peers have no commands, so each is measured twice: with a caller that
knows the stream version, and with one that reads the stream first. A peer that fails to build or start is skipped.
The first run compiles the peers. Keep the machine otherwise idle."""

IN_FLIGHT = (1, 64, 256, 1024)


def parser() -> argparse.ArgumentParser:
    made = argparse.ArgumentParser(prog="./dev bench peers", description=DESCRIPTION)
    made.add_argument("--rounds", type=int, default=3, help="measurements per side, interleaved (default: 3)")
    made.add_argument("--seconds", type=float, default=1, help="seconds per measurement (default: 1)")
    made.add_argument("--only", action="append", choices=[side.name for side in PEERS], help="run only this peer")
    made.add_argument("--build", type=pathlib.Path, default=RELEASE, help=argparse.SUPPRESS)
    return made


def start(given: argparse.Namespace, scratch: pathlib.Path, stack: contextlib.ExitStack,
          skipped: dict[str, str]) -> list[Running]:
    running = [Running(DAYBOOK, given.build / "bench" / "command_side", scratch, stack)]
    for side in PEERS:
        if given.only and side.name not in given.only:
            continue
        say(f"{side.label}: building and preloading")
        try:
            running.append(Running(side, build(side, ROOT / "build" / "peers"), scratch, stack))
        except Problem as problem:
            skipped[side.label] = str(problem)
            say(f"{side.label} is skipped: {problem}")
    return running


def measure(running: list[Running], rounds: int, seconds: float) -> report.Rounds:
    found: dict[tuple[str, str, int], list[dict[str, float]]] = {}
    for number in range(rounds):
        for in_flight in IN_FLIGHT:
            # The order turns round, so that none always comes after the same one.
            for one in running if number % 2 == 0 else reversed(running):
                for work in one.side.works:
                    told = one.worker.ask(work, in_flight, seconds)
                    found.setdefault((one.side.name, work, in_flight), []).append(told)
                    say(f"round {number + 1} of {rounds}, {in_flight} in flight, {one.side.label}, {WORKS[work]}: "
                        f"{told['per_second']:,.0f} per second")
    return found


def described(one: Running) -> dict[str, object]:
    side: Side = one.side
    return {"name": side.name, "label": side.label, "durable": side.durable, "syncs": one.syncs_for_an_event()}


def run(given: argparse.Namespace) -> None:
    skipped: dict[str, str] = {}
    with contextlib.ExitStack() as stack:
        scratch = stack.enter_context(scratch_folder("bench-peers-"))
        running = start(given, scratch, stack, skipped)
        rounds = measure(running, given.rounds, given.seconds)
        result = {"machine": page.machine(), "rounds": given.rounds, "seconds": given.seconds, "in_flight": IN_FLIGHT,
                  "skipped": skipped, "sides": [described(one) for one in running],
                  **report.make([one.side for one in running], IN_FLIGHT, rounds)}
    command_line.write(given.build, "bench-peers", result, report.text_of(result), report.page_of(result))


if __name__ == "__main__":
    arguments = parser().parse_args()
    sys.exit(command_line.call(lambda: run(arguments)))
