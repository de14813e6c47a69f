"""Runs clang-tidy without its analyzer on the unity files of targets. That is far cheaper than a run per file.

It reports findings in the target's own module, except in the files of tests/repo/lint/existing_files.txt.
"""

import argparse
import os
import re
import sys
from collections.abc import Collection, Iterator, Sequence

from stack.base import RELEASE, Problem
from tests import ROOT
from tests.repo.check import sources, targets
from tests.repo.check.changes import Candidate
from tests.repo.check.targets import Target
from tests.repo.lint import new_files

PROGRAM = "clang-tidy-22"
SETTINGS = ".clang-tidy"
DIAGNOSTIC = re.compile(r"^(\S+?):\d+:\d+: (warning|error): ", re.MULTILINE)


def reported_files(target: Target) -> frozenset[str]:
    return target.own_files & sources.new_cpp_files()


def describe(target: Target) -> Candidate:
    return Candidate(target.name, f"clang-tidy of {target.name}", reported_files(target),
                     sources.digest({*target.own_files, SETTINGS}), target.is_test, SETTINGS)


def candidates() -> list[Candidate]:
    return [describe(target) for target in targets.read_targets() if reported_files(target)]


def clang_options(command: Sequence[str], is_test: bool) -> Iterator[str]:
    """The options of a GCC command that affect parsing."""
    for option, following in zip(command, [*command[1:], ""], strict=True):
        if option.startswith(("-D", "-U", "-I", "-std=", "-pthread", "-m")):
            yield option
        elif option == "-isystem":
            yield from (option, following)
        elif option == "-include" and is_test:
            # Tests may rely on their precompiled header. -Xclang keeps Clang from looking for GCC's compiled form.
            yield from ("-Xclang", option, "-Xclang", following)


def relevant(output: str, reported: Collection[str]) -> Iterator[str]:
    """The warnings in the reported files. After a compiler error they are unreliable, so only errors count then."""
    found = list(DIAGNOSTIC.finditer(output))
    has_error = any(one[2] == "error" for one in found)
    for one, end in zip(found, [*(one.start() for one in found[1:]), len(output)], strict=False):
        if one[2] == "error" or (not has_error and os.path.relpath(RELEASE / one[1], ROOT) in reported):
            yield output[one.start() : end].rstrip()


def findings_in(target: Target) -> str:
    findings = []
    for file, command in target.commands.items():
        done = targets.run([PROGRAM, "--quiet", f"--config-file={ROOT / SETTINGS}",
                            "--checks=-clang-analyzer-*,-bugprone-suspicious-include",
                            f"--header-filter={'|'.join(new_files.folders_of(target.module))}", file,
                            "--", "-xc++", *clang_options(command, target.is_test)], RELEASE)
        found = list(relevant(done.stdout, reported_files(target)))
        if done.returncode != 0 and not found:
            found = [f"{done.stdout}\n{file}: {PROGRAM} ended with exit code {done.returncode}"]
        findings += found
    return "\n".join(findings)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m tests.repo.check.tidy", description=__doc__)
    parser.add_argument("targets", nargs="+", metavar="TARGET")
    names = parser.parse_args().targets
    try:
        targets.dev_build("build.ninja")
        chosen = targets.named(names)
        new_files.generate_sources(RELEASE)
    except Problem as problem:
        print(problem, file=sys.stderr)
        return 2
    if code := targets.check_each(chosen, describe, findings_in):
        print("Correct what is named above. Where clang-tidy is wrong, say why: // NOLINT(CHECK): REASON")
    return code


if __name__ == "__main__":
    sys.exit(main())
