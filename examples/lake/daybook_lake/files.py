"""Reads and writes the table's Parquet files, a row group at a time."""

import contextlib
import datetime
import json
import os
import pathlib
import re
import time
import uuid
from collections.abc import Iterable, Iterator

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq
from deltalake.fs import DeltaStorageHandler
from deltalake.transaction import AddAction
from pyarrow import fs

# Delta's log keeps statistics after a vacuum, so they must never cover personal data.
STATISTICS = ("sequence", "lake_version", "recorded_time")

_GROUP_BYTES = 32 << 20
_NAME = re.compile(r"day=[-\d]+/lake-(\d+)-[0-9a-f]{32}\.parquet")


class Files:
    def __init__(self, location: str) -> None:
        self._folder = None if "://" in location else pathlib.Path(location)
        # Delta's local store would leave staging files after a crash, which it neither lists nor vacuums.
        self._store = (fs.SubTreeFileSystem(location, fs.LocalFileSystem()) if self._folder
                       else fs.PyFileSystem(DeltaStorageHandler(location)))

    def read(self, path: str, columns: list[str] | None = None) -> Iterator[pa.Table]:
        with self._store.open_input_file(path) as source:
            file = pq.ParquetFile(source if columns else pa.BufferReader(source.read()), pre_buffer=False)
            for group in range(file.num_row_groups):
                yield file.read_row_group(group, columns, use_threads=False)

    def schema(self, path: str) -> pa.Schema:
        with self._store.open_input_file(path) as source:
            return pq.read_schema(source)

    def write(self, day: datetime.date, version: int, schema: pa.Schema, tables: Iterable[pa.Table]) -> list[AddAction]:
        """Writes a file for the commit with this version, unless there are no rows."""
        output, keys = pa.BufferOutputStream(), []
        with pq.ParquetWriter(output, schema, compression="zstd", store_schema=False,
                              write_statistics=[*STATISTICS, "time", "type"],
                              dictionary_pagesize_limit=64 << 10) as writer:
            for group in _row_groups(tables, schema):
                writer.write_table(group)
                keys.append(group.select(STATISTICS))
        if not keys:
            return []
        path, content = f"day={day}/lake-{version:010}-{uuid.uuid4().hex}.parquet", output.getvalue()
        self.put(path, content)
        statistics = _statistics(pa.concat_tables(keys))
        return [AddAction(path, content.size, {"day": str(day)}, int(time.time() * 1000), True, statistics)]

    def put(self, path: str, content: bytes | pa.Buffer) -> None:
        self._store.create_dir(os.path.dirname(path))
        # Delta's stream takes only `bytes`, which pyarrow passes only from a buffered stream.
        with self._store.open_output_stream(path, buffer_size=len(content) + 1) as file:
            file.write(content)
        self.sync(path, os.path.dirname(path), ".")

    def get(self, path: str) -> bytes:
        with self._store.open_input_file(path) as source:
            return source.read()

    def paths_in(self, folder: str) -> list[str]:
        listing = self._store.get_file_info(fs.FileSelector(folder, allow_not_found=True))
        return sorted(file.path for file in listing if file.is_file)

    def versions(self) -> dict[str, int]:
        """Lists the files that `write` has made, committed or not, with their versions."""
        listing = self._store.get_file_info(fs.FileSelector("", recursive=True))
        return {file.path: int(found[1]) for file in listing if (found := _NAME.fullmatch(file.path))}

    def delete(self, path: str) -> None:
        with contextlib.suppress(FileNotFoundError):
            self._store.delete_file(path)
            self.sync(os.path.dirname(path))

    def sync(self, *paths: str) -> None:
        if self._folder:
            for path in paths:
                descriptor = os.open(self._folder / path, os.O_RDONLY)
                try:
                    os.fsync(descriptor)
                finally:
                    os.close(descriptor)


def _row_groups(tables: Iterable[pa.Table], schema: pa.Schema) -> Iterator[pa.Table]:
    """Fills in missing columns and fields. Nulls take memory too, so a wide schema gets fewer rows per group."""
    row_bytes = 4 * _width(pa.struct(schema))
    rows_max = max(1, _GROUP_BYTES // row_bytes // 4)
    nulls = {field.name: pa.nulls(rows_max, field.type) for field in schema}
    group, size = [], 0
    for table in tables:
        names = set(table.column_names)
        for batch in table.to_batches(rows_max):
            if len(batch) == 0:
                continue
            group.append(pa.record_batch([batch[field.name].cast(field.type) if field.name in names
                                          else nulls[field.name][:len(batch)] for field in schema], schema=schema))
            size += batch.nbytes + len(batch) * row_bytes
            if size >= _GROUP_BYTES:
                yield pa.Table.from_batches(group)
                group, size = [], 0
    if group:
        yield pa.Table.from_batches(group)


def _width(kind: pa.DataType) -> int:
    return 1 + sum(_width(kind.field(index).type) for index in range(kind.num_fields))


def _statistics(keys: pa.Table) -> str:
    lowest, highest = ({name: extreme(keys[name]).as_py() for name in STATISTICS} for extreme in (pc.min, pc.max))
    highest["recorded_time"] += datetime.timedelta(microseconds=999)  # the log has milliseconds
    return json.dumps({"numRecords": len(keys), "minValues": lowest, "maxValues": highest,
                       "nullCount": dict.fromkeys(STATISTICS, 0)},
                      default=lambda at: at.isoformat(timespec="milliseconds").replace("+00:00", "Z"))
