"""Which captured tables and columns are personal, and which updates erase. Names are case-insensitive."""

import dataclasses
import fnmatch
from typing import Any

from . import LakeError, log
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
        return any(fnmatch.fnmatchcase(_text_of(cell), pattern)
                   for name, pattern in conditions if name.startswith(f"{row.table.lower()}.")
                   for cell in getattr(row, "cells", ()) if name == f"{row.table}.{cell.name}".lower())

    def check(self, fields: list[Field]) -> None:
        """A misspelt name would leave personal data in place."""
        tables = {origin_name(table).lower(): [origin_name(column).lower() for column in table["type"]["fields"]]
                  for table in captured_tables(fields)}
        if tables and not self.personal:
            log.warning("A deletion in a captured table erases the row's whole history. Choose the personal tables and "
                        "columns with --personal, or confirm this with --personal=all.")
        for name in sorted({*self.personal, *(one.partition("=")[0] for one in self.erase_when)} - {ALL, NONE}):
            schema, table, *column = name.split(".", 2)
            if (columns := tables.get(f"{schema}.{table}")) is None:
                log.warning("No row of %s.%s has arrived. Check that name in --personal and --erase_when.",
                            schema, table)
            elif column and column[0] not in columns:
                raise LakeError(f"{schema}.{table} has no column {column[0]}, only {', '.join(columns)}. Correct "
                                "--personal or --erase_when.")


def captured_tables(fields: list[Field]) -> list[Field]:
    return [field for field in fields if field["metadata"].get(ORIGIN, "").startswith("table ")]


def origin_name(field: Field) -> str:
    return field["metadata"][ORIGIN].partition(" ")[2]


def _text_of(cell: Any) -> str:
    if (member := cell.WhichOneof("value")) is None:
        return "NULL"
    return str(cell.boolean).lower() if member == "boolean" else str(getattr(cell, member))
