"""The pieces of work that stages consist of."""

import dataclasses
import pathlib
import shlex
import sys
from collections.abc import Callable, Iterator

from stack.base import BUILDS
from tests.repo.check.changes import Changes


@dataclasses.dataclass(frozen=True)
class Step:
    argv: list[str]
    results: pathlib.Path | None = None  # where it leaves test results
    stops_itself: bool = False  # at DAYBOOK_TEST_UNTIL, and then reports what it found

    def __str__(self) -> str:
        return shlex.join("python3" if word == sys.executable else word for word in self.argv)


@dataclasses.dataclass(frozen=True)
class Task:
    name: str
    steps: list[Step]
    digest: str = ""  # of what it checks; with one, the ledger records the task
    missing: str = ""  # why it cannot run on this machine, and what to do about it
    is_background: bool = False  # it runs beside the later required tasks, at the lowest priority

    def __str__(self) -> str:
        return " && ".join(map(str, self.steps))


@dataclasses.dataclass(frozen=True)
class Deferred:
    """Changed things beyond a stage's limit."""

    check: str
    names: list[str]


@dataclasses.dataclass(frozen=True)
class Scope:
    changes: Changes | None  # None selects everything, even what has passed before
    configure: Callable[[str], pathlib.Path]  # configures a preset, and returns its build folder


Plan = Iterator[Task | Deferred]


def python(*arguments: str) -> list[str]:
    return [sys.executable, *arguments]


def dev_test(preset: str, *options: str, ctest: tuple[str, ...] = ()) -> Step:
    argv = ["./dev", "test", *([] if preset == "dev" else [f"--{preset}"]), *options, "--retry"]
    results = BUILDS / preset / "rest" if "--rest" in options else BUILDS / preset
    return Step([*argv, "--", *ctest] if ctest else argv, results, stops_itself=True)
