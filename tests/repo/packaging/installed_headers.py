"""Checks that the installed headers include no header of Daybook that is not installed. It compiles nothing.

usage: installed_headers.py HEADER…      those of the modules and of daybook::proto
"""

import pathlib
import re
import sys
from collections.abc import Iterator, Sequence

INCLUDE = re.compile(r'^#include ["<](daybook/[^">]+)[">]', re.MULTILINE)


def included_as(file: str) -> str:
    return "daybook/" + file.rpartition("/daybook/")[2]


def missing(files: Sequence[str]) -> Iterator[str]:
    installed = {included_as(file) for file in files}
    for file in files:
        names = INCLUDE.findall(pathlib.Path(file).read_text("utf-8"))
        yield from (f"{included_as(file)} includes {name}" for name in names if name not in installed)


def main(files: Sequence[str]) -> int:
    if not files:
        print(__doc__, file=sys.stderr)
        return 2
    found = list(missing(files))
    if found:
        print(*found, "These are not installed. Add each to the HEADERS of its daybook_module.", sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
