"""The C++ targets of the release build, and how to run one check on several of them.

That build is only configured. Unlike the development build, it has GCC's options and one whole unity file per target.
"""

import concurrent.futures
import dataclasses
import functools
import json
import os
import pathlib
import re
import shlex
import subprocess
import time
from collections.abc import Callable, Sequence

from stack.base import RELEASE, Problem, say
from tests import ROOT
from tests.repo.check import ledger, sources
from tests.repo.check.changes import Candidate
from tests.repo.lint import new_files

OBJECT = re.compile(r"CMakeFiles/([^/ ]+)\.dir/\S+ -c ")


@dataclasses.dataclass
class Target:
    name: str
    commands: dict[str, list[str]]  # by unity file or separately compiled source: the compiler and its options
    sources: list[str]

    @functools.cached_property
    def module(self) -> str:
        return new_files.module_of(self.sources[0])

    @functools.cached_property
    def files(self) -> frozenset[str]:
        """Its sources, and all of the project's headers that they include."""
        return frozenset(sources.with_includes(self.sources))

    @functools.cached_property
    def own_files(self) -> frozenset[str]:
        folders = new_files.folders_of(self.module)
        return frozenset(self.sources) | {path for path in self.files if path.startswith(folders)}

    @property
    def is_test(self) -> bool:
        return all(new_files.is_test(path) or path.startswith("bench/") for path in self.sources)


def read_targets() -> list[Target]:
    """In the order of the build, without those that have only generated sources."""
    targets: dict[str, Target] = {}
    for entry in json.loads((RELEASE / "compile_commands.json").read_text("utf-8")):
        paths = [os.path.relpath(source, ROOT) for source in new_files.sources_in(entry["file"])]
        paths = [path for path in paths if path in sources.all_files()]
        if paths and (found := OBJECT.search(entry["command"])):
            target = targets.setdefault(found[1], Target(found[1], {}, []))
            target.commands[entry["file"]] = [shlex.split(entry["command"])[0], *new_files.options_in(entry["command"])]
            target.sources += paths
    return list(targets.values())


def run(argv: Sequence[str], folder: pathlib.Path = ROOT) -> subprocess.CompletedProcess[str]:
    return subprocess.run(argv, cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, errors="replace", check=False)


def dev_build(*targets: str) -> None:
    if (done := run([str(ROOT / "dev"), "build", "--release", *targets])).returncode != 0:
        raise Problem(f"{done.stdout}\n{os.path.relpath(RELEASE, ROOT)} could not be prepared.",
                      "Correct what is named above, and run this again.")


def named(names: Sequence[str]) -> list[Target]:
    targets = {target.name: target for target in read_targets()}
    if unknown := [name for name in names if name not in targets]:
        raise Problem(f"{os.path.relpath(RELEASE, ROOT)} has no target with sources named {', '.join(unknown)}.",
                      "./dev check --plan prints the names of the changed targets.")
    return [targets[name] for name in names]


def check_each(targets: Sequence[Target], describe: Callable[[Target], Candidate],
               findings_in: Callable[[Target], str]) -> int:
    """Checks one target per processor, records those without findings, and returns the exit code."""
    def check(target: Target, candidate: Candidate) -> tuple[str, str]:
        started = time.monotonic()
        findings = findings_in(target).replace(f"{ROOT}/", "")
        if not findings:
            ledger.record_pass(candidate.entry, candidate.digest)
        seconds = time.monotonic() - started
        return f"{candidate.entry}: {'failed' if findings else 'passed'} in {seconds:.0f} s", findings

    code = 0
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        futures = [pool.submit(check, target, describe(target)) for target in targets]
        for number, future in enumerate(concurrent.futures.as_completed(futures), 1):
            outcome, findings = future.result()
            say(f"[{number}/{len(targets)}] {outcome}")
            if findings:
                print(findings, flush=True)
                code = 1
    return code
