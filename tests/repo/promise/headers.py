"""Compares today's installed headers with recorded/headers.ndjson, which has every public declaration of every release.

In that file, a line with a string names a header, and the lines with objects after it are its declarations. Each
release appends what is not there yet, so the declarations of earlier releases stay as they were recorded.

usage: headers.py   exits with 77 if this system cannot read the headers
"""

from __future__ import annotations

import functools
import itertools
import json
import pathlib
import re
import shutil
import sys

from tests import ROOT
from tests.repo.promise import compatible, corrections, declarations, skipping
from tests.repo.promise.declarations import Entry

INCLUDE = ROOT / "framework"
PROTOS = ROOT / "proto"
RECORDED = pathlib.Path(__file__).parent / "recorded" / "headers.ndjson"


def public_headers() -> list[str]:
    names = sorted(str(path.relative_to(INCLUDE)) for path in INCLUDE.rglob("*.h"))
    return [name for name in names if not {"internal", "tests", "tool"} & set(pathlib.PurePath(name).parts)]


@functools.cache
def brought_by(header: str, include: pathlib.Path = INCLUDE) -> set[str]:
    """The header, and all of ours that it includes, directly or not."""
    found, left = set(), [header]
    while left:
        name = left.pop()
        if name not in found and (include / name).is_file():
            found.add(name)
            left += re.findall(r'^#include "([^"]+)"', (include / name).read_text("utf-8"), re.MULTILINE)
    return found


def parse(text: str) -> list[Entry]:
    entries, header = [], ""
    for value in map(json.loads, text.splitlines()):
        if isinstance(value, str):
            header = value
        else:
            entries.append({"in": header, **value})
    return entries


def serialize(entries: list[Entry]) -> str:
    values: list[object] = []
    for header, group in itertools.groupby(entries, lambda entry: entry["in"]):
        values += [header, *({key: value for key, value in entry.items() if key != "in"} for entry in group)]
    return "".join(json.dumps(value, separators=(",", ":")) + "\n" for value in values)


def recorded() -> list[Entry]:
    return parse(RECORDED.read_text("utf-8"))


def obstacle() -> str:
    """Why today() cannot work on this system. Empty if it can."""
    if not declarations.compiler():
        return declarations.NO_COMPILER
    # Clang finds only the system's protobuf headers, which reject the code of another protoc.
    if not pathlib.Path(shutil.which("protoc") or "/").resolve().is_relative_to("/usr"):
        return "Reading the headers needs the system's protoc and libraries, not those of a conda environment."
    return ""


def today() -> list[Entry]:
    return declarations.read(INCLUDE, public_headers(), PROTOS)


def breaks(old: list[Entry], new: list[Entry]) -> list[tuple[str, str]]:
    return list(compatible.breaks(old, new, lambda header, other: other in brought_by(header)))


def findings(entries: list[Entry]) -> list[str]:
    return corrections.broken("HEADERS", breaks(recorded(), entries))


def merged(old: list[Entry], new: list[Entry]) -> list[Entry]:
    """What was recorded, without what has been corrected since, and then what is new."""
    corrected = {name for name, _ in breaks(old, new)}
    kept = [entry for entry in old if not {entry["name"], compatible.scope_of(entry)} & corrected]
    return list({json.dumps(entry, sort_keys=True): entry for entry in kept + new}.values())


def main(arguments: list[str]) -> int:
    if arguments:
        print(__doc__)
        return 0 if "--help" in arguments or "-h" in arguments else 2
    skipping.skip_if(obstacle())
    return corrections.report(findings(today()), f"{len(recorded())} recorded declarations are compatible")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
