"""Labels, and what their rows and tags must be. These are pure functions of the history and the log.

A post's label has a folder and a name, which are the parts of its row's key. The folder is also its tag.
"""

import collections
import random
from typing import Any

from tests.system.random.history import History, Log, Write
from tests.system.random.safety import Findings

# Many pairs would share a key or a prefix if a slash, the escape byte 0x10 or a leading zero byte were mishandled.
FOLDERS = ("a", "a/", "a/b", "a\x102Fb", "a%2Fb", "a0", "", "\0a", "\x1000a", "é ?#+:")
NAMES = ("b", "/b", "b/c", "c", "", "..")
KINDS = ("even", "odd")  # a row's type, by its number of entries
# The weights that each release counts. No release counts a probe, so it looks up a tag without changing it.
WEIGHTS = {"wider_filter": range(1, 5), "narrower_filter": range(3, 5), "rare_filter": range(2, 4),
           "new_statements": range(1, 5), "late_database": range(3, 5)}
PROBE_WEIGHT, RARE_WEIGHT = 0, 4
RARE_FOLDER = "rare"
READABLE = (*(folder for folder in FOLDERS if "\0" not in folder), RARE_FOLDER)  # a URL cannot have a zero byte

Rows = dict[str, list[str]]  # a folder's sorted entries, by name


def folders(has_postgres: bool) -> list[str]:
    """A service with a read model in PostgreSQL refuses zero bytes."""
    return [folder for folder in FOLDERS if not has_postgres or "\0" not in folder]


def draw(rng: random.Random, has_postgres: bool) -> dict[str, Any]:
    return {"folder": rng.choice(folders(has_postgres)), "name": rng.choice(NAMES), "weight": rng.randrange(4)}


def counted(history: History, log: Log, weights: range) -> list[Write]:
    return [write for write in history.writes if (label := write.effect("label")) and label["weight"] in weights
            and write.entry in log.get(write.wallet, ())]


def fold(writes: list[Write]) -> dict[str, Rows]:
    rows: dict[str, Rows] = collections.defaultdict(dict)
    for write in sorted(writes, key=lambda write: write.entry):
        label = write.effect("label")
        rows[label["folder"]].setdefault(label["name"], []).append(write.entry)
    return rows


def check_rows(history: History, folder: str, kind: str, rows: list[Any], weights: range | None) -> Findings:
    """What must hold for any response about a folder, however old its rows are."""
    labels = {write.entry: write.effect("label") for write in list(history.writes)}
    for row in rows:
        entries = row["entries"]
        if row["folder"] != folder:
            yield 2, "foreign_row", f"the folder {folder!r} has {row}"
        if KINDS[len(entries) % 2] != kind:
            yield 2, "wrong_row_type", f"{row} is served as {kind}"
        if len(set(entries)) < len(entries):
            yield 2, "wrong_row", f"{row} has an entry twice"
        for entry in entries:
            label = labels.get(entry)
            if not label or (label["folder"], label["name"]) != (row["folder"], row["name"]):
                yield 2, "shared_row", f"{row} has entry {entry}, whose label is {label}"
            elif weights and label["weight"] not in weights:
                yield 9, "stale_row", f"{row} has entry {entry}, which this release does not count"


def check_tags(history: History, events: list[Any]) -> Findings:
    """Each decision has found the last event of its partition that the running release gives the tag."""
    writes = {write.entry: write for write in history.acknowledged()}
    earlier: dict[tuple[str, str], list[tuple[str, int]]] = collections.defaultdict(list)
    for event in events:
        if not (label := (event["data"].get("effects") or {}).get("label")):
            continue
        entry, found = event["data"]["entry"], event["data"]["previous"]
        candidates = earlier[event["source"].rpartition("/")[2], label["folder"]]
        if (write := writes.get(entry)) and (weights := history.weights_during(write.start, write.end)):
            last = next((other for other, weight in reversed(candidates) if weight in weights), "")
            if found != last:
                yield 9, "wrong_tag", f"{write} has found the entry '{found}' by its tag, instead of '{last}'"
        candidates.append((entry, label["weight"]))
