"""The table's columns, as fields of Delta's JSON schema. A column is never removed, renamed or retyped."""

import itertools
import re
from typing import Any

import pyarrow as pa

from . import log

type Field = dict[str, Any]
type DeltaType = str | dict[str, Any]

ORIGIN = "daybook.origin"  # the key in a field's metadata that says what the column holds
TIMESTAMP = pa.timestamp("us", "UTC")
MICROS = range(-62_135_596_800 * 10**6, 253_402_300_800 * 10**6)  # the years 1 to 9999
ARROW_TYPES = {
    "binary": pa.binary(), "boolean": pa.bool_(), "date": pa.date32(), "decimal(20,0)": pa.decimal128(20, 0),
    "double": pa.float64(), "float": pa.float32(), "long": pa.int64(), "string": pa.string(), "timestamp": TIMESTAMP,
    "timestamp_ntz": pa.timestamp("us"),
}
ENVELOPE = {  # attributes of daybook.Event
    "id": "string", "source": "string", "type": "string", "subject": "string", "time": "timestamp",
    "recorded_time": "timestamp", "partition": "long", "sequence": "long", "revision": "long", "command_id": "string",
    "correlation_id": "string", "causation_id": "string", "actor": "string", "traceparent": "string",
    "source_change": "string", "event_index": "long", "event_count": "long", "erases": "boolean",
}


def struct_of(**types: DeltaType) -> dict[str, Any]:
    fields = [{"name": name, "type": kind, "nullable": True, "metadata": {}} for name, kind in types.items()]
    return {"type": "struct", "fields": fields}


def array_of(element: DeltaType) -> DeltaType:
    return {"type": "array", "elementType": element, "containsNull": True}


def map_of(key: DeltaType, value: DeltaType) -> DeltaType:
    return {"type": "map", "keyType": key, "valueType": value, "valueContainsNull": True}


def initial_schema() -> dict[str, Any]:
    return struct_of(day="date", **ENVELOPE, erased="boolean", lake_version="long",
                     attributes=map_of("string", "string"), data="binary")


def column_for(fields: list[Field], origin: str, name: str, kind: DeltaType) -> Field:
    """Finds or adds the column with this origin and type. If its name is taken, a new column gets a suffix."""
    for field in fields:
        if field["metadata"].get(ORIGIN) == origin and _shape(field["type"]) == _shape(kind):
            return field
    name = re.sub(r"\W", "_", name)
    taken = {field["name"].lower() for field in fields}
    candidates = itertools.chain([name], (f"{name}_{number}" for number in itertools.count(2)))
    free = next(candidate for candidate in candidates if candidate.lower() not in taken)
    if free != name:
        log.warning("The column %s has another type or origin, so the new values go to %s.", name, free)
    fields.append({"name": free, "type": kind, "nullable": True, "metadata": {ORIGIN: origin}})
    return fields[-1]


def _shape(kind: DeltaType) -> object:
    """Leaves out the fields of structs, which can grow."""
    if isinstance(kind, str):
        return kind
    return [_shape(kind[key]) for key in ("type", "elementType", "keyType", "valueType") if key in kind]
