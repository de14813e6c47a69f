"""Checks the generated reference pages of the framework and of the Beneficiary example, or rewrites them.

usage: generate.py [--update] [EXAMPLES | PROGRAM…]      also as ./dev docs [--update]

EXAMPLES is the folder with the built examples, such as build/dev/examples. Without it or its programs, only
reasons.md is covered. The text above a page's marker is written by hand.
"""

import difflib
import functools
import pathlib
import sys

from tests import ROOT
from tests.repo.docs import metrics, reasons, settings
from tests.repo.docs.pages import EXAMPLE, FRAMEWORK, Mismatch

FOLDERS = {FRAMEWORK: "docs/reference", EXAMPLE: f"{EXAMPLE}/docs"}
MARKER = "<!-- generated: do not edit below this line -->\n"


def renew(file: pathlib.Path, tables: str, update: bool) -> list[str]:
    page = file.read_text("utf-8")
    introduction, marker, _ = page.partition(MARKER)
    if not marker:
        return [f"{file} lacks the line {MARKER.strip()}"]
    renewed = introduction + marker + tables
    if renewed == page:
        return []
    if update:
        file.write_text(renewed, "utf-8")
        print(f"updated {file}")
        return []
    changes = list(difflib.unified_diff(page.splitlines(), renewed.splitlines(), n=0, lineterm=""))[2:]
    return ["\n".join([f"{file} is out of date: ./dev docs --update", *changes])]


def main(arguments: list[str], root: pathlib.Path = ROOT) -> int:
    generators = {"reasons.md": functools.partial(reasons.tables, root)}
    if paths := [pathlib.Path(argument) for argument in arguments if not argument.startswith("--")]:
        if paths[0].is_dir():
            paths = [paths[0] / name.partition("-")[0] / name for name in settings.PROGRAMS]
        binaries = {path.name: path for path in paths}
        generators["settings.md"] = functools.partial(settings.tables, root, binaries)
        generators["metrics.md"] = functools.partial(metrics.tables, root, binaries)
    problems = []
    for page, generate in generators.items():
        try:
            for owner, tables in generate().items():
                problems += renew(root / FOLDERS[owner] / page, tables, "--update" in arguments)
        except Mismatch as mismatch:
            problems.append(str(mismatch))
    print("\n".join([*problems, f"generated pages ({', '.join(generators)}): {len(problems)} problems"]))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
