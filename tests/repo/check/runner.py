"""Executes stages within the time limits, and reports what happened to every task."""

import concurrent.futures
import dataclasses
import json
import math
import os
import pathlib
import re
import shutil
import subprocess
import textwrap
import time
from collections.abc import Callable

from stack.base import BUILDS, Problem
from tests import ROOT
from tests.repo.check import ledger
from tests.repo.check.changes import Changes
from tests.repo.check.processes import OutOfTime, execute
from tests.repo.check.tasks import Deferred, Plan, Scope, Step, Task
from tests.repo.house import totals
from tests.repo.house.run_tests import STOP_SECONDS

RESULTS = BUILDS / "check"
RESULT_FILES = ("verdicts.json", "test-results.xml", "failures")


@dataclasses.dataclass(frozen=True)
class Stage:
    name: str
    plan: Callable[[Scope], Plan]
    is_required: bool


@dataclasses.dataclass(frozen=True)
class Limits:
    """In seconds since 1970."""

    started: float
    cut_off: float = math.inf  # optional work ends here
    end: float = math.inf  # everything ends here
    stage_seconds: dict[str, float] = dataclasses.field(default_factory=dict)  # the durations of optional stages

    def cut_off_for(self, stage: Stage) -> float:
        """For a stage that starts now."""
        return min(self.cut_off, time.time() + self.stage_seconds.get(stage.name, math.inf))


def scope_for(changes: Changes | None, deadline: float) -> Scope:
    configured = set()

    def configure(preset: str) -> pathlib.Path:
        step = Step(["./dev", "build", f"--{preset}", "build.ninja"])
        if preset not in configured and execute(step.argv, lambda: deadline) != 0:
            raise Problem(f"The preset {preset} could not be configured.", f"See above; then run: {step}")
        configured.add(preset)
        return BUILDS / preset

    return Scope(changes, configure)


def cache_counts() -> tuple[int, int]:
    """The compiler cache's hits and misses so far."""
    if not shutil.which("ccache"):
        return 0, 0
    text = subprocess.run(["ccache", "--print-stats"], capture_output=True, text=True, check=False).stdout
    hits = re.findall(r"^(?:direct|preprocessed)_cache_hit\t(\d+)", text, re.MULTILINE)
    return sum(map(int, hits)), sum(map(int, re.findall(r"^cache_miss\t(\d+)", text, re.MULTILINE)))


def listing(title: str, names: list[str]) -> str:
    return textwrap.fill(f"{title}: {', '.join(names)}", 120, subsequent_indent="  ", break_on_hyphens=False)


def deferred_line(deferred: Deferred) -> str:
    return listing(f"{deferred.check}: {len(deferred.names)} more have changed, and are left for later", deferred.names)


class Runner:
    def __init__(self, changes: Changes | None, limits: Limits, needs_every_tool: bool) -> None:
        self.scope = scope_for(changes, limits.end)
        self.limits = limits
        self.cut_off = limits.cut_off  # of the current stage
        self.needs_every_tool = needs_every_tool
        self.background = concurrent.futures.ThreadPoolExecutor(1)  # its tasks share a build folder
        self.background_tasks: list[concurrent.futures.Future[None]] = []
        self.is_interrupted = False
        self.durations: list[str] = []
        self.omissions: list[str] = []
        self.not_started: list[str] = []
        self.failures: list[str] = []
        self.folders: list[str] = []  # with test results
        self.checks: dict[str, str] = {}  # the outcomes that no test result shows
        shutil.rmtree(RESULTS, ignore_errors=True)

    def run_stages(self, stages: list[Stage]) -> None:
        try:
            for stage in stages:
                if not stage.is_required:
                    self.wait_for_background()
                self.run_stage(stage)
            self.wait_for_background()
        except KeyboardInterrupt:
            self.fail("The check", "It was interrupted. Run it again; the work that has passed is recorded.")
        finally:
            self.is_interrupted = True
            self.background.shutdown(cancel_futures=True)

    def wait_for_background(self) -> None:
        while self.background_tasks:
            self.background_tasks.pop(0).result()

    def run_stage(self, stage: Stage) -> None:
        self.cut_off = self.limits.cut_off_for(stage)
        if not stage.is_required and (self.failures or time.time() >= self.cut_off):
            why = "an earlier stage failed" if self.failures else "no time was left"
            self.omissions.append(f"{stage.name}: skipped, because {why}. By hand: ./dev check --stage {stage.name}")
            return
        try:
            for item in stage.plan(self.scope):
                if isinstance(item, Task):
                    self.run_task(stage, item)
                elif item.names:
                    self.omissions.append(deferred_line(item))
        except (Problem, OSError, subprocess.CalledProcessError) as problem:
            self.fail(stage.name, str(problem))
        except OutOfTime:
            self.out_of_time(stage, stage.name, f"./dev check --stage {stage.name}")

    def run_task(self, stage: Stage, task: Task) -> None:
        if task.missing and self.needs_every_tool and (stage.is_required or not self.scope.changes):
            self.fail(task.name, f"It could not run: {task.missing}.")
        elif task.missing:
            self.omissions.append(f"{task.name}: not run, because {task.missing}.")
        elif not stage.is_required and time.time() >= self.cut_off:
            self.not_started.append(task.name)
        elif task.is_background:
            self.background_tasks.append(self.background.submit(self.run_timed, stage, task))
        else:
            self.run_timed(stage, task)

    def run_timed(self, stage: Stage, task: Task) -> None:
        started, (hits, misses) = time.time(), cache_counts()
        place = ", in the background" if task.is_background else ""
        print(f"\n=== minute {(started - self.limits.started) / 60:.0f}, {stage.name}: {task.name}{place}", flush=True)
        outcome = self.run_steps(stage, task)
        line = f"{task.name}: {outcome} after {time.time() - started:.0f} s{place}"
        if not task.is_background and (after := cache_counts()) != (hits, misses):
            line += f"; compiled {after[1] - misses}, found in the compiler cache {after[0] - hits}"
        print(f"=== {line}", flush=True)
        self.durations.append(line)

    def run_steps(self, stage: Stage, task: Task) -> str:
        try:
            code = next(filter(None, (self.run_step(stage, task, step) for step in task.steps)), 0)
        except OutOfTime:
            if self.is_interrupted:
                return "interrupted"
            self.out_of_time(stage, task.name, str(task))
            if task.digest:
                ledger.record_cut_off(task.name)
            return "cut off"
        if code != 0:
            self.fail(task.name, f"Its exit code was {code}, and its output is above. Again by hand: {task}")
            return "failed"
        if task.digest:
            ledger.record_pass(task.name, task.digest)
        if not any(step.results for step in task.steps):
            self.checks[task.name] = totals.PASSED
        return "passed"

    def run_step(self, stage: Stage, task: Task, step: Step) -> int:
        until = math.inf if stage.is_required else self.cut_off
        deadline = self.limits.end if step.stops_itself else min(until, self.limits.end)
        print(f"$ {step}", flush=True)
        if step.results:
            (step.results / RESULT_FILES[0]).unlink(missing_ok=True)  # of an earlier run
        try:
            code = execute(step.argv, lambda: 0 if self.is_interrupted else deadline, task.is_background,
                           DAYBOOK_TEST_UNTIL="" if until == math.inf else str(until))
        finally:
            if step.results:
                self.keep_results(task.name, step.results)
        if code == 0 and step.stops_itself and time.time() >= until - STOP_SECONDS:
            raise OutOfTime
        return code

    def keep_results(self, name: str, source: pathlib.Path) -> None:
        """The next run of tests in the same build would overwrite them."""
        if not (source / RESULT_FILES[0]).is_file():
            return
        folder = RESULTS / re.sub(r"\W+", "-", name)
        folder.mkdir(parents=True)
        for file in RESULT_FILES:
            if (source / file).exists():
                (source / file).rename(folder / file)
        self.folders.append(os.path.relpath(folder, ROOT))
        if json.loads((folder / RESULT_FILES[0]).read_text("utf-8"))["failed"]:
            self.checks[name] = totals.SKIPPED  # its failed tests count instead

    def out_of_time(self, stage: Stage, name: str, by_hand: str) -> None:
        if stage.is_required:
            self.fail(name, f"It is required, but did not finish within the time limit. By hand: {by_hand}")
        else:
            self.omissions.append(f"{name}: cut off, because the time was over. By hand: {by_hand}")

    def fail(self, name: str, why: str) -> None:
        self.failures.append(f"{name} failed. {why}")
        self.checks.setdefault(name, totals.FAILED)

    def report(self) -> int:
        """Ends with the total, and returns the exit code."""
        print(f"\n=== report after {(time.time() - self.limits.started) / 60:.0f} minutes")
        late = [listing("No time was left for", self.not_started)] if self.not_started else []
        for line in (*self.durations, *self.omissions, *late, *self.failures):
            print(line)
        _, failed = totals.report(self.folders, self.checks)
        return 1 if self.failures or failed else 0
