"""What the callers of the long test with two writers have changed, and what must have become of it."""

import dataclasses
import itertools
import re
import threading
from collections import defaultdict
from collections.abc import Iterable

BOS, DAYBOOK = "bos", "daybook"
FIELDS = ("name", "reference_information", "purpose_code")  # both sides change these
VALUE = re.compile(r"w[0-9]{7}")  # each value is written once, so it can be found wherever it went


@dataclasses.dataclass(eq=False)
class Person:
    """A beneficiary. `key`: at BOS; "" until it is known. `made_as`: its first name; "" if it was there before."""

    id: str
    key: str
    made_as: str = ""
    # One caller at a time on each side, so that of two changes there it is known which came later.
    locks: dict[str, threading.Lock] = dataclasses.field(
        default_factory=lambda: {BOS: threading.Lock(), DAYBOOK: threading.Lock()})
    aliases: dict[str, bool] = dataclasses.field(default_factory=dict)  # whether it has them
    accounts: list[str] = dataclasses.field(default_factory=list)  # the holders of those that Daybook has added
    is_removed: bool = False
    is_undone: bool = False  # BOS has refused it as a whole, and a person has given it up


@dataclasses.dataclass(frozen=True)
class Conflict:
    """One that Daybook lists: the values that a field had on each side, and which one stayed."""

    beneficiary: str
    field: str
    at_bos: str
    here: str
    winner: str
    rule: str
    later: str  # the side whose change has the later time; "" if one is unknown

    @property
    def overwritten(self) -> str:
        return self.here if self.winner == BOS else self.at_bos


@dataclasses.dataclass(frozen=True)
class Seen:
    """Where values were found: what BOS's rows had, and what changed something in Daybook. Each with a number, which is
    higher if it came there later."""

    at_bos: dict[str, int]
    here: dict[str, int]
    conflicts: list[Conflict]


class Written:
    """Every change that was accepted, in order. Thread safety: every method from any thread."""

    def __init__(self) -> None:
        self._numbers = itertools.count(1)
        self._lock = threading.Lock()
        self._last: dict[tuple[str, str], dict[str, str]] = defaultdict(dict)  # (id, field): {side: value}
        self._values: dict[tuple[str, str], list[str]] = defaultdict(list)  # (id, field): accepted or unsure
        self._unsure: set[str] = set()  # values that one side may have taken, though it did not say so
        self._repeated: set[str] = set()  # values that were sent again: BOS may have stored them twice
        self.sides: dict[str, str] = {}  # of each value that was accepted
        self.counts = {BOS: 0, DAYBOOK: 0, "refused": 0}

    def new_value(self) -> str:
        return f"w{next(self._numbers):07}"

    def add(self, person: Person, side: str, values: dict[str, str], was_repeated: bool = False) -> None:
        """values: by field."""
        with self._lock:
            self.counts[side] += 1
            if was_repeated and side == BOS:
                self._repeated.update(values.values())
            for field, value in values.items():
                self._last[person.id, field][side] = value
                self._values[person.id, field].append(value)
                self.sides[value] = side

    def refuse(self, person: Person, values: dict[str, str], may_be_there: bool) -> None:
        with self._lock:
            self.counts["refused"] += 1
            if may_be_there:
                for field, value in values.items():
                    self._values[person.id, field].append(value)
                    self._unsure.add(value)

    def undo(self, person: Person, parts: list[str]) -> None:
        """A person has given up what BOS has refused: these parts have older values, until they change again."""
        person.is_undone = "client_id" in parts
        if "aliases" in parts:
            person.aliases.clear()
        if any(part.startswith("account ") for part in parts):
            person.accounts.clear()
        with self._lock:
            for key in [key for key in self._last if key[0] == person.id and (key[1] in parts or person.is_undone)]:
                del self._last[key]
                del self._values[key]

    def total(self) -> int:
        return self.counts[BOS] + self.counts[DAYBOOK]

    def vanished(self, held: dict[tuple[str, str], str], seen: Seen) -> list[str]:
        """Of each field, one side's last value stays. The other side's was overwritten by somebody who could see it, or
        is listed as a conflict. held: what both sides have now."""
        problems = []
        overwritten = {one.overwritten for one in seen.conflicts}
        for (beneficiary, field), last in self._last.items():
            value = held.get((beneficiary, field), "")
            if value in self._unsure:
                continue
            if value not in last.values():
                problems.append(f"{field} of {beneficiary} is {value!r}, and the last accepted values are {last}")
                continue
            if value in overwritten and value not in self._repeated:
                problems.append(f"{field} of {beneficiary} is {value!r}, which is listed as overwritten")
            for side, lost in last.items():
                was_seen = lost in (seen.here if side == BOS else seen.at_bos)
                if lost != value and not was_seen and lost not in overwritten:
                    problems.append(f"{field} of {beneficiary}: {lost!r} of {side} has vanished; there is {value!r}")
        return problems

    def vanished_earlier(self, seen: Seen) -> list[str]:
        """A later write hides a loss. So each value of a field that both sides change has reached the other side, is
        listed as overwritten, or was replaced by the next write on its own side."""
        problems = []
        overwritten = {one.overwritten for one in seen.conflicts}
        for (beneficiary, field), values in self._values.items():
            if field not in FIELDS:
                continue
            for side, own, other in ((BOS, seen.at_bos, seen.here), (DAYBOOK, seen.here, seen.at_bos)):
                problems += [f"{field} of {beneficiary}: {side} has accepted {value!r}, and never had it"
                             for value in values if self.sides.get(value) == side and value not in own]
                had = sorted((value for value in values if value in own), key=own.__getitem__)
                problems += [f"{field} of {beneficiary}: {value!r} of {side} has vanished; {after!r} came after it"
                             for value, after in itertools.pairwise(had)
                             if self.sides.get(value) == side and self.sides.get(after, side) != side
                             and value not in other and value not in overwritten]
        return problems

    def unreal(self, seen: Seen) -> list[str]:
        """The listed conflicts that were none, or that name a wrong rule. In a real one, each side has changed the
        field, and did not know the other's value."""
        problems = []
        for one in seen.conflicts:
            sides = [self.sides.get(value, side if value in self._unsure else "")
                     for value, side in ((one.at_bos, BOS), (one.here, DAYBOOK))]
            if sides != [BOS, DAYBOOK]:
                problems.append(f"{one} is listed, and its values come from {sides}")
            elif one.rule != "owner" and (one.rule, one.winner) != ("later", one.later):
                problems.append(f"{one} is listed, and its rule does not explain its winner")
            elif one.at_bos in self._repeated or one.at_bos in self._unsure:
                continue
            elif one.here in seen.at_bos and seen.at_bos[one.here] < seen.at_bos[one.at_bos]:
                problems.append(f"{one} is listed, and BOS had Daybook's value already")
            elif one.at_bos in seen.here and seen.here[one.at_bos] < seen.here[one.here]:
                problems.append(f"{one} is listed, and Daybook had BOS's value already")
        return problems


def values_in(texts: Iterable[bytes]) -> set[str]:
    return {found for text in texts for found in VALUE.findall(text.decode("utf-8", "replace"))}
