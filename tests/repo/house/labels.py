"""Checks that every test has exactly one of the labels that say what it needs: ./dev test selects by them.

A test with the additional label costly is in the second tier, so ./dev test --quick must not select it.

usage: labels.py [BUILD-FOLDER]      without it: the working directory
"""

import pathlib
import sys
from collections.abc import Iterator, Sequence
from typing import Any

from tests.repo.house.listed_tests import listed_tests

LABELS = {"unit", "system", "browser", "node", "rebuild", "stack"}


def wrong(tests: Sequence[dict[str, Any]]) -> Iterator[str]:
    for test in tests:
        labels: list[str] = next((each["value"] for each in test["properties"] if each["name"] == "LABELS"), [])
        if len(LABELS & set(labels)) != 1 and not test["name"].endswith("_NOT_BUILT"):
            yield f"{test['name']} has {' and '.join(labels) or 'no label'}"
        elif {"unit", "costly"} <= set(labels) and "slow" not in labels:
            yield f"{test['name']} has unit and costly, but lacks slow"


def main(build: str = ".") -> int:
    found = list(wrong(listed_tests(pathlib.Path(build))))
    if found:
        print(*found, sep="\n")
        print("Give each of them LABELS unit, system, browser, node, rebuild or stack: "
              "see CONTRIBUTING.md.")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
