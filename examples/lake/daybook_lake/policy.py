"""Which captured tables and columns are personal, and which updates erase. Names are case-insensitive."""

import dataclasses
import fnmatch
from typing import Any

from . import LakeError
from .columns import ORIGIN, Field
from .messages import Personal

ALL, NONE = "all", "none"


@dataclasses.dataclass
class Policy:
    personal: list[str] = dataclasses.field(default_factory=list)  # TABLE, TABLE.COLUMN, ALL or NONE; empty means ALL
    erase_when: list[str] = dataclasses.field(default_factory=list)  # TABLE.COLUMN=PATTERN

    def rule_for(self, table: Field) -> Personal:
        name = origin_name(table).lower()
        if not self.personal or ALL in self.personal or name in self.personal:
            return True
        return {column["name"]: True for column in table["type"]["fields"]
                if f"{name}.{origin_name(column).lower()}" in self.personal}

    def anonymises(self, row: Any) -> bool:
        """Whether this captured change erases the row's earlier versions."""
        conditions = (condition.split("=", 1) for condition in self.erase_when)
        return any(_matches(cell, pattern)
                   for name, pattern in conditions if name.startswith(f"{row.table.lower()}.")
                   for cell in getattr(row, "cells", ()) if name == f"{row.table}.{cell.name}".lower())

    def personal_keys(self, row: Any) -> list[str]:
        return [name for cell in row.key if (name := f"{row.table}.{cell.name}").lower() in self.personal]

    def check(self, fields: list[Field]) -> list[str]:
        """Refuses settings that would leave personal data in place, and returns warnings."""
        tables = {origin_name(table).lower(): [origin_name(column).lower() for column in table["type"]["fields"]]
                  for table in captured_tables(fields)}
        warnings = []
        if tables and not self.personal:
            warnings.append("A deletion in a captured table erases the row's whole history. Choose the personal tables "
                            "and columns with --personal, or confirm this with --personal=all.")
        for name in sorted({*self.personal, *(one.partition("=")[0] for one in self.erase_when)} - {ALL, NONE}):
            schema, table, *column = name.split(".", 2)
            if self.personal and not {ALL, f"{schema}.{table}"} & set(map(_table_of, self.personal)):
                raise LakeError(f"--erase_when has no effect, because nothing in {schema}.{table} is personal. Add the "
                                "table or its columns to --personal, or change --erase_when.")
            if (columns := tables.get(f"{schema}.{table}")) is None:
                for known, its_columns in tables.items():
                    if known.endswith(f".{schema}") and table in its_columns:
                        raise LakeError(f"{name} lacks its schema. Write {known}.{table} in --personal.")
                warnings.append(f"No row of {schema}.{table} has arrived. Check that name in --personal and "
                                "--erase_when.")
            elif column and column[0] not in columns:
                raise LakeError(f"{schema}.{table} has no column {column[0]}, only {', '.join(columns)}. Correct "
                                "--personal or --erase_when.")
        return warnings


def captured_tables(fields: list[Field]) -> list[Field]:
    return [field for field in fields if field["metadata"].get(ORIGIN, "").startswith("table ")]


def origin_name(field: Field) -> str:
    return field["metadata"][ORIGIN].partition(" ")[2]


def _table_of(name: str) -> str:
    return ".".join(name.split(".")[:2])


def _matches(cell: Any, pattern: str) -> bool:
    member = cell.WhichOneof("value")
    if member is None or pattern == "NULL":
        return member is None and pattern == "NULL"
    text = str(cell.boolean).lower() if member == "boolean" else str(getattr(cell, member))
    return fnmatch.fnmatchcase(text, pattern) or fnmatch.fnmatchcase(text.rstrip(" "), pattern)  # char(n) is padded
