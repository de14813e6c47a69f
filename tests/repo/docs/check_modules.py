"""framework/README.md lists every module of the framework, and docs/install.md every CMake component.

The README.md of tests/, bench/ and examples/ lists each folder there.

usage: check_modules.py      also as ./dev docs
"""

import pathlib
import re
import sys

from tests import ROOT


def compare(root: pathlib.Path, page: str, kind: str, there: set[str]) -> list[str]:
    listed = set(re.findall(r"^\| \[?`([a-z_/-]+)`", (root / page).read_text("utf-8"), re.MULTILINE))
    return [*(f"{page} does not list the {kind} {name}" for name in sorted(there - listed)),
            *(f"{page} lists {name}, which is not a {kind}" for name in sorted(listed - there))]


def folders_in(top: pathlib.Path) -> set[str]:
    """Leaves out caches, and what remains of a removed folder."""
    folders = [*top.glob("*"), *top.glob("system/*"), *top.glob("repo/*")]
    names = {f"{folder.relative_to(top)}/" for folder in folders
             if any(file.is_file() and file.suffix != ".pyc" for file in folder.rglob("*"))}
    return {name for name in names - {"system/", "repo/"} if not name.startswith(".")}


def main(root: pathlib.Path = ROOT) -> int:
    lists = {file.parent.name: file.read_text("utf-8") for file in root.glob("framework/daybook/*/CMakeLists.txt")}
    components = {"proto", *re.findall(r"^daybook_module\((\w+)", "\n".join(lists.values()), re.MULTILINE)}
    problems = compare(root, "framework/README.md", "module", set(lists))
    problems += compare(root, "docs/install.md", "component", components)
    for top in ("tests", "bench", "examples"):
        if (root / top).is_dir():
            problems += compare(root, f"{top}/README.md", "folder", folders_in(root / top))
    print("\n".join([*problems, f"modules: {len(lists)}, components: {len(components)}, {len(problems)} problems"]))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
