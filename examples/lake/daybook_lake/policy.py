"""Which captured tables and columns are personal, and which updates erase. Names are case-insensitive."""

import dataclasses
import fnmatch
from collections.abc import Iterator
from typing import Any

from . import LakeError
from .columns import ORIGIN, Field
from .layouts import History
from .messages import Personal

ALL, NONE, PLAN = "all", "none", "plan"


@dataclasses.dataclass
class Policy:
    personal: list[str]  # TABLE, TABLE.COLUMN, ALL or NONE; empty means as the service's plan declares
    erase_when: list[str]  # TABLE.COLUMN=PATTERN
    renamed: dict[str, str]  # the next full name of a table or column, or NONE
    histories: dict[str, History]  # by the table's exact name
    follows_plan: bool = False  # even where it declares nothing, because the user has said so

    def __post_init__(self) -> None:
        self._personal = {alias for name in self.personal for alias in self._aliases(name)}
        conditions = (condition.split("=", 1) for condition in self.erase_when)
        self._conditions = [(alias, pattern) for name, pattern in conditions for alias in self._aliases(name)]

    def observe(self, sequence: int, row: Any) -> None:
        self.histories[row.table] = self.histories.get(row.table, History()).after(sequence, row)

    def rule_for(self, table: Field) -> Personal:
        name, columns = origin_name(table).lower(), table["type"]["fields"]
        if kept := self.kept_since(table):
            return {column["name"]: True for column in columns if column["name"] not in kept}
        if not self.personal or {ALL, name} & self._personal:
            return True
        return {column["name"]: True for column in columns if f"{name}.{origin_name(column).lower()}" in self._personal}

    def kept_since(self, table: Field) -> dict[str, int]:
        """For each column that the plan keeps, the sequence before which it is personal nevertheless."""
        kept = {} if self.personal else self._history(table).kept_since
        return {column["name"]: kept[name] for column in table["type"]["fields"]
                if (name := origin_name(column).lower()) in kept}

    def anonymises(self, row: Any) -> bool:
        """Whether this captured change erases the row's earlier versions."""
        return any(_matches(cell, pattern)
                   for name, pattern in self._conditions if name.startswith(f"{row.table.lower()}.")
                   for cell in getattr(row, "cells", ()) if name == f"{row.table}.{cell.name}".lower())

    def personal_keys(self, row: Any) -> list[str]:
        return [name for cell in row.key if (name := f"{row.table}.{cell.name}").lower() in self._personal]

    def check(self, fields: list[Field]) -> list[str]:
        """Refuses settings that would leave personal data in place, and returns warnings."""
        tables = captured_tables(fields)
        if tables and not self.personal and not self.follows_plan and not any(map(self.kept_since, tables)):
            raise LakeError("Nothing says what is personal in the captured tables, so a deletion would erase the row's "
                            "whole history. Name the personal tables and columns with daybook-tables plan "
                            "--personal, or with the lake's --personal, which also takes all and none.")
        warnings = []
        retired = {name.lower() for name, one in self.histories.items() if one.is_retired} - self.renamed.keys()
        erasing = {name for name, _ in self._conditions}
        for name in sorted({*self.personal, *(one.partition("=")[0] for one in self.erase_when)} - {ALL, NONE}):
            if self.personal and not {ALL, _table_of(name)} & set(map(_table_of, self._personal)):
                raise LakeError(f"--erase_when has no effect, because nothing in {_table_of(name)} is personal. Add "
                                "the table or its columns to --personal, or change --erase_when.")
            aliases = set(map(_table_of, self._aliases(name)))
            for table_name in aliases & retired:
                raise LakeError(f"{table_name} has left the service's plan, but --personal or --erase_when names it. "
                                + _ask(table_name, "SCHEMA.TABLE"))
            if not (named := [table for table in tables if origin_name(table).lower() in aliases]):
                warnings.append(self._explain_absence(name, tables))
            for table in named:
                if name in erasing and not self.personal and not self.rule_for(table):
                    raise LakeError(f"--erase_when has no effect, because nothing in {_table_of(name)} is personal. "
                                    "Add its columns to daybook-tables plan --personal, or change --erase_when.")
                warnings += self._check_table(table, tables)
                if name != _table_of(name):
                    warnings += self._check_column(name, table)
        for table in tables:
            warnings += self._find_unnamed_columns(table)
        return list(dict.fromkeys(warnings))

    def _history(self, table: Field) -> History:
        return self.histories.get(origin_name(table), History())

    def _aliases(self, name: str) -> set[str]:
        """Returns all earlier and later names of a table or column, including this one."""
        pairs = [pair for old, new in self.renamed.items() if new != NONE for pair in ((old, new), (new, old))]
        names = {name}
        while more := {to + one[len(start):] for one in names for start, to in pairs
                       if start in (one, _table_of(one))} - names:
            names |= more
        return names

    def _explain_absence(self, name: str, tables: list[Field]) -> str:
        schema, short, *_ = name.split(".")
        for table in tables:
            known = origin_name(table).lower()
            if known.endswith(f".{schema}") and short in _columns_of(table):
                raise LakeError(f"{name} lacks its schema. Write {known}.{short} in --personal.")
            if self._history(table).current_name == _table_of(name):
                raise LakeError(f"{_table_of(name)} was renamed, and its events keep the name {known}. Use that name "
                                "in --personal and --erase_when.")
        return f"No row of {_table_of(name)} has arrived. Check that name in --personal and --erase_when."

    def _check_table(self, table: Field, tables: list[Field]) -> Iterator[str]:
        name = origin_name(table).lower()
        if name in self.renamed:
            if self.renamed[name] != NONE and self.renamed[name] not in (origin_name(one).lower() for one in tables):
                yield f"No row of {self.renamed[name]} has arrived. Check that name in --renamed."
            return
        # Nothing announces a rename that the service was not told about.
        for later in tables[tables.index(table) + 1:]:
            if not self.rule_for(later) and _columns_of(later) == _columns_of(table):
                yield (f"Nothing in {origin_name(later)} is personal, but it has the same columns as {name}. If it "
                       f"replaces that table, add --renamed={name}={origin_name(later)}.")

    def _check_column(self, name: str, table: Field) -> Iterator[str]:
        prefix, columns, history = origin_name(table).lower(), _columns_of(table), self._history(table)
        aliases = self._aliases(name)
        own = [column for column in columns if f"{prefix}.{column}" in aliases]
        is_dropped = any(self.renamed.get(alias) == NONE for alias in aliases)
        if not own and is_dropped:
            return
        if not own:
            raise LakeError(f"{prefix} has no column {name.split('.', 2)[2]}, only {', '.join(columns)}. Correct "
                            f"--personal or --erase_when. If it was renamed, add --renamed={prefix}.OLD=NEW.")
        if not history.layouts:
            yield f"Until the next row of {prefix} arrives, it is unknown whether a personal column was renamed."
        elif history.has_lost(set(own)) and not is_dropped:
            raise LakeError(f"New rows lack {prefix}.{own[-1]}, which --personal or --erase_when covers. Their columns "
                            f"are {', '.join(history.layouts[-1])}. " + _ask(f"{prefix}.{own[-1]}", "COLUMN"))
        elif name in self._personal and self.rule_for(table) is not True:
            # Settings that have only a column's new name would leave its earlier values in place.
            first = next((layout for layout in history.layouts if own[0] in layout), columns)
            for column in columns[:columns.index(own[0])]:
                if column in first or (old := f"{prefix}.{column}") in self._personal or old in self.renamed:
                    continue
                text = f"{old} vanished before the personal column {own[0]} appeared. " + _ask(old, "COLUMN")
                if any(column in layout for layout in history.layouts):
                    raise LakeError(text)
                yield text  # an earlier release has written it, so the order is a guess

    def _find_unnamed_columns(self, table: Field) -> Iterator[str]:
        history, name = self._history(table), origin_name(table).lower()
        if not self.personal or not history.layouts or self.rule_for(table) is True:
            return
        for column in history.layouts[-1]:
            if f"{name}.{column}" in self._personal:
                continue
            if column in history.declared_personal:
                yield (f"The service's plan makes {name}.{column} personal, but --personal keeps its values. Add it, "
                       "or use --personal=plan.")
            elif column not in history.layouts[0] and column not in history.kept_since:
                yield f"Erasures keep the added column {name}.{column}. If it is personal, add it to --personal."


def captured_tables(fields: list[Field]) -> list[Field]:
    return [field for field in fields if field["metadata"].get(ORIGIN, "").startswith("table ")]


def origin_name(field: Field) -> str:
    return field["metadata"][ORIGIN].partition(" ")[2]


def _ask(name: str, form: str) -> str:
    return f"Was it renamed? Answer with --renamed={name}={form}, or with --renamed={name}=none if it was dropped."


def _columns_of(table: Field) -> list[str]:
    return [origin_name(column).lower() for column in table["type"]["fields"]]


def _table_of(name: str) -> str:
    return ".".join(name.split(".")[:2])


def _matches(cell: Any, pattern: str) -> bool:
    member = cell.WhichOneof("value")
    if member is None or pattern == "NULL":
        return member is None and pattern == "NULL"
    text = str(cell.boolean).lower() if member == "boolean" else str(getattr(cell, member))
    return fnmatch.fnmatchcase(text, pattern) or fnmatch.fnmatchcase(text.rstrip(" "), pattern)  # char(n) is padded
