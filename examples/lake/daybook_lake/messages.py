"""Converts protobuf messages to Arrow arrays, a column at a time, and finds their personal fields."""

import itertools
import json
import re
from collections.abc import Callable, Sequence
from operator import attrgetter
from typing import Any, NamedTuple

import daybook
import pyarrow as pa
from google.protobuf import descriptor_pb2, message_factory, unknown_fields
from google.protobuf.descriptor import FieldDescriptor as Proto

from . import log
from .columns import ARROW_TYPES, MICROS, ORIGIN, TIMESTAMP, DeltaType, Field, array_of, column_for, map_of, struct_of

type Personal = bool | dict[str, Personal]  # what an erasure clears: all, nothing, or these fields

_PERSONAL_OPTION = 72701  # daybook.v1.personal
_SCALARS = {Proto.CPPTYPE_BOOL: "boolean", Proto.CPPTYPE_DOUBLE: "double", Proto.CPPTYPE_FLOAT: "float",
            Proto.CPPTYPE_ENUM: "string", Proto.CPPTYPE_STRING: "string", Proto.CPPTYPE_UINT64: "decimal(20,0)"}


class Converter(NamedTuple):
    convert: Callable[[Sequence[Any]], pa.Array]
    personal: Personal = False


def plan_event(fields: list[Field], message: Any, known: dict[str, Personal]) -> tuple[str, Converter]:
    """Returns the column and the converter of an event type. Adds what is missing to `fields` and `known`."""
    name = re.sub(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])", "_", message.name).lower()
    column = column_for(fields, f"event {message.full_name}", name, _message_type(message, ()))
    convert, personal = _plan_message(message, column["type"], ())
    return column["name"], Converter(convert, _restore_rules(message, column["type"], personal, known, column["name"]))


def _restore_rules(message: Any, kind: Any, rule: Personal, known: dict[str, Personal], path: str) -> Personal:
    """Records the rules of the served fields in `known`, and returns `rule` with those of the others restored.

    A rollback leaves out the newer release's fields without reserving their numbers, so their last rules still hold."""
    if not isinstance(rule, dict):
        return rule
    if kind["type"] == "map":
        message = message.fields[1].message_type
    message.CopyToProto(definition := descriptor_pb2.DescriptorProto())
    rules = {}
    for column in (kind.get("valueType") or kind.get("elementType") or kind)["fields"]:
        name, number = column["name"], int(column["metadata"][ORIGIN].split()[1])
        key = f"{path}.{name}"
        if field := message.fields_by_number.get(number):
            known[key] = _restore_rules(field.message_type, column["type"], rule[name], known, key)
        elif any(one.start <= number < one.end for one in definition.reserved_range):
            known[key] = True
        rules[name] = known.get(key, True)
    return {name: one for name, one in rules.items() if one}


def _message_type(message: Any, parents: tuple[Any, ...]) -> DeltaType:
    if message.full_name == "google.protobuf.Timestamp":
        return "timestamp"
    if message in parents or message.file.name == "google/protobuf/struct.proto":
        return "string"
    return struct_of() if message.fields else "boolean"


def _field_type(field: Any, parents: tuple[Any, ...]) -> DeltaType:
    message = field.message_type
    if message and message.GetOptions().map_entry:
        return map_of(*(_field_type(part, parents) for part in message.fields))
    scalar = "binary" if field.type == Proto.TYPE_BYTES else _SCALARS.get(field.cpp_type, "long")
    kind = _message_type(message, parents) if message else scalar
    is_repeated = field.is_repeated if hasattr(field, "is_repeated") else field.label == Proto.LABEL_REPEATED
    return array_of(kind) if is_repeated else kind


def _plan_message(message: Any, kind: DeltaType, parents: tuple[Any, ...]) -> Converter:
    if kind == "timestamp":
        return Converter(lambda times: pa.array(list(map(_to_micros, times)), TIMESTAMP))
    if kind == "boolean":
        return Converter(lambda messages: pa.repeat(True, len(messages)))
    if isinstance(kind, str):
        return Converter(lambda messages: pa.array(list(map(_to_json, messages)), pa.string()),
                         _may_be_personal(message, set()))
    parents += (message,)
    readers = {}
    # A field that is no longer served may have been personal.
    personal: dict[str, Personal] = {column["name"]: True for column in kind["fields"]}
    for field in message.fields:
        column = column_for(kind["fields"], f"field {field.number}", field.name, _field_type(field, parents))
        values = _plan_values(field, column["type"], parents)
        readers[column["name"]] = _read_field(field, values)
        personal[column["name"]] = _is_personal(field) or values.personal
    return Converter(lambda messages: pa.StructArray.from_arrays([read(messages) for read in readers.values()],
                                                                 list(readers)), personal)


def _read_field(field: Any, values: Converter) -> Callable[[Sequence[Any]], pa.Array]:
    get, has = attrgetter(field.name), message_factory.GetMessageClass(field.containing_type).HasField

    def read_optional(messages: Sequence[Any]) -> pa.Array:
        present = list(map(has, messages, itertools.repeat(field.name)))
        array = values.convert(list(map(get, itertools.compress(messages, present))))
        if len(array) == len(messages):
            return array
        index = itertools.count()
        return array.take(pa.array([next(index) if is_set else None for is_set in present], pa.int32()))

    return read_optional if field.has_presence else lambda messages: values.convert(list(map(get, messages)))


def _plan_values(field: Any, kind: Any, parents: tuple[Any, ...]) -> Converter:
    container = isinstance(kind, dict) and kind["type"]
    if container == "array":
        items = _plan_values(field, kind["elementType"], parents)
        return Converter(lambda lists: pa.ListArray.from_arrays(
            _offsets(lists), items.convert([item for one in lists for item in one[:]])), items.personal)
    if container == "map":
        keys = _plan_values(field.message_type.fields[0], kind["keyType"], parents)
        items = _plan_values(field.message_type.fields[1], kind["valueType"], parents)
        return Converter(lambda maps: pa.MapArray.from_arrays(
            _offsets(maps), keys.convert([key for one in maps for key in sorted(one)]),
            items.convert([one[key] for one in maps for key in sorted(one)])), items.personal)
    if field.message_type:
        return _plan_message(field.message_type, kind, parents)
    if field.enum_type:
        names = {value.number: value.name for value in reversed(field.enum_type.values)}  # the first alias wins
        return Converter(lambda numbers: pa.array([names.get(one) or str(one) for one in numbers], pa.string()))
    return Converter(lambda values: pa.array(values, ARROW_TYPES[kind]))


def _offsets(containers: Sequence[Any]) -> pa.Array:
    return pa.array([0, *itertools.accumulate(map(len, containers))], pa.int32())


def _to_micros(time: Any) -> int | None:
    if (micros := time.seconds * 10**6 + time.nanos // 1000) in MICROS:
        return micros
    log.warning("A timestamp outside the years 1 to 9999 is invalid, and is stored as NULL.")
    return None


def _to_json(message: Any) -> str:
    return json.dumps(daybook.to_json_value(message), ensure_ascii=False, separators=(",", ":"))


def _is_personal(field: Any) -> bool:
    options = unknown_fields.UnknownFieldSet(field.GetOptions())  # this process does not import options.proto
    return any(option.field_number == _PERSONAL_OPTION and option.data for option in options)


def _may_be_personal(message: Any, seen: set[Any]) -> bool:
    if message is None or message in seen:
        return False
    seen.add(message)
    message.CopyToProto(definition := descriptor_pb2.DescriptorProto())
    return bool(definition.reserved_range) or any(
        _is_personal(field) or _may_be_personal(field.message_type, seen) for field in message.fields)
