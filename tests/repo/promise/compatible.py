"""Whether source code written against the recorded declarations compiles with today's, and means the same.

Allowed are new names, new parameters with a default, new fields at the end, new enumerators, and an implementation of
what had to be implemented.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator

from tests.repo.promise.declarations import Entry

# Marks that may go, because callers do not depend on them.
LOOSENED = {"explicit", "pure", "abstract", "final", "noexcept", "deprecated", "nodiscard"}


def marks(entry: Entry) -> set[str]:
    return set(entry.get("marks", []))


def scope_of(entry: Entry) -> str:
    return str(entry["name"].rpartition("::")[0])


def extended(old: list[str], new: list[str]) -> bool:
    """The same parameters, and then only those with a default."""
    return new[: len(old)] == old and all(" = " in parameter for parameter in new[len(old) :])


def meaning_of(entry: Entry) -> str:
    """An alias's target, without the internal parts that a program cannot name.

    These are the arguments of an internal type function, and the internal alternatives at the end of a variant.
    """
    means = re.sub(r"^(= typename internal::\w+)<.*>(::\w+)$", r"\1\2", entry.get("means", ""))
    return re.sub(r"^(= std::variant<.*?)(, internal::\w+)+>$", r"\1, internal>", means)


def fits(old: Entry, new: Entry) -> bool:
    """Whether today's declaration can stand in for the recorded one."""
    same = all(old.get(key) == new.get(key) for key in ("returns", "type", "default", "value"))
    same = same and meaning_of(old) == meaning_of(new)
    lost, gained = marks(old) - marks(new), marks(new) - marks(old)
    if "virtual" in marks(old) and new.get("takes", []) != old.get("takes", []):
        return False  # users override it
    return (same and not lost - LOOSENED and not gained - {"noexcept", "aggregate", "virtual"}
            and extended(old.get("takes", []), new.get("takes", []))
            and extended(old.get("template", []), new.get("template", []))
            and set(old.get("bases", [])) <= set(new.get("bases", [])))


def by_key(entries: Iterable[Entry]) -> dict[tuple[str, str], list[Entry]]:
    found = defaultdict(list)
    for entry in entries:
        found[entry["kind"], entry["name"]].append(entry)
    return found


def fields_by_type(entries: Iterable[Entry]) -> dict[str, list[str]]:
    found: dict[str, list[str]] = defaultdict(list)
    for entry in entries:
        if entry["kind"] == "field" and entry["name"] not in found[scope_of(entry)]:  # one that moved is recorded twice
            found[scope_of(entry)].append(entry["name"])
    return found


def text_of(entry: Entry) -> str:
    return ", ".join(f"{key} {value}" for key, value in entry.items() if key not in ("in", "kind", "name"))


def with_indirect_bases(entries: list[Entry]) -> list[Entry]:
    """A class still converts to a base that it inherits through another. Ambiguous base names are not followed."""
    types = defaultdict(list)
    for entry in entries:
        if entry["kind"] == "type":
            types[entry["name"].rpartition("::")[2]].append(entry)

    def extend(entry: Entry) -> Entry:
        bases = list(entry["bases"])
        for base in bases:  # grows while it is read
            if len(types[base]) == 1:
                bases.extend(more for more in types[base][0].get("bases", []) if more not in bases)
        return {**entry, "bases": bases}

    return [extend(entry) if entry.get("bases") else entry for entry in entries]


def breaks(recorded: list[Entry], today: list[Entry], reaches: Callable[[str, str], bool]) -> Iterator[tuple[str, str]]:
    """(name, what is wrong) for each recorded name that source code can no longer use as it did.

    reaches(header, other) tells whether including `header` brings `other`.
    """
    names = by_key(with_indirect_bases(today))
    for old in recorded:
        candidates = names.get((old["kind"], old["name"]), [])
        if not candidates:
            yield old["name"], f"{old['kind']} of <{old['in']}> is gone"
        elif not (fitting := [new for new in candidates if fits(old, new)]):
            now = " or ".join(text_of(new) for new in candidates)
            yield old["name"], f"{old['kind']} was: {text_of(old)}; is: {now}"
        elif not any(reaches(old["in"], new["in"]) for new in fitting):
            yield old["name"], f"including <{old['in']}> does not bring it"
    yield from changed_types(recorded, today)


def changed_types(recorded: list[Entry], today: list[Entry]) -> Iterator[tuple[str, str]]:
    """What a type's members break together: the order of its fields, and what a class derived from it must have."""
    fields, fields_today = fields_by_type(recorded), fields_by_type(today)
    pure = {(e["name"], str(e.get("takes"))) for e in recorded if "pure" in marks(e)}
    for entry in recorded:
        name = entry["name"]
        if entry["kind"] == "type" and "aggregate" in marks(entry):
            if fields_today[name][: len(fields[name])] != fields[name] and set(fields[name]) <= set(fields_today[name]):
                yield name, "a field stands before or between those that it had: put new ones at the end"
    types = {e["name"] for e in recorded if e["kind"] == "type" and "final" not in marks(e)}
    for entry in today:
        if "pure" in marks(entry) and scope_of(entry) in types and (entry["name"], str(entry.get("takes"))) not in pure:
            yield entry["name"], "is new and pure virtual: classes that users derive do not have it; give it a body"
