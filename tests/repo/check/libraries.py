"""Compiles targets with -fsyntax-only against library versions that the first tier does not use.

  debian13   the release build's commands, with the headers of Debian 13's RocksDB in front
  current    the commands of the conda-forge build; run it through DAYBOOK_DEPS=conda ./dev exec

Without TARGET, it compiles every target that has not passed with today's content.
"""

import argparse
import functools
import os
import pathlib
import shutil
import sys
from collections.abc import Sequence

from stack.base import RELEASE, Problem, locked, say
from tests import ROOT
from tests.repo.check import CACHE, IS_CONDA, sources, targets
from tests.repo.check.changes import Candidate
from tests.repo.check.targets import Target
from tests.repo.house.needed_targets import outputs_of
from tests.repo.lint import new_files

PINS = {"debian13": "tests/repo/check/debian13_rocksdb.txt", "current": "cmake/environment.yml"}
STORE = "framework/daybook/store"


def uses_rocksdb(target: Target) -> bool:
    return any(include.startswith("rocksdb/") for path in target.files for include in sources.includes_in(path))


def affected_by(libraries: str) -> list[Target]:
    """A target that includes no RocksDB header compiles the same with every version of it."""
    return [target for target in targets.read_targets() if libraries == "current" or uses_rocksdb(target)]


def is_store(target: Target) -> bool:
    return not target.is_test and (target.module == STORE or uses_rocksdb(target))


def describe(libraries: str, target: Target) -> Candidate:
    return Candidate(target.name, f"{target.name} with {libraries} libraries", target.own_files,
                     sources.digest({*target.files, PINS[libraries]}), target.is_test, PINS[libraries])


def micromamba() -> str | None:
    """Looks where ./dev does."""
    places = ("micromamba", os.environ.get("MAMBA_EXE", ""), os.path.expanduser("~/.local/bin/micromamba"))
    return next(filter(None, map(shutil.which, filter(None, places))), None)


def debian13_headers() -> pathlib.Path:
    folder = CACHE / f"rocksdb-{sources.digest([PINS['debian13']])[:12]}"
    complete = folder / "complete"
    with locked("debian13-rocksdb"):
        if not complete.is_file():
            if not (program := micromamba()):
                raise Problem("micromamba is not installed.", "docs/install.md says how to get it.")
            say("fetching Debian 13's version of RocksDB from conda-forge (once)")
            done = targets.run([program, "create", "--yes", "--quiet", "--no-deps", "--prefix", str(folder),
                                "--override-channels", "--channel", "conda-forge",
                                "--file", str(ROOT / PINS["debian13"])])
            if done.returncode != 0 or not (folder / "include/rocksdb/db.h").is_file():
                raise Problem(f"{done.stdout}\nmicromamba could not install what {PINS['debian13']} names.",
                              f"It needs conda-forge once. Remove {folder}, and run this again.")
            complete.touch()
    return folder / "include"


def findings_in(first_options: Sequence[str], target: Target) -> str:
    runs = [targets.run([compiler, *first_options, *options, "-Werror", "-fsyntax-only", file], RELEASE)
            for file, (compiler, *options) in target.commands.items()]
    return "\n".join(done.stdout or f"The compiler ended with exit code {done.returncode}."
                     for done in runs if done.returncode != 0)


def check(libraries: str, names: Sequence[str]) -> int:
    if libraries == "current" and not IS_CONDA:
        raise Problem("The current libraries come from conda-forge, but this is the system's build.",
                      "Put DAYBOOK_DEPS=conda ./dev exec before the command.")
    targets.dev_build("build.ninja")
    described = functools.partial(describe, libraries)
    chosen = targets.named(names) or [one for one in affected_by(libraries) if not described(one).has_passed()]
    first_options = ["-isystem", str(debian13_headers())] if libraries == "debian13" else []
    new_files.generate_sources(RELEASE)
    if precompiled := [path for path in outputs_of(RELEASE) if path.endswith(".gch")]:
        targets.dev_build(*precompiled)
    return targets.check_each(chosen, described, functools.partial(findings_in, first_options))


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m tests.repo.check.libraries", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("libraries", choices=PINS)
    parser.add_argument("targets", nargs="*", metavar="TARGET")
    given = parser.parse_args()
    try:
        return check(given.libraries, given.targets)
    except Problem as problem:
        print(problem, file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
