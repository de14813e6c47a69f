"""Everything that the other stages leave out, in pieces. The piece that passed least recently comes first."""

import re
from collections.abc import Iterator
from typing import Any

from stack.base import Problem
from tests import ROOT
from tests.repo.check import analyzer, ledger, libraries, required, sanitizers, sources, tidy
from tests.repo.check.tasks import Plan, Scope, Step, Task, dev_test, python
from tests.repo.house.listed_tests import listed_tests
from tests.repo.house.needed_targets import Selection, executables
from tests.repo.house.run_tests import escaped

SECOND_TIER_PIECES = 6
REQUIRED_TESTS = f"{required.PROMISE_TESTS}|{required.KAFKA_SCENARIO}|{required.RANDOM_TESTS}"


def second_tier_labels() -> str:
    found = re.search(r"\bsecond_tier='(.+)'", (ROOT / "dev").read_text("utf-8"))
    if not found:
        raise Problem("./dev does not define second_tier.", f"Make {__file__} read the labels from their new place.")
    return found[1]


def any_of(names: list[str]) -> str:
    return f"^({'|'.join(map(escaped, names))})$"


def is_googletest(test: dict[str, Any]) -> bool:
    """A case, or the stand-in for an executable that is not built."""
    return test["name"].endswith("_NOT_BUILT") or any("--gtest_filter=" in word for word in test.get("command", []))


def second_tier(scope: Scope, digest: str) -> Iterator[Task]:
    """Tests that share a lock have similar names, so striping the names keeps both processors busy."""
    build, labels = scope.configure("dev"), second_tier_labels()
    listed = listed_tests(build, "--label-regex", labels, "--exclude-regex", REQUIRED_TESTS)
    names = sorted(test["name"] for test in listed if not is_googletest(test))
    build_all = Step(["./dev", "build"])
    for number in range(min(SECOND_TIER_PIECES, len(names))):
        piece = dev_test("dev", "--rest", ctest=("-R", any_of(names[number::SECOND_TIER_PIECES])))
        yield Task(f"second tier, piece {number + 1}", [build_all, piece], digest)
    # CTest knows GoogleTest's cases only after the build, so they are selected by excluding the others.
    if len(names) < len(listed) or any(Selection(label=labels).admits(one.labels) for one in executables(build)):
        piece = dev_test("dev", "--rest", ctest=("-E", f"{REQUIRED_TESTS}|{any_of(names)}"))
        yield Task("second tier, GoogleTest", [build_all, piece], digest)


def whole_sanitizer_builds(digest: str) -> Iterator[Task]:
    for sanitizer, preset in sanitizers.PRESETS.items():
        steps = [Step(["./dev", "build", f"--{preset}"]), dev_test(preset, "--all", ctest=("-LE", "^slow$"))]
        yield Task(f"{sanitizer} on all modules", steps, digest, required.missing_system_libraries())


def analyzer_per_module() -> Iterator[Task]:
    for module, paths in analyzer.files_by_module().items():
        yield Task(f"analyzer on {module}", [Step(python("-m", analyzer.__name__, module))], analyzer.digest(paths),
                   required.missing_tidy())


def tidy_on_remaining_targets(scope: Scope, digest: str) -> Iterator[Task]:
    scope.configure("release")
    if names := [one.name for one in tidy.candidates() if ledger.read(one.entry).digest != one.digest]:
        yield Task("clang-tidy on the remaining targets", [Step(python("-m", tidy.__name__, *names))], digest,
                   required.missing_tidy())


def pieces(scope: Scope) -> Iterator[Task]:
    """In the order in which they run while the ledger is empty."""
    digest = sources.digest(sources.all_files())
    yield Task("optimised build", [Step(["./dev", "build", "--release", "daybook_installable"])], digest)
    yield from second_tier(scope, digest)
    yield from whole_sanitizer_builds(digest)
    yield Task("optimised first tier", [Step(["./dev", "build", "--release"]), dev_test("release", "--first")], digest)
    yield Task("each source alone", [Step(["./dev", "build", "--clang"])], digest, required.missing_system_libraries())
    if scope.changes:
        yield Task("other libraries on the remaining targets", [required.compile_step(one) for one in libraries.PINS],
                   digest, required.missing_micromamba())
        yield from tidy_on_remaining_targets(scope, digest)
    yield from analyzer_per_module()


def rotation(scope: Scope) -> Plan:
    due = [task for task in pieces(scope) if not scope.changes or ledger.read(task.name).digest != task.digest]
    yield from sorted(due, key=lambda task: ledger.read(task.name).turn)
