#!/usr/bin/env python3
"""Checks the files that are newer than these linters: C++ with clang-tidy-22, Python with ruff and mypy.

usage: new_files.py [FILE…]          without FILE: every new file that git knows or does not ignore
       new_files.py --python         only the Python files
       new_files.py --cpp MODULE     only the C++ files of that folder, without the modules below it

The older files, listed in existing_files.txt, are exempt. The rules are in .clang-tidy and pyproject.toml. Tests
need no type annotations, and the slow analyzer of clang-tidy leaves them out. What is missing is made first: the
preset `clang` in build/clang, the headers generated there, and the Python tools.

Each C++ file is parsed by itself. For whole modules, tidy.py and analyzer.py in tests/repo/check are far cheaper.

DAYBOOK_TEST_UNTIL (seconds since 1970; CI sets it) is the moment from which the remaining C++ files are skipped. What
was found until then is reported as usual. The files changed last are checked first.

Other versions of clang-tidy have other findings. Without version 22, the C++ files are skipped.
"""

import concurrent.futures
import hashlib
import json
import math
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator

if not __package__:  # started by its path, as editors and Git hooks do
    sys.path[0] = str(pathlib.Path(__file__).resolve().parents[3])

from stack import python
from stack.base import Problem, say, shared_length
from tests import ROOT
from tests.repo.lint import lint

APP, APP_PARTS = "framework/daybook/app", ("app", "engine", "api", "admin", "host")  # they share their tests
BUILD = ROOT / "build" / "clang"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "daybook-clang-tidy"
BY_HAND = "./dev build --clang"
SUFFIXES = (".cc", ".h", ".py")
# Only newer libraries than Debian 12's can compile these, and clang-tidy runs with Debian 12's.
UNCOMPILABLE = {"framework/daybook/base/internal/abseil_versions.cc"}
# Inlines only small functions, and limits the work for each function: docs/internals/design/build.md.
ANALYZER_OPTIONS = ["-Xclang", "-analyzer-config", "-Xclang", "mode=shallow,max-nodes=10000"]


def run(argv: list[str], **environment: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        argv, cwd=ROOT, env={**os.environ, **environment}, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT, text=True, errors="replace", check=False,
    )


def is_test(path: str) -> bool:
    return path.startswith("tests/") or "/tests/" in path or path.endswith(("_test.cc", "_test.py"))


# --- C++ -------------------------------------------------------------------------------------------------------------


def generate_sources(build: pathlib.Path) -> None:
    """Runs the commands of the outdated generated headers and sources. Ninja would first compile the libraries that
    their targets link."""
    ninja = ["ninja", "-C", str(build)]
    listed = run([*ninja, "-t", "targets", "all"]).stdout
    files = re.findall(r"^([^/\s][^:\s]*\.(?:h|inc|cc)): CUSTOM_COMMAND$", listed, re.MULTILINE)
    if not files:
        return
    outdated = run([*ninja, "-n", "-v", *files], NINJA_STATUS="").stdout.splitlines()
    for file in files:
        (build / file).parent.mkdir(parents=True, exist_ok=True)
    for command in run([*ninja, "-t", "commands", "-s", *files]).stdout.splitlines():
        if command in outdated and (made := run(["sh", "-c", command])).returncode != 0:
            raise Problem(f"{made.stdout}\nA file in {build} could not be generated.",
                          f"Correct what is named above. The command was: {command}")


def prepare_build() -> None:
    """Configures the preset, and generates the headers that sources include; compiles nothing."""
    if (made := run([str(ROOT / "dev"), "build", "--clang", "build.ninja"])).returncode != 0:
        raise Problem(f"{made.stdout}\nbuild/clang could not be configured.", f"See above; then: {BY_HAND}")
    generate_sources(BUILD)


def options_in(command: str) -> list[str]:
    """The compiler's options without input and output, and with the source of a precompiled header instead of it: it
    may not be built."""
    arguments = shlex.split(command)[1:]
    while "-include-pch" in arguments:
        at = arguments.index("-include-pch")
        del arguments[at - 1 : at + 3]  # -Xclang -include-pch -Xclang FILE
    del arguments[arguments.index("-o") : arguments.index("-o") + 2]
    del arguments[arguments.index("-c") : arguments.index("-c") + 2]
    return arguments


def sources_in(file: str) -> list[str]:
    """The sources that a unity file includes; any other file is its own source."""
    if "/Unity/" not in file:
        return [file]
    return re.findall(r'^#include "(.*)"', pathlib.Path(file).read_text("utf-8"), re.MULTILINE)


def read_options() -> dict[str, list[str]]:
    """The options of each source that the build compiles."""
    entries = json.loads((BUILD / "compile_commands.json").read_text("utf-8"))
    return {os.path.relpath(source, ROOT): options_in(entry["command"])
            for entry in entries for source in sources_in(entry["file"])}


def options_for(path: str, known: dict[str, list[str]]) -> list[str]:
    """Its own options, or those of the closest source: the build compiles no header, and no file it was not told of."""
    return known.get(path) or known[max(known, key=lambda other: shared_length(path, other))]


def mark_of(path: str, options: list[str]) -> pathlib.Path | None:
    """The file that is there if nothing was found in the same text with the same headers; None if it does not compile.

    Next to the compiler's cache, so that a new clone finds it too."""
    whole = subprocess.run(["clang++-22", "-E", "-P", "-xc++", *options, path], cwd=ROOT, capture_output=True,
                           check=False)
    if whole.returncode != 0:
        return None
    parts = [path.encode(), (ROOT / path).read_bytes(), whole.stdout, (ROOT / ".clang-tidy").read_bytes()]
    return CACHE / hashlib.sha256(b"\0".join(parts)).hexdigest()


def tidy(path: str, options: list[str]) -> str:
    """What clang-tidy finds in this one file, not in what it includes; empty if nothing."""
    mark = mark_of(path, options)
    if mark is not None and mark.is_file():
        return ""
    checks = ["--checks=-clang-analyzer-*"] if is_test(path) else []
    found = run(["clang-tidy-22", "--quiet", "--warnings-as-errors=*", "--header-filter=^$", *checks, path,
                 "--", "-xc++", *options, *ANALYZER_OPTIONS])
    if found.returncode == 0:
        if mark is not None:
            mark.parent.mkdir(parents=True, exist_ok=True)
            mark.touch()
        return ""
    lines = [line for line in found.stdout.splitlines() if not re.match(r"\d+ warnings? (?:and|generated)", line)]
    return "\n".join(lines).replace(f"{ROOT}/", "") or f"{path}: clang-tidy ended with {found.returncode}"


def newest_first(paths: list[str]) -> list[str]:
    """Uncommitted changes, then by the last commit that changed the file."""
    changed = "".join(run(["git", *words, "--name-only"]).stdout for words in (["diff", "HEAD"], ["log", "--format="]))
    age = {path: rank for rank, path in enumerate(dict.fromkeys(changed.splitlines()))}
    return sorted(paths, key=lambda path: age.get(path, -1))


def check_cpp(paths: list[str], until: float) -> Iterator[str | None]:
    """For each file: what was found, which may be empty; or None if it was skipped."""
    if not paths:
        return
    if not shutil.which("clang-tidy-22"):
        yield from (None for _ in paths)
        return
    paths = newest_first(paths)
    prepare_build()
    known = read_options()
    say(f"clang-tidy: {len(paths)} files, ten to forty seconds each that has changed")
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = pool.map(lambda path: tidy(path, options_for(path, known)) if time.time() < until else None, paths)
        for done, (path, found) in enumerate(zip(paths, results, strict=True), 1):
            if found is not None:
                say(f"[{done}/{len(paths)}] {path}{': see below' if found else ''}")
            yield found


# --- Python ----------------------------------------------------------------------------------------------------------


def base_of(path: str) -> str:
    """Where the names of a file's imports begin: at the root for tests/ and for packages, else in its folder."""
    folder = (ROOT / path).parent
    is_package = (folder / "__init__.py").is_file() or (folder / "__main__.py").is_file()
    return str(ROOT if is_package or path.startswith("tests/") else folder)


def check_python(paths: list[str]) -> Iterator[str]:
    if not paths:
        return
    tools = python.environment("lint", pathlib.Path(__file__).with_name("requirements.txt")) / "bin"
    say(f"ruff and mypy: {len(paths)} files")
    found = run([str(tools / "ruff"), "check", "--quiet", "--output-format=concise", *paths])
    if found.returncode != 0:
        yield found.stdout.strip()
    by_base: dict[tuple[str, bool], list[str]] = {}
    for path in paths:
        if not path.endswith("_test.py"):
            by_base.setdefault((base_of(path), is_test(path)), []).append(path)
    for (base, in_tests), scripts in by_base.items():
        options = ["--allow-untyped-defs", "--allow-incomplete-defs", "--no-check-untyped-defs"] if in_tests else []
        found = run([str(tools / "mypy"), "--no-error-summary", *options, *scripts], MYPYPATH=base)
        if found.returncode != 0:
            yield found.stdout.strip()


# --- all -------------------------------------------------------------------------------------------------------------


def read_exempt() -> set[str]:
    return {line for line in lint.EXEMPT_FROM_TIDY if not line.startswith("#")} | UNCOMPILABLE


def folders_of(module: str) -> tuple[str, ...]:
    """Each ends with a slash."""
    return tuple(f"framework/daybook/{part}/" for part in APP_PARTS) if module == APP else (f"{module}/",)


def module_of(path: str) -> str:
    """The closest folder with a CMakeLists.txt. The parts of the library `app` count as one."""
    if path.startswith(folders_of(APP)):
        return APP
    folders = pathlib.PurePosixPath(path).parents
    return next((str(folder) for folder in folders if (ROOT / folder / "CMakeLists.txt").is_file()), ".")


def files_named(arguments: list[str]) -> list[str]:
    """The files to look at, relative to the root."""
    files = lint.files_of_git()
    if arguments == ["--python"]:
        files = [path for path in files if path.endswith(".py")]
    elif len(arguments) == 2 and arguments[0] == "--cpp":
        module = os.path.normpath(arguments[1])
        files = [path for path in files if path.endswith((".cc", ".h")) and module_of(path) == module]
        if not files:
            raise Problem(f"{module} is not a module with C++ files.", "Name one such as framework/daybook/store.")
    elif unknown := [a for a in arguments if a.startswith("-")]:
        raise Problem(f"new_files.py: unknown or misplaced option {unknown[0]}", "--help shows the usage.")
    elif arguments:
        named = [os.path.relpath(pathlib.Path(a).resolve(), ROOT) for a in arguments]
        if strange := sorted(set(named) - set(files)):
            raise Problem(f"Not a file of this project: {', '.join(strange)}", "It is missing, or git ignores it.")
        files = named
    return [path for path in files if path.endswith(SUFFIXES) and lint.is_linted(path)]


def main(arguments: list[str]) -> int:
    if "--help" in arguments or "-h" in arguments:
        print(__doc__)
        return 0
    until = float(os.environ.get("DAYBOOK_TEST_UNTIL") or math.inf)
    try:
        files = files_named(arguments)
        exempt = read_exempt()
        new = [path for path in files if path not in exempt]
        results = [*check_python([p for p in new if p.endswith(".py")]),
                   *check_cpp([p for p in new if not p.endswith(".py")], until)]
    except Problem as problem:
        print(problem, file=sys.stderr)
        return 2
    findings = [text for text in results if text]
    for text in findings:
        print(text)
    skipped = results.count(None)
    why = "the time was over" if shutil.which("clang-tidy-22") else "clang-tidy-22 is not installed"
    late = f"{skipped} skipped because {why}, " if skipped else ""
    print(f"new files: {len(new) - skipped} checked, {late}{len(files) - len(new)} older ones exempt: "
          + ("nothing found" if not findings else "correct what is named above; where a linter is wrong, say why in "
             "the code: // NOLINT(CHECK): REASON, # noqa: RULE, # type: ignore[CODE]"))
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
