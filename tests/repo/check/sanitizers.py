"""ThreadSanitizer and AddressSanitizer on the unit tests of single modules."""

import os

from tests import ROOT
from tests.repo.check import sources
from tests.repo.check.changes import Candidate
from tests.repo.check.required import missing_system_libraries, select
from tests.repo.check.tasks import Deferred, Plan, Scope, Step, Task, dev_test
from tests.repo.house.needed_targets import Selection, executables
from tests.repo.lint import new_files

MODULES_MAX = 3
PRESETS = {"TSan": "tsan-core", "ASan": "asan-core"}
# What ./dev test --quick selects. A crash test that takes a minute takes ten with a sanitizer.
QUICK = Selection(label="^unit$", label_exclude="^slow$")


def module_tasks(scope: Scope, sanitizer: str) -> dict[str, Task]:
    """A task for each module that has quick unit tests."""
    preset = PRESETS[sanitizer]
    modules: dict[str, list[str]] = {}
    for one in executables(scope.configure(preset)):
        if QUICK.admits(one.labels):
            modules.setdefault(new_files.module_of(os.path.relpath(one.sources[0], ROOT)), []).append(one.target)
    return {module: Task(f"{sanitizer} on {module}",
                         [Step(["./dev", "build", f"--{preset}", *names]), dev_test(preset, "--quick", "--in", module)],
                         sources.digest(sources.with_includes(code_in(module))))
            for module, names in modules.items()}


def code_in(module: str) -> frozenset[str]:
    return frozenset(path for path in sources.files_in(module) if path.endswith((".h", ".cc", ".proto")))


def changed_modules(scope: Scope) -> Plan:
    if missing := missing_system_libraries():
        yield Task("TSan and ASan", [], missing=missing)
        return
    for sanitizer in PRESETS:
        tasks = module_tasks(scope, sanitizer)
        candidates = [Candidate(module, task.name, code_in(module), task.digest) for module, task in tasks.items()]
        modules, deferred = select(scope, candidates, MODULES_MAX)
        yield from (tasks[module] for module in modules)
        yield Deferred(sanitizer, deferred)
