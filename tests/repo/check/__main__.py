"""Runs CI's stages on your change: uncommitted files, and the commits that are not on the upstream branch.

stages:
  lint         format, layers, ruff and mypy; clang-tidy on changed targets
  compile      the store and changed targets, against Debian 13's RocksDB and the current libraries
  tests        ./dev test, then the rest of the first tier
  promise      the promise tests of the second tier
  kafka        one scenario with every role, in a cluster on a real broker
  random       the saved plans of the random test
  affected     the tests of the second tier that cover changed modules, least recently passed first
  sanitizers   TSan and ASan on the unit tests of up to three changed modules
  rotation     everything else, least recently passed first; only with --ci, --complete or --stage

clang-tidy and the compile stage run in the background, on the processor time that the tests leave.
The tests use the build of ./dev run and ./dev test.
Work that needs a missing tool is named as not run; with --ci or --complete, that is a failure.
"""

import argparse
import math
import os
import signal
import sys
import time

from stack.base import Problem, say
from tests import ROOT
from tests.repo.check import affected, changes, required, rotation, runner, sanitizers
from tests.repo.check.runner import Limits, Runner, Stage
from tests.repo.check.tasks import Plan, Scope, Task, dev_test

STAGES = [
    Stage("lint", required.lint, is_required=True),
    Stage("compile", required.compile_check, is_required=True),
    Stage("tests", required.first_tier, is_required=True),
    Stage("promise", required.promise, is_required=True),
    Stage("kafka", required.kafka, is_required=True),
    Stage("random", required.random_plans, is_required=True),
    Stage("affected", affected.changed_modules, is_required=False),
    Stage("sanitizers", sanitizers.changed_modules, is_required=False),
    Stage("rotation", rotation.rotation, is_required=False),
]
CUT_OFF_MINUTE, LAST_MINUTE = 75, 87  # CI is killed at minute 90
AFFECTED_MINUTES, ROTATION_MINUTES = 20, 15


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev check", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--since", metavar="REV", help="your change is whatever is not on REV")
    mode.add_argument("--ci", action="store_true", help="select the work and limit the time as CI does")
    mode.add_argument("--complete", action="store_true",
                      help="run everything without a time limit, as a release requires; takes many hours")
    parser.add_argument("--plan", action="store_true", help="configure the builds, and print the commands only")
    parser.add_argument("--stage", action="append", choices=[stage.name for stage in STAGES], metavar="NAME",
                        help="run only this stage; can be repeated")
    parser.add_argument("--cut-off", type=float, metavar="MINUTE",
                        help=f"when the last three stages end; {CUT_OFF_MINUTE} with --ci")
    parser.add_argument("--affected", type=float, metavar="MINUTES",
                        help=f"how long the affected tests may take; {AFFECTED_MINUTES} with --ci")
    parser.add_argument("--rotation", type=float, metavar="MINUTES",
                        help=f"how long the rotation may take; {ROTATION_MINUTES} with --ci")
    parser.add_argument("--limit", type=float, metavar="MINUTE",
                        help=f"when the other stages end, and fail; {LAST_MINUTE} with --ci")
    given = parser.parse_args()
    if given.complete and {given.cut_off, given.affected, given.rotation, given.limit} != {None}:
        parser.error("a complete run has no time limit. Leave out --cut-off, --affected, --rotation and --limit, "
                     "or use --ci.")
    return given


def limits_for(given: argparse.Namespace) -> Limits:
    started = float(os.environ.pop("DAYBOOK_CI_STARTED", "") or time.time())  # before packages were installed

    def moment(minute: float | None, in_ci: float) -> float:
        return started + 60 * (minute if minute is not None else in_ci if given.ci else math.inf)

    end = moment(given.limit, LAST_MINUTE)
    return Limits(started, min(moment(given.cut_off, CUT_OFF_MINUTE), end), end,
                  {"affected": moment(given.affected, AFFECTED_MINUTES) - started,
                   "rotation": moment(given.rotation, ROTATION_MINUTES) - started})


def stages_for(given: argparse.Namespace) -> list[Stage]:
    if given.ci and (regex := os.environ.pop("DAYBOOK_CI_TESTS", "")):
        def matching(_: Scope) -> Plan:
            yield Task("matching tests", [dev_test("dev", "-R", regex)])

        say("all stages are skipped, because DAYBOOK_CI_TESTS selects tests")
        return [Stage("tests", matching, is_required=True)]
    if given.stage:
        return [stage for stage in STAGES if stage.name in given.stage]
    return [stage for stage in STAGES if given.ci or given.complete or stage.name != "rotation"]


def print_plan(stages: list[Stage], scope: Scope) -> None:
    for stage in stages:
        items = list(stage.plan(scope))
        print(f"{stage.name}{' (required)' if stage.is_required else ''}:")
        for item in items:
            if isinstance(item, Task):
                print(f"  {item.name}: {f'cannot run, because {item.missing}' if item.missing else item}")
            elif item.names:
                print(f"  {runner.deferred_line(item)}")
        sys.stdout.flush()


def check(given: argparse.Namespace) -> int:
    changed = None if given.complete else changes.recent_changes() if given.ci else changes.own_changes(given.since)
    say(f"checking {changed.description if changed else 'everything'}")
    stages, limits = stages_for(given), limits_for(given)
    if given.plan:
        print_plan(stages, runner.scope_for(changed, math.inf))
        return 0
    run = Runner(changed, limits, needs_every_tool=given.ci or given.complete)
    run.run_stages(stages)
    return run.report()


def main() -> int:
    given = parse()
    os.chdir(ROOT)
    for number in (signal.SIGTERM, signal.SIGHUP):  # the steps have their own session, and must be ended from here
        signal.signal(number, signal.default_int_handler)
    try:
        return check(given)
    except Problem as problem:
        print(problem, file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
