"""Checks that every test has exactly one of the labels that say what it needs: ./dev test selects by them.

usage: labels.py [BUILD-FOLDER]      without it: the working directory
"""

import pathlib
import sys
from collections.abc import Iterator, Sequence
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).parent))
from listed_tests import listed_tests  # noqa: E402

LABELS = {"unit", "system", "browser", "node", "rebuild", "stack"}


def wrong(tests: Sequence[dict[str, Any]]) -> Iterator[str]:
    for test in tests:
        labels: list[str] = next((each["value"] for each in test["properties"] if each["name"] == "LABELS"), [])
        if len(LABELS & set(labels)) != 1 and not test["name"].endswith("_NOT_BUILT"):
            yield f"{test['name']} has {' and '.join(labels) or 'no label'}"


def main(build: str = ".") -> int:
    found = list(wrong(listed_tests(pathlib.Path(build))))
    if found:
        print(*found, sep="\n")
        print("Give each of them LABELS unit, system, browser, node, rebuild or stack: "
              "see CONTRIBUTING.md.")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
