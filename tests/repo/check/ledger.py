"""Remembers which work has passed, for which content, and when. Deleting the ledger only causes more work."""

import dataclasses
import json
import os
import pathlib
import time
import urllib.parse

from tests.repo.check import CACHE

CUT_OFFS_MAX = 2


@dataclasses.dataclass
class Entry:
    digest: str = ""  # of the content that passed last
    turn: float = 0  # the rotation begins with the smallest
    cut_offs: int = 0


def file_of(name: str) -> pathlib.Path:
    return CACHE / "ledger" / urllib.parse.quote(name, safe="")


def read(name: str) -> Entry:
    try:
        return Entry(**json.loads(file_of(name).read_text("utf-8")))
    except (OSError, ValueError, TypeError):
        return Entry()


def write(name: str, entry: Entry) -> None:
    file = file_of(name)
    file.parent.mkdir(parents=True, exist_ok=True)
    draft = file.with_name(f"{file.name}.{os.getpid()}")
    draft.write_text(json.dumps(dataclasses.asdict(entry)), "utf-8")
    draft.replace(file)


def record_pass(name: str, digest: str) -> None:
    write(name, Entry(digest, time.time()))


def record_cut_off(name: str) -> None:
    """Work that is cut off repeatedly goes to the end of the rotation, so that it cannot block the rest."""
    entry = read(name)
    entry.cut_offs += 1
    write(name, entry if entry.cut_offs < CUT_OFFS_MAX else Entry(entry.digest, time.time()))
