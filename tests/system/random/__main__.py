"""Runs a service with random features under random faults and operator actions, and checks what its users see.

Each seed draws a plan. A seed repeats the plan, but not the timing. docs/guarantees.md has the rules.

  ./dev test --random                    ten new seeds
  ./dev test --random --seed=17          one seed again
  ./dev test --random --duration=30m     new seeds for half an hour
  ./dev test --random PLAN.json          a saved or edited plan

The exit code is 1 after a failure that known_failures.toml does not list, and 77 if a starved machine left a run
inconclusive.
"""

import argparse
import dataclasses
import itertools
import multiprocessing
import os
import pathlib
import random
import re
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Iterator

from stack import python
from stack.base import BUILD, ROOT, Problem, say, scratch_folder
from tests import users_path
from tests.system.random import plan_file
from tests.system.random.plan import LAYOUTS, Plan, draw

MEMORY = "/dev/shm"


def seconds(text: str) -> float:
    if not (found := re.fullmatch(r"(\d+(?:\.\d+)?) ?([smh])|0", text.strip().lower())):
        raise argparse.ArgumentTypeError("expected a time such as 90s, 10m or 2h")
    return float(found[1]) * {"s": 1, "m": 60, "h": 3600}[found[2]] if found[1] else 0


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError("must be a positive number")
    return int(text)


def seeded_bug(name: str) -> str:
    sources = (ROOT / "framework").rglob("*.cc")
    if name and not any(f'SeededBug("{name}")' in path.read_text("utf-8") for path in sources):
        raise argparse.ArgumentTypeError(f"unknown seeded bug {name}. `git grep 'SeededBug(' framework` lists them")
    return name


def named_plan(text: str) -> tuple[str, Plan]:
    try:
        plan = plan_file.from_json(users_path(text).read_bytes())
    except (OSError, ValueError) as error:
        raise argparse.ArgumentTypeError(f"{text}: {error}") from error
    seeded_bug(plan.seeded_bug)
    return f"{pathlib.Path(text).stem}-{plan.seed}", plan


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev test --random", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("plans", nargs="*", type=named_plan, metavar="PLAN", help="run these files instead of seeds")
    parser.add_argument("--seed", type=int, help="the first seed (default: a new one)")
    parser.add_argument("--seeds", type=positive, help="the number of seeds (default: 1 with --seed, and otherwise 10)")
    parser.add_argument("--duration", type=seconds, help="start seeds for this long, such as 30m")
    parser.add_argument("--layout", choices=sorted(set(LAYOUTS)), help="give every seed this deployment")
    parser.add_argument("--brokers", type=int, choices=(1, 3), default=1, help="Kafka brokers (default: 1)")
    parser.add_argument("--jobs", type=positive, default=2, help="runs at once, each with its own servers (default: 2)")
    parser.add_argument("--shrink", type=seconds, default=600, metavar="TIME",
                        help="shrink each failing plan for this long; 0 = never (default: 10m)")
    parser.add_argument("--seeded-bug", type=seeded_bug, metavar="NAME", help="put this bug into the framework")
    parser.add_argument("--results", type=users_path, default=BUILD / "random", metavar="FOLDER",
                        help="where each run leaves its plan, timeline, history and logs (default: BUILD/random)")
    parser.add_argument("--print", action="store_true", help="print the plans, and run nothing")
    arguments = parser.parse_args()
    if arguments.plans and any(vars(arguments)[name] is not None for name in ("seed", "seeds", "duration", "layout")):
        parser.error("a plan file has its own seed and layout: omit --seed, --seeds, --duration and --layout")
    if arguments.duration is not None and arguments.duration < 1:
        parser.error("--duration must be at least a second")
    return arguments


def named_plans(arguments: argparse.Namespace) -> Iterator[tuple[str, Plan]]:
    first = random.randrange(10**8) if arguments.seed is None else arguments.seed
    is_timed = arguments.duration and not arguments.print
    count = arguments.seeds or (None if is_timed else 10 if arguments.seed is None else 1)
    drawn = ((f"seed-{seed}", draw(seed, arguments.layout)) for seed in itertools.islice(itertools.count(first), count))
    begin = time.monotonic()
    for name, plan in arguments.plans or drawn:
        if is_timed and time.monotonic() > begin + arguments.duration:
            return
        yield name, dataclasses.replace(plan, seeded_bug=arguments.seeded_bug or plan.seeded_bug)


def copy_programs(folder: pathlib.Path) -> None:
    """A build may replace the originals while the test runs."""
    bank = BUILD / os.environ.get("RANDOM_PROGRAM", "tests/system/random/random_bank")
    for program in (bank, bank.with_name("librandom_machine.so"), BUILD / "framework/daybook/tool/daybook",
                    BUILD / "tests/system/deployments/sst_dump"):
        if not program.exists():
            raise Problem(f"{program} is not built.", "Start this test with ./dev test --random.")
        shutil.copy(program, folder)
    os.environ.update(RANDOM_PROGRAM=str(folder / bank.name), SST_DUMP=str(folder / "sst_dump"))


def exit_once(number: int, _: object) -> None:
    """Further signals must not interrupt the cleanup. The workers inherit this handler."""
    for other in (signal.SIGINT, signal.SIGTERM):
        signal.signal(other, lambda *_: None)
    if multiprocessing.parent_process() is None:
        say("stopping; the interrupted runs leave their timelines")
    for worker in multiprocessing.active_children():
        worker.terminate()
    sys.exit(128 + number)


def main() -> int:
    arguments = parse()
    if arguments.print:
        print("".join(plan_file.to_json(plan) for _, plan in named_plans(arguments)), end="")
        return 0
    try:
        arguments.results.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise Problem(f"The results cannot be saved: {error}.", "Name another folder with --results.") from error
    python.enter("deployments", ROOT / "tests/system/deployments/requirements.txt")
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, exit_once)
    os.environ["JAVA_TOOL_OPTIONS"] = "-XX:TieredStopAtLevel=1"  # optimising does not pay in a short-lived broker
    if os.path.isdir(MEMORY) and shutil.disk_usage(MEMORY).free > (1 + arguments.jobs) << 30:
        tempfile.tempdir = MEMORY  # no fault here drops unsynced data, so waiting for a disk would test nothing
    with scratch_folder("random-programs-") as programs:
        copy_programs(programs)
        from tests.system.random import campaign  # it needs these programs, and the environment's Kafka client

        options = campaign.Options(arguments.results.resolve(), arguments.jobs, arguments.brokers, arguments.shrink)
        return campaign.summarize(campaign.run_all(named_plans(arguments), options), options)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Problem as problem:
        sys.exit(str(problem))
