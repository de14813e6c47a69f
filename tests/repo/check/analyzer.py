"""Runs Clang's static analyzer on the C++ files of modules, except tests and those in existing_files.txt.

Parsing costs more than the analysis, so the files of one unity file are analyzed together. Clang follows paths only in
the main file, and in the .cc files that a main file named UnifiedSource includes directly. Headers are therefore
included first, as copies with that suffix; their include guards then hide the originals.
"""

import argparse
import concurrent.futures
import dataclasses
import os
import pathlib
import re
import sys
import tempfile
from collections.abc import Iterable, Iterator

from stack.base import RELEASE, Problem, say
from tests import ROOT
from tests.repo.check import ledger, sources, targets, tidy
from tests.repo.lint import new_files

SETTINGS = (tidy.SETTINGS, "tests/repo/check/analyzer.py", "tests/repo/lint/new_files.py")


@dataclasses.dataclass
class Unit:
    """Files that are parsed together, in this order."""

    paths: list[str]
    options: list[str]

    @property
    def name(self) -> str:
        return min(self.paths) + (f" and {len(self.paths) - 1} more" if len(self.paths) > 1 else "")


def files_by_module() -> dict[str, set[str]]:
    modules: dict[str, set[str]] = {}
    for path in sorted(sources.new_cpp_files()):
        if not new_files.is_test(path):
            modules.setdefault(new_files.module_of(path), set()).add(path)
    return modules


def digest(paths: Iterable[str]) -> str:
    return sources.digest({*SETTINGS, *sources.with_includes(paths)})


def compiled_units() -> Iterator[Unit]:
    for target in targets.read_targets():
        for file, command in target.commands.items():
            paths = [os.path.relpath(source, ROOT) for source in new_files.sources_in(file)]
            yield Unit([path for path in paths if path in sources.all_files()],
                       list(tidy.clang_options(command, is_test=False)))


def units_of(paths: set[str], compiled: list[Unit]) -> Iterator[Unit]:
    """Each file is in one unit. A file that the build does not use gets the options of the closest source."""
    left = set(paths)
    for unit in sorted(compiled, key=lambda one: -len(paths.intersection(one.paths))):
        if left and (taken := left & sources.with_includes(unit.paths)):
            left -= taken
            # A header reaches more files than any header that it includes, so it comes after them.
            headers = sorted(taken.difference(unit.paths), key=lambda one: (len(sources.with_includes([one])), one))
            yield Unit([*headers, *(path for path in unit.paths if path in taken)], unit.options)
    known = {path: unit.options for unit in compiled for path in unit.paths}
    yield from (Unit([path], new_files.options_for(path, known)) for path in sorted(left))


def write_main_file(unit: Unit, folder: pathlib.Path) -> pathlib.Path:
    lines = []
    for path in unit.paths:
        file = ROOT / path
        if path.endswith(".h"):
            file = folder / f"{path}.cc"
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes((ROOT / path).read_bytes())
        lines.append(f'#include "{file}"\n')
    main_file = folder / "UnifiedSource.cc"
    main_file.write_text("".join(lines), "utf-8")
    return main_file


def findings_in(unit: Unit) -> str:
    """Includes findings in other files, because each path starts in one of the unit's functions."""
    checks = re.findall(r"-?clang-analyzer-[\w.*]+", (ROOT / tidy.SETTINGS).read_text("utf-8"))
    with tempfile.TemporaryDirectory() as folder:
        done = targets.run([tidy.PROGRAM, "--quiet", "--config={}", f"--checks=-*,{','.join(checks)}",
                            "--warnings-as-errors=*", "--header-filter=.*",
                            str(write_main_file(unit, pathlib.Path(folder))),
                            "--", *unit.options, *new_files.ANALYZER_OPTIONS], RELEASE)
    if done.returncode == 0:
        return ""
    output = re.sub(rf"{re.escape(folder)}/(\S+\.h)\.cc", r"\1", done.stdout).replace(f"{ROOT}/", "")
    return output or f"{tidy.PROGRAM} ended with exit code {done.returncode}"


def check(unit: Unit) -> str:
    """The findings, unless the same content has passed before."""
    entry, content = f"analyzer on {unit.name}", digest(unit.paths)
    if ledger.read(entry).digest == content:
        return ""
    if not (findings := findings_in(unit)):
        ledger.record_pass(entry, content)
    return findings


def check_all(units: list[Unit]) -> int:
    code = 0
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for number, (unit, findings) in enumerate(zip(units, pool.map(check, units), strict=True), 1):
            say(f"[{number}/{len(units)}] {unit.name}: {'failed' if findings else 'passed'}")
            if findings:
                print(findings, flush=True)
                code = 1
    if code:
        print("Correct what is named above. Where the analyzer is wrong, say why: // NOLINT(CHECK): REASON")
    return code


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m tests.repo.check.analyzer", description=__doc__)
    parser.add_argument("modules", nargs="*", metavar="MODULE", type=os.path.normpath,
                        help="a folder such as framework/daybook/store; the default is all modules")
    files = files_by_module()
    modules = parser.parse_args().modules or list(files)
    if unknown := [module for module in modules if module not in files]:
        parser.error(f"{unknown[0]} is not a module with files to analyze. Name one such as framework/daybook/store.")
    try:
        targets.dev_build("build.ninja")
        new_files.generate_sources(RELEASE)
    except Problem as problem:
        print(problem, file=sys.stderr)
        return 2
    compiled = list(compiled_units())
    return check_all([unit for module in modules for unit in units_of(files[module], compiled)])


if __name__ == "__main__":
    sys.exit(main())
