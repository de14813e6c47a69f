"""The command line behind ./dev bench peers."""

import argparse
import contextlib
import dataclasses
import pathlib
import sys

from bench.harness import command_line, page
from bench.peers import programs, report, warm_up
from bench.peers.running import Running
from bench.peers.sides import DAYBOOK, PEERS, title
from stack.base import RELEASE, Problem, say, scratch_folder

DESCRIPTION = """Compares Daybook with two frameworks on PostgreSQL (Axon 5 and Pekko Persistence) and four stores
(tephra, UmaDB, VarveDB and a PostgreSQL table). Each appends single events to 10,000 streams. Daybook and the
frameworks execute whole commands. The stores have no commands, so each is measured twice: with a caller that knows the
stream version, and with one that reads the stream first. The frameworks need Maven and a JDK 25 or later, and the
stores need cargo. A peer that fails to build or start is skipped. The first run compiles the peers. Keep the machine
otherwise idle."""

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
    running = [Running(DAYBOOK, programs.Program([given.build / "bench" / "command_side"]), scratch, stack)]
    for side in PEERS:
        if given.only and side.name not in given.only:
            continue
        say(f"{side.label}: building and preloading")
        try:
            program = programs.java(side.name) if side.is_java else programs.rust(side.name)
            with contextlib.ExitStack() as own:  # A peer that fails to start leaves no server running.
                running.append(Running(side, program, scratch, own))
                stack.enter_context(own.pop_all())
        except Problem as problem:
            skipped[side.label] = str(problem)
            say(f"{side.label} is skipped: {problem}")
    return running


def warm(one: Running) -> warm_up.WarmUp:
    say(f"{one.side.label}: warming up until its rate is steady, for at most {warm_up.SECONDS_MAX} s")
    result = warm_up.run(one.ask)
    one.vacuum()
    return result


def measure(running: list[Running], rounds: int, seconds: float) -> report.Rounds:
    found: dict[tuple[str, str, int], list[dict[str, float]]] = {}
    for number in range(rounds):
        for in_flight in IN_FLIGHT:
            # The order turns round, so that none always comes after the same one.
            for one in running if number % 2 == 0 else reversed(running):
                for work in one.side.works:
                    told = one.ask(work, in_flight, seconds)
                    one.rest()
                    found.setdefault((one.side.name, work, in_flight), []).append(told)
                    say(f"round {number + 1} of {rounds}, {in_flight} in flight, {title(one.side, work)}: "
                        f"{told['per_second']:,.0f} per second")
    return found


def described(one: Running, warmed: warm_up.WarmUp | None) -> dict[str, object]:
    side = one.side
    return {"name": side.name, "label": side.label, "durable": side.durable, "differs": side.differs,
            "runs_on": one.runs_on, "warm_up": dataclasses.asdict(warmed) if warmed else None,
            "syncs": one.syncs_for_an_event(), "events": one.checked_events()}


def run(given: argparse.Namespace) -> None:
    skipped: dict[str, str] = {}
    with contextlib.ExitStack() as stack:
        scratch = stack.enter_context(scratch_folder("bench-peers-"))
        running = start(given, scratch, stack, skipped)
        warmed = {one.side: warm(one) for one in running if one.side.is_java}
        rounds = measure(running, given.rounds, given.seconds)
        result = {"machine": page.machine(), "rounds": given.rounds, "seconds": given.seconds, "in_flight": IN_FLIGHT,
                  "skipped": skipped, "sides": [described(one, warmed.get(one.side)) for one in running],
                  **report.make([one.side for one in running], IN_FLIGHT, rounds)}
    command_line.write(given.build, "bench-peers", result, report.text_of(result), report.page_of(result))
    chart = given.build / "bench-peers.svg"
    chart.write_text(report.chart_of(result), "utf-8")
    say(f"wrote {chart}, which the manual has as docs/peers.svg")


if __name__ == "__main__":
    arguments = parser().parse_args()
    sys.exit(command_line.call(lambda: run(arguments)))
