"""The tests of the second tier that cover changed modules. covered.toml says what each of them covers.

usage: affected.py BUILD-FOLDER   fails if covered.toml lacks a test or a module, or names a path that is gone
"""

import ast
import dataclasses
import functools
import os
import pathlib
import posixpath
import sys
import tomllib
from collections.abc import Iterable, Iterator
from typing import Any

from stack.base import Problem
from tests import ROOT
from tests.repo.check import ledger, rotation, sources
from tests.repo.check.changes import Candidate
from tests.repo.check.tasks import Plan, Scope, Step, Task, dev_test
from tests.repo.house import needed_targets
from tests.repo.house.listed_tests import listed_tests
from tests.repo.house.run_tests import escaped

TABLE = "tests/repo/check/covered.toml"
FRAMEWORK = "framework/daybook"


@dataclasses.dataclass(frozen=True)
class Test:
    """A test of CTest, or all cases of a GoogleTest executable."""

    name: str
    regex: str  # selects it
    own_files: frozenset[str]
    is_rebuild: bool = False


def files_of_module(name: str) -> list[str]:
    """The repository's files that importing or running this Python module may start with."""
    path = name.replace(".", "/")
    return [file for file in (f"{path}.py", f"{path}/__init__.py") if file in sources.all_files()]


@functools.cache
def imports_in(path: str) -> list[str]:
    names = []
    for node in ast.walk(ast.parse((ROOT / path).read_bytes(), path)):
        if isinstance(node, ast.Import):
            names += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            package = path.split("/")[:-node.level] if node.level else []
            module = ".".join([*package, *filter(None, [node.module])])
            names += [module, *(f"{module}.{alias.name}" for alias in node.names)]
    return [file for name in names for file in files_of_module(name)]


def own_files_of(command: Iterable[str]) -> frozenset[str]:
    """The Python modules that a command starts, their imports, and the other kinds of file in their folders."""
    pending: list[str] = []
    for word in command:
        if f"{(folder := word.replace('.', '/'))}/__main__.py" in sources.all_files():
            pending += sources.files_in(folder)
        elif f"{folder}.py" in sources.all_files():
            beside = sources.files_in(posixpath.dirname(folder))
            pending += [f"{folder}.py", *(file for file in beside if not file.endswith(".py"))]
    found = set()
    while pending:
        if (path := pending.pop()) not in found and not path.endswith(".md"):
            found.add(path)
            pending += imports_in(path) if path.endswith(".py") else []
    return frozenset(found)


def second_tier(build: pathlib.Path) -> Iterator[Test]:
    """Without the tests that the required stages run."""
    labels = rotation.second_tier_labels()
    for test in listed_tests(build, "--label-regex", labels, "--exclude-regex", rotation.REQUIRED_TESTS):
        if not rotation.is_googletest(test):
            is_rebuild = any(one["name"] == "LABELS" and "rebuild" in one["value"] for one in test["properties"])
            yield Test(test["name"], rotation.any_of([test["name"]]), own_files_of(test.get("command", [])), is_rebuild)
    for one in needed_targets.executables(build):
        if needed_targets.Selection(label=labels).admits(one.labels):
            suites = sorted({escaped(name.rpartition(".")[0]) for name, _ in one.names})
            own_files = frozenset(os.path.relpath(source, ROOT) for source in one.sources)
            yield Test(one.target, f"^({'|'.join(suites)})[./]", own_files)


def read_table() -> dict[str, list[str]]:
    """With paths from the root."""
    table: dict[str, Any] = tomllib.loads((ROOT / TABLE).read_text("utf-8"))
    return {test: [f"{FRAMEWORK}/{name}" if sources.files_in(f"{FRAMEWORK}/{name}") else name for name in names]
            for test, names in table.items()}


@functools.cache
def code_at(path: str) -> frozenset[str]:
    """That file, or the files in that folder except for documents and tests."""
    below = (file for file in sources.files_in(path) if "/tests/" not in file[len(path):] and not file.endswith(".md"))
    return frozenset(below) | sources.all_files() & {path}


def faults(tests: Iterable[Test], table: dict[str, list[str]]) -> Iterator[str]:
    yield from (f"{test.name} covers no module." for test in tests if not table.get(test.name))
    for name, paths in table.items():
        yield from (f"{name} covers {path}, which has no code." for path in paths if not code_at(path))
    modules = {posixpath.dirname(file) for file in sources.all_files()
               if file.endswith("/CMakeLists.txt") and posixpath.dirname(posixpath.dirname(file)) == FRAMEWORK}
    yield from (f"No test covers {module}." for module in sorted(modules.difference(*table.values())))


def files_by_test(build: pathlib.Path) -> list[tuple[Test, frozenset[str]]]:
    """Each test, with the files whose change selects it."""
    tests, table = list(second_tier(build)), read_table()
    if found := list(faults(tests, table)):
        raise Problem("\n".join(found), f"Correct {TABLE}.")
    return [(test, test.own_files.union(*map(code_at, table[test.name]))) for test in tests]


def changed_modules(scope: Scope) -> Plan:
    """One test at a time, so that the ledger knows each of them, and none overloads another."""
    if not scope.changes:
        return  # a complete run has the whole second tier in its rotation
    tasks, candidates, rebuilds = {}, [], set()
    for test, files in files_by_test(scope.configure("dev")):
        name, digest = f"test {test.name}", sources.digest(files)
        # The build is a step of its own, because ./dev test would finish it after the time is over.
        tasks[name] = Task(name, [Step(["./dev", "build"]), dev_test("dev", "--rest", "-R", test.regex)], digest)
        candidates.append(Candidate(name, name, files, digest))
        if test.is_rebuild:
            rebuilds.add(name)
    names, _ = scope.changes.select(candidates, len(candidates))
    # Of those that have never passed, the newest change comes first. A rebuild alone can take all the time.
    yield from (tasks[name] for name in sorted(names, key=lambda name: (ledger.read(name).turn, name in rebuilds)))


def main(arguments: list[str]) -> int:
    if len(arguments) != 1 or arguments[0].startswith("-"):
        print(__doc__)
        return 0 if "--help" in arguments or "-h" in arguments else 2
    try:
        print(f"{len(files_by_test(pathlib.Path(arguments[0]).resolve()))} tests name the modules that they cover.")
    except Problem as problem:
        print(problem, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
