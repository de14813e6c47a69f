"""The Delta table, with the writer's state in its application transactions.

Invariants:
  1. A commit holds rows together with the cursor after them.
  2. A commit succeeds only as the direct successor of the version that this object has read. After any exception, open
     the table again.
  3. A file's name has the only version that can add it. So once that version exists, a file outside the table stays
     outside, and deleting it cannot harm a competing writer.
"""

import dataclasses
import datetime
import json
import struct
import time
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, NamedTuple

import deltalake
import pyarrow as pa
import pyarrow.compute as pc
from deltalake.exceptions import CommitFailedError
from deltalake.transaction import AddAction, RemoveAction

from . import LakeError
from .columns import Field, initial_schema
from .files import STATISTICS, Files

_FORMAT = "1"
_APPLICATION = "daybook-lake/"
_MARK = ("position", "check_high", "check_low")


@dataclasses.dataclass(frozen=True)
class State:
    partitions: int = 0
    rows: int = 0
    erasures: int = 0  # the erasing events in the table
    erasures_applied: int = 0
    erasures_vacuumed: int = 0
    applied_version: int = 0  # the erasing events up to this lake_version are applied
    applied_rules: int = 0  # a hash of the personal columns at that time
    maintained_at_ms: int = 0
    map_layouts: int = 0  # a hash of the messages in maps, as all files have them


class File(NamedTuple):
    last_version: int  # the highest lake_version
    day: datetime.date
    path: str
    size: int
    rows: int


def create(location: str, filters: str) -> None:
    properties = {"daybook.format": _FORMAT, "daybook.filters": filters, "delta.logRetentionDuration": "interval 1 day",
                  "delta.dataSkippingStatsColumns": ",".join(STATISTICS),
                  "delta.checkpointInterval": "10"}  # each number of the state is read by replaying the log
    deltalake.DeltaTable.create(location, deltalake.Schema.from_json(json.dumps(initial_schema())), mode="ignore",
                                partition_by="day", configuration=properties, raise_if_key_not_exists=False,
                                commit_properties=deltalake.CommitProperties(max_commit_retries=0))
    Files(location).sync(f"_delta_log/{0:020}.json")


class Table:
    def __init__(self, location: str, filters: str) -> None:
        self._delta = deltalake.DeltaTable(location)
        properties = self.properties
        if properties.get("daybook.format") != _FORMAT:
            raise LakeError(f"{location} belongs to another program, or to a newer daybook-lake. Use another --table.")
        if properties["daybook.filters"] != filters:
            raise LakeError(f"{location} has the filters {properties['daybook.filters']}, not {filters}. Its earlier "
                            "rows would not match. Use the same filters, or a new --table.")
        self.files = Files(location)
        self.version = self._delta.version()
        self.fields = self._stored_fields()  # `append` commits what was added to these
        self.state = State(*(self._read_number(field.name) for field in dataclasses.fields(State)))
        marks = ([self._read_number(f"{index}/{part}") for part in _MARK] for index in range(self.state.partitions))
        self.cursor = ",".join(f"{index}:{position}:{struct.pack('>2q', *check).hex()}"
                               for index, (position, *check) in enumerate(marks))
        if (rows := sum(file.rows for file in self.live_files())) != self.state.rows:
            raise LakeError(f"{location} has {rows:,} rows instead of {self.state.rows:,}, so another program has "
                            "changed or restored it. Undo that, or use a new --table.")
        self._list_files()

    @property
    def schema(self) -> pa.Schema:
        return pa.schema(self._delta.schema().to_arrow())

    @property
    def properties(self) -> dict[str, str]:
        return self._delta.metadata().configuration

    def set_properties(self, wanted: dict[str, str]) -> None:
        """Commits only if one differs."""
        if changed := dict(wanted.items() - self.properties.items()):
            self._check_version()
            self._delta.alter.set_table_properties(changed, raise_if_not_exists=False,
                                                   commit_properties=deltalake.CommitProperties(max_commit_retries=0))
            self._advance()

    def live_files(self) -> list[File]:
        """Returns the oldest first."""
        return sorted(File(add.get("max.lake_version") or self.version, add["partition.day"], add["path"],
                           add["size_bytes"], add["num_records"] or 0)
                      for add in pa.table(self._delta.get_add_actions(flatten=True)).to_pylist())

    def read(self, file: File, columns: list[str] | None = None) -> Iterator[pa.Table]:
        schema = self.schema
        for rows in self.files.read(file.path, columns):
            yield rows.cast(pa.schema(map(schema.field, rows.column_names)))

    def append(self, days: dict[datetime.date, list[pa.Table]], cursor: str) -> None:
        stored = self._stored_fields()
        if changed := [deltalake.Field.from_json(json.dumps(field)) for field in self.fields if field not in stored]:
            self._check_version()
            self._delta.alter.add_columns(changed, commit_properties=deltalake.CommitProperties(max_commit_retries=0))
            self._advance()
        if cursor == self.cursor:
            return
        added, erasures = [], self.state.erasures
        for day, tables in days.items():
            tables = [one.append_column("lake_version", pa.repeat(self.version + 1, len(one))) for one in tables]
            added += self._write(day, {name for one in tables for name in one.column_names}, tables)
            erasures += sum(pc.sum(one["erases"]).as_py() for one in tables)
        marks: dict[str, int] = {}
        for mark in cursor.split(","):
            index, position, check = mark.split(":")
            numbers = (int(position), *struct.unpack(">2q", bytes.fromhex(check)))
            marks |= {f"{index}/{part}": number for part, number in zip(_MARK, numbers, strict=True)}
        self._commit(added, marks, partitions=cursor.count(",") + 1, erasures=erasures,
                     rows=self.state.rows + _count_rows(added))
        self.cursor = cursor

    def replace(self, old: Sequence[File], tables: Iterable[pa.Table], *, data_change: bool) -> None:
        """Replaces files of one day with one file."""
        added = self._write(old[0].day, {name for file in old for name in self.files.schema(file.path).names}, tables)
        removed = [RemoveAction(path=file.path, data_change=data_change, deletion_timestamp=int(time.time() * 1000),
                                size=file.size, partition_values={"day": str(file.day)}) for file in old]
        self._commit([*removed, *(dataclasses.replace(add, data_change=data_change) for add in added)], {},
                     rows=self.state.rows + _count_rows(added) - sum(file.rows for file in old))

    def record(self, **changes: int) -> None:
        self._commit([], {}, **changes)

    def dead_files(self) -> set[str]:
        """Lists replaced and abandoned files. Delta's own list adds those of another engine's compaction."""
        ours = {path for path, version in self._list_files().items() if version <= self.version}
        replaced = self._delta.vacuum(retention_hours=0, dry_run=True, enforce_retention_duration=False)
        return (ours | {path for path in replaced if "/lake-" not in path}) - {file.path for file in self.live_files()}

    def _list_files(self) -> dict[str, int]:
        """Returns `Files.versions`, and refuses a table that has lost one of them."""
        present = self.files.versions()
        if lost := [file.path for file in self.live_files() if "/lake-" in file.path and file.path not in present]:
            self._delta.update_incremental()
            self._check_version()  # a competing writer may have replaced them
            raise LakeError(f"The table has lost {len(lost):,} file(s), such as {lost[0]}. Restore them, or fill a new "
                            "--table.")
        return present

    def _write(self, day: datetime.date, names: set[str], tables: Iterable[pa.Table]) -> list[AddAction]:
        """Leaves out the other columns, which readers take as NULL."""
        schema = pa.schema(field for field in self.schema if field.name in names)
        return self.files.write(day, self.version + 1, schema, tables)

    def _commit(self, actions: list[Any], marks: dict[str, int], **changes: int) -> None:
        transactions = [deltalake.Transaction(_APPLICATION + name, value) for name, value in (marks | changes).items()]
        self._check_version()
        self._delta.create_write_transaction(
            actions, "append", self._delta.schema(), partition_by="day",
            commit_properties=deltalake.CommitProperties(max_commit_retries=0, app_transactions=transactions),
            # Cleaning up lists the whole log, which is too slow for every commit.
            post_commithook_properties=deltalake.PostCommitHookProperties(
                cleanup_expired_logs=None if changes.keys() & {"maintained_at_ms", "erasures_vacuumed"} else False))
        self._advance()
        self.state = dataclasses.replace(self.state, **changes)

    def _advance(self) -> None:
        self.version += 1
        self.files.sync(f"_delta_log/{self.version:020}.json", "_delta_log")
        self._delta.update_incremental()
        self._check_version()

    def _check_version(self) -> None:
        if self._delta.version() != self.version:
            raise CommitFailedError("another writer has committed")

    def _read_number(self, name: str) -> int:
        return self._delta.transaction_version(_APPLICATION + name) or 0

    def _stored_fields(self) -> list[Field]:
        return json.loads(self._delta.schema().to_json())["fields"]


def _count_rows(added: list[AddAction]) -> int:
    return sum(json.loads(add.stats)["numRecords"] for add in added)
