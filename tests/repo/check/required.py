"""The stages that always run. The limits bound their cost when nearly everything has changed."""

import shutil
from collections.abc import Sequence

from tests.repo.check import IS_CONDA, libraries, tidy
from tests.repo.check.changes import Candidate
from tests.repo.check.tasks import Deferred, Plan, Scope, Step, Task, dev_test, python

TIDY_TARGETS_MAX = 10
COMPILED_TARGETS_MAX = {"debian13": 4, "current": 24}  # besides the store
PROMISE_TESTS = r"^promise\."
KAFKA_SCENARIO = r"^deployments\.with_copies$"
RANDOM_TESTS = r"^random\."


def missing_system_libraries() -> str:
    """For Clang and the sanitizers."""
    return "it needs Debian's libraries. Use DAYBOOK_DEPS=system there, or leave it to CI" if IS_CONDA else ""


def missing_llvm(program: str) -> str:
    return "" if shutil.which(program) else f"{program} is not installed. Debian 12 and 13 have that package"


def missing_tidy() -> str:
    return missing_llvm(tidy.PROGRAM) or missing_system_libraries()


def missing_micromamba() -> str:
    return "" if libraries.micromamba() else "micromamba is not installed. docs/install.md says how to get it"


def select(scope: Scope, candidates: Sequence[Candidate], limit: int) -> tuple[list[str], list[str]]:
    return scope.changes.select(candidates, limit) if scope.changes else ([one.name for one in candidates], [])


def lint(scope: Scope) -> Plan:
    yield Task("format", [Step(["./dev", "fmt", "--check"])], missing=missing_llvm("clang-format-22"))
    yield Task("layers and rules", [Step(python("-m", "tests.repo.lint.lint"))])
    yield Task("ruff and mypy", [Step(python("-m", "tests.repo.lint.new_files", "--python"))])
    scope.configure("release")
    names, deferred = select(scope, tidy.candidates(), TIDY_TARGETS_MAX)
    if names:
        yield Task("clang-tidy", [Step(python("-m", tidy.__name__, *names))], missing=missing_tidy(),
                   is_background=True)
    yield Deferred("clang-tidy", deferred)


def first_tier(_: Scope) -> Plan:
    yield Task("starter tests", [dev_test("dev")])
    yield Task("rest of the first tier", [dev_test("dev", "--first", ctest=("-LE", "^starter$"))])


def promise(_: Scope) -> Plan:
    yield Task("promise tests of the second tier", [dev_test("dev", "--rest", "-R", PROMISE_TESTS)])


def kafka(_: Scope) -> Plan:
    yield Task("scenario with Kafka", [dev_test("dev", "--rest", "-R", KAFKA_SCENARIO)])


def random_plans(_: Scope) -> Plan:
    yield Task("saved plans of the random test", [dev_test("dev", "--rest", "-R", RANDOM_TESTS)])


def compile_step(versions: str, *names: str) -> Step:
    environment = ["env", "DAYBOOK_DEPS=conda", "./dev", "exec"] if versions == "current" else []
    return Step([*environment, *python("-m", libraries.__name__, versions, *names)])


def compile_check(scope: Scope) -> Plan:
    scope.configure("release")
    for versions, title in (("debian13", "Debian 13's RocksDB"), ("current", "current libraries")):
        affected = libraries.affected_by(versions)
        store = [target.name for target in affected if libraries.is_store(target)]
        others = [libraries.describe(versions, target) for target in affected if target.name not in store]
        names, deferred = select(scope, others, COMPILED_TARGETS_MAX[versions])
        yield Task(title, [compile_step(versions, *store, *names)], missing=missing_micromamba(), is_background=True)
        yield Deferred(title, deferred)
