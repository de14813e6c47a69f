"""What the generators of the reference pages share."""

import pathlib
import re
from collections.abc import Iterable, Iterator, Sequence

FRAMEWORK = "framework/daybook"
EXAMPLE = "examples/beneficiary"
# A C++ string literal. Adjacent ones count as one.
STRING = r'"(?:\\.|[^"\\\n])*"(?:\s*"(?:\\.|[^"\\\n])*")*'
COMMENT_OR_LITERAL = re.compile(rf"//[^\n]*|({STRING}|'(?:\\.|[^'\\\n])')")


class Mismatch(Exception):
    """A page cannot be generated. The message says what to change."""


def sources(root: pathlib.Path, folder: str, suffixes: Sequence[str] = (".cc", ".h")) -> Iterator[tuple[str, str]]:
    """The path below `folder` and the text without comments of each file that services are built from."""
    for file in sorted((root / folder).rglob("*")):
        path = file.relative_to(root / folder)
        if file.suffix in suffixes and not {"tests", "testing", "tool", "bos"} & set(path.parts):
            yield str(path), COMMENT_OR_LITERAL.sub(lambda m: m[1] or "", file.read_text("utf-8"))


def escaped(text: str) -> str:
    """Plain text as the Markdown of a table cell."""
    return re.sub(r"[\\|*<]", r"\\\g<0>", text)


def section(title: str, head: Sequence[str], rows: Iterable[Sequence[str]], about: str = "") -> str:
    table = [f"| {' | '.join(head)} |", "|---" * len(head) + "|", *(f"| {' | '.join(row)} |" for row in rows)]
    return "\n\n".join(part for part in (f"\n## {title}", about, "\n".join(table)) if part) + "\n"
