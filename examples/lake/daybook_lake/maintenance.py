"""Erasure and compaction. Each yields between short steps, so that new events are committed meanwhile.

The table's rows are the list of erasures, and its state changes only after the last step, so a crash repeats the work.
"""

import hashlib
import json
import time
from collections.abc import Iterator

import pyarrow as pa
import pyarrow.compute as pc

from .messages import Personal
from .policy import captured_tables, origin_name
from .table import File, Table
from .vacuum import Vacuum

_ERASURES_MAX = 500_000  # in memory at once
_FILE_ROWS_MAX = 250_000
_FILE_BYTES_MAX = 32 << 20
_MERGED_FILES_MAX = 50
_KEYS = ["subject", "attributes", "sequence", "erases", "erased", "lake_version"]


def rewrite(table: Table, personal: dict[str, Personal], kept_since: dict[str, dict[str, int]],
            vacuum: Vacuum) -> Iterator[str]:
    """Applies the erasures, and compacts. If the personal columns have changed, it repeats the earlier erasures."""
    state, version = table.state, table.version
    rules, layouts = _digest([personal, kept_since] if kept_since else personal), _map_layouts(table.schema)
    kept = [origin_name(one) for one in captured_tables(table.fields) if one["name"] not in {*personal, *kept_since}]
    repeat = rules != state.applied_rules
    if state.erasures > (0 if repeat else state.erasures_applied):
        after, found = 0 if repeat else state.applied_version, []
        files = [file for file in table.live_files() if file.last_version > after]
        for file in files:
            for rows in table.read(file, [*_KEYS, "captured"] if kept else _KEYS):
                if "captured" in rows.column_names:
                    rows = rows.filter(~pc.field("captured", "table").isin(kept))
                rows = rows.filter(pc.and_(rows["erases"], pc.greater(rows["lake_version"], after)))
                found.append(pa.table({"stream": _streams(rows), "sequence": rows["sequence"]}))
            yield "finding erasures"
            if file is files[-1] or sum(map(len, found)) >= _ERASURES_MAX:
                latest_first = pa.concat_tables(found).sort_by([("sequence", "descending")])
                yield from _erase(table, latest_first, personal, kept_since, repeat=repeat)
                found = []
    yield from _compact(table)
    if layouts and _digest(layouts) != state.map_layouts:
        yield from _widen_maps(table, layouts)
    vacuum.schedule(state.erasures)
    table.record(erasures_applied=state.erasures, applied_version=version, applied_rules=rules,
                 maintained_at_ms=int(time.time() * 1000), map_layouts=_digest(layouts))


def _digest(value: object) -> int:
    return int.from_bytes(hashlib.sha256(json.dumps(value, sort_keys=True).encode()).digest()[:7])


def _map_layouts(schema: pa.Schema) -> dict[str, list[str]]:
    """For each column with messages in a map, the paths of their fields."""
    def paths(kind: pa.DataType, path: str) -> Iterator[str]:
        if pa.types.is_map(kind):
            yield from paths(kind.item_type, f"{path}[]")
        elif pa.types.is_list(kind):
            yield from paths(kind.value_type, path)
        elif pa.types.is_struct(kind):
            for field in kind:
                yield from paths(field.type, f"{path}.{field.name}")
        elif "[]." in path:
            yield path

    return {field.name: found for field in schema if (found := list(paths(field.type, "")))}


def _widen_maps(table: Table, layouts: dict[str, list[str]]) -> Iterator[str]:
    """DataFusion fills in a file's missing fields everywhere except in maps."""
    files = table.live_files()
    for number, file in enumerate(files, 1):
        if any(paths != layouts.get(name) for name, paths in _map_layouts(table.files.schema(file.path)).items()):
            table.replace([file], table.read(file), data_change=False)
        yield f"adding fields in file {number:,} of {len(files):,}"


def _compact(table: Table) -> Iterator[str]:
    groups: list[list[File]] = []
    for file in sorted(table.live_files(), key=lambda one: one.day):
        if file.rows > _FILE_ROWS_MAX / 2 or file.size > _FILE_BYTES_MAX / 2:
            continue
        if not groups or not _fit_one_file([*groups[-1], file]):
            groups.append([])
        groups[-1].append(file)
    groups = [group for group in groups if len(group) > 1]
    for number, group in enumerate(groups, 1):
        table.replace(group, (rows for file in group for rows in table.read(file)), data_change=False)
        yield f"compacting file {number:,} of {len(groups):,}"


def _fit_one_file(files: list[File]) -> bool:
    return (files[0].day == files[-1].day and len(files) <= _MERGED_FILES_MAX and
            sum(file.rows for file in files) <= _FILE_ROWS_MAX and sum(file.size for file in files) <= _FILE_BYTES_MAX)


def _erase(table: Table, erasures: pa.Table, personal: dict[str, Personal], kept_since: dict[str, dict[str, int]], *,
           repeat: bool) -> Iterator[str]:
    def affected(rows: pa.Table) -> pa.ChunkedArray:
        erased_at = erasures["sequence"].take(pc.index_in(_streams(rows), erasures["stream"]))
        is_earlier = pc.less(rows["sequence"], erased_at).fill_null(False)
        return is_earlier if repeat else pc.and_not(is_earlier, rows["erased"])

    def cleared(file: File) -> Iterator[pa.Table]:
        for rows in table.read(file):
            mask = affected(rows)
            yield rows.filter(pc.invert(mask))
            if "attributes" in rows.column_names:  # an archived event is deleted: any attribute can be personal
                mask = pc.and_(mask, pc.or_(rows["erases"], rows["attributes"].is_null()))
            for batch in rows.filter(mask).to_batches():
                columns = {name: _clear(batch[name], personal.get(name, False)) for name in batch.column_names}
                for name in kept_since.keys() & columns.keys():
                    columns[name] = _clear_earlier(columns[name], batch["sequence"], kept_since[name])
                yield pa.table(columns | {"erased": pa.repeat(True, len(batch))})

    files = table.live_files()
    for number, file in enumerate(files, 1):
        if any(pc.any(affected(rows)).as_py() for rows in table.read(file, _KEYS)):
            table.replace([file], cleared(file), data_change=True)
        yield f"erasing in file {number:,} of {len(files):,}"


def _streams(rows: pa.Table) -> pa.ChunkedArray:
    if "attributes" not in rows.column_names:
        return rows["subject"]
    return pc.coalesce(pc.map_lookup(rows["attributes"], pa.scalar("archivestream"), "first"), rows["subject"])


def _clear_earlier(rows: pa.Array, sequences: pa.Array, kept_since: dict[str, int]) -> pa.Array:
    """Clears the values from before the plan kept their columns, because the service erases them too."""
    children = [pc.if_else(pc.less(sequences, kept_since.get(name, 0)), None, rows.field(name))
                for name in rows.type.names]
    is_null = pc.or_(rows.is_null(), pc.less(sequences, min(kept_since.values())))
    return pa.StructArray.from_arrays(children, rows.type.names, mask=is_null)


def _clear(array: pa.Array, personal: Personal) -> pa.Array:
    if not isinstance(personal, dict):
        return pa.nulls(len(array), array.type) if personal else array
    if pa.types.is_map(array.type):
        return pa.MapArray.from_arrays(array.offsets, array.keys, _clear(array.items, personal), mask=array.is_null())
    if pa.types.is_list(array.type):
        return pa.ListArray.from_arrays(array.offsets, _clear(array.values, personal), mask=array.is_null())
    children = [_clear(array.field(name), personal.get(name, False)) for name in array.type.names]
    return pa.StructArray.from_arrays(children, array.type.names, mask=array.is_null())
