"""The tables of reasons.md, from the reasons.toml beside the code. Each must list exactly the reasons of its code."""

import pathlib
import re
import tomllib

from tests.repo.docs.pages import EXAMPLE, FRAMEWORK, Mismatch, section, sources

LISTS = {FRAMEWORK: "framework/reasons.toml", EXAMPLE: f"{EXAMPLE}/reasons.toml"}
LITERAL = re.compile(r'"([A-Z][A-Z0-9_]+[A-Z0-9])"')
# A literal without an underscore is a reason only where it is used as one.
ONE_WORD = re.compile(r'(?:Reject\{|WithReason\(|ProblemWith\()[^;]*?"([A-Z]{4,})"')
# embed_rules.py derives a violation code from each check in the example's validation rules.
CHECK = re.compile(r'"check": "(\w+)"')


def in_code(root: pathlib.Path, folder: str) -> tuple[dict[str, str], set[str]]:
    """The reasons, each with a file that has it, and all literals that could be reasons."""
    reasons: dict[str, str] = {}
    literals = set()
    for path, text in sources(root, folder, (".cc", ".h", ".json")):
        if not path.endswith("openapi.json"):
            found = LITERAL.findall(text) + [f"{check.upper()}_FORMAT" for check in CHECK.findall(text)]
            literals.update(found)
            for name in [name for name in found if "_" in name] + ONE_WORD.findall(text):
                reasons.setdefault(name, f"{folder}/{path}")
    return reasons, literals


def table(title: str, entries: dict) -> str:
    rows = [[f"`{name}`", entry] if isinstance(entry, str) else [f"`{name}`", f"`{entry[0]}`", entry[1]]
            for name, entry in sorted(entries.items()) if name.isupper()]
    if len({len(row) for row in rows}) != 1:
        raise Mismatch(f"[{title}]: either every entry of a section has a code, or none has")
    code = [entries.get("column", "Code")] if len(rows[0]) == 3 else []
    return section(title, ["Reason", *code, "Meaning"], rows, entries.get("about", ""))


def tables(root: pathlib.Path) -> dict[str, str]:
    out, problems = {}, []
    known: set[str] = set()  # the example may use the framework's reasons
    for folder, file in LISTS.items():
        sections = tomllib.loads((root / file).read_text("utf-8"))
        listed = sections.pop("ignored", []) + [name for one in sections.values() for name in one if name.isupper()]
        reasons, literals = in_code(root, folder)
        for name in listed:
            if name in known:
                problems.append(f"{file}: {name} is already listed")
            elif name not in literals:
                problems.append(f"{file}: {name} is not in the code of {folder}")
            known.add(name)
        problems += [f"{path}: {name} has no entry in {file}" for name, path in reasons.items() if name not in known]
        out[folder] = "".join(table(title, entries) for title, entries in sections.items())
    if problems:
        raise Mismatch("\n".join(problems))
    return out
