"""Every seeded bug in the framework is switched on by a test. CONTRIBUTING.md explains seeded bugs."""

import re
import sys

from tests import ROOT


def main() -> int:
    seeded, named = set(), set()
    for file in (file for folder in ("examples", "framework", "tests") for file in (ROOT / folder).rglob("*")):
        if file.suffix in (".cc", ".h") and "tests" in file.relative_to(ROOT).parts:
            named.update(re.findall(r'"(\w+)"', file.read_text("utf-8")))
        elif file.suffix in (".cc", ".h"):
            seeded.update(re.findall(r'\bSeededBug\("(\w+)"\)', file.read_text("utf-8")))
    named.update(re.findall(r"--seeded-bug=(\w+)", (ROOT / "tests/system/random/CMakeLists.txt").read_text("utf-8")))
    for name in sorted(seeded - named):
        print(f"no test names the seeded bug {name}")
    print(f"seeded bugs: {len(seeded)}")
    return 1 if seeded - named or not seeded else 0


if __name__ == "__main__":
    sys.exit(main())
