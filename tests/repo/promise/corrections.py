"""What is no longer as it was recorded, and rightly so: corrections.txt, a line each.

    HEADERS daybook::store::Batch::epoch: the reason

Only what gave a wrong result may change; docs/reference/compatibility.md says what that means.
"""

from __future__ import annotations

import pathlib
import re
from collections.abc import Callable, Iterable

LIST = pathlib.Path(__file__).with_name("corrections.txt")
LINE = re.compile(r"(\w+) (\S+): (.+)")


def read(surface: str, text: str) -> dict[str, str]:
    reasons = {}
    for line in text.splitlines():
        if line and not line.startswith("#"):
            parts = LINE.fullmatch(line)
            if parts is None:
                raise ValueError(f"{LIST.name}: not of the form SURFACE NAME: REASON: {line}")
            if parts[1] == surface:
                reasons[parts[2]] = parts[3]
    return reasons


def broken(surface: str, findings: Iterable[tuple[str, str]], text: str | None = None,
           covers: Callable[[str], bool] = lambda _: True) -> list[str]:
    """The findings that no correction explains, and the corrections that explain nothing.

    covers(name) tells whether the comparison included that name.
    """
    reasons = read(surface, LIST.read_text("utf-8") if text is None else text)
    left, used = [], set()
    for name, what in findings:
        if name in reasons:
            used.add(name)
        else:
            left.append(f"{name}: {what}")
    return left + [f"{LIST.name}: {surface} {name} is as it was recorded: remove the line" for name in reasons
                   if name not in used and covers(name)]


def report(findings: list[str], success: str) -> int:
    """Prints the result of a comparison, and returns the exit code."""
    advice = f"Keep the old form next to the new one. If it gave a wrong result, say so in {LIST.name}."
    print("\n".join([*findings, advice] if findings else [success]))
    return 1 if findings else 0
