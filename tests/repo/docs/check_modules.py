"""framework/README.md lists every module of the framework, and docs/install.md every CMake component.

usage: check_modules.py      also as ./dev docs
"""

import pathlib
import re
import sys

from tests import ROOT


def compare(root: pathlib.Path, page: str, kind: str, there: set[str]) -> list[str]:
    listed = set(re.findall(r"^\| \[?`([a-z_]+)`", (root / page).read_text("utf-8"), re.MULTILINE))
    return [*(f"{page} does not list the {kind} {name}" for name in sorted(there - listed)),
            *(f"{page} lists {name}, which is not a {kind}" for name in sorted(listed - there))]


def main(root: pathlib.Path = ROOT) -> int:
    lists = {file.parent.name: file.read_text("utf-8") for file in root.glob("framework/daybook/*/CMakeLists.txt")}
    components = {"proto", *re.findall(r"^daybook_module\((\w+)", "\n".join(lists.values()), re.MULTILINE)}
    problems = compare(root, "framework/README.md", "module", set(lists))
    problems += compare(root, "docs/install.md", "component", components)
    print("\n".join([*problems, f"modules: {len(lists)}, components: {len(components)}, {len(problems)} problems"]))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
