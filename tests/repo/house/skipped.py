"""Prints why tests were skipped. CTest lists only their names.

usage: skipped.py RESULTS      the JUnit file of a run
"""

import pathlib
import re
import sys
from collections.abc import Iterator
from xml.etree import ElementTree

# As GoogleTest, unittest, tests/needs.py and ./dev give it.
REASON = re.compile(r"""skipped(?::\s+|\n| ['"])(.+?)['"]?$""", re.IGNORECASE | re.MULTILINE)


def reasons(results: str) -> Iterator[str]:
    for case in ElementTree.fromstring(results).iter("testcase"):
        skipped = case.find("skipped")
        if skipped is not None and skipped.get("message", "").startswith("SKIP_"):
            found = REASON.search(case.findtext("system-out", ""))
            yield f"{case.get('name')}: {found[1] if found else 'see its output, with ./dev test -R NAME -- -V'}"


if __name__ == "__main__":
    if lines := list(reasons(pathlib.Path(sys.argv[1]).read_text("utf-8", "replace"))):
        print("\nWhy tests were skipped:", *lines, sep="\n  ")
