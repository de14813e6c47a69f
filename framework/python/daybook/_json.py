"""Converts messages to the JSON of Daybook's HTTP API. Unlike in ProtoJSON, integers stay integers."""

import base64
import math
import struct
from typing import Any

from google.protobuf import json_format


def to_json_value(message: Any) -> Any:
    """Returns a part of an event as `Event.data_dict` shows it."""
    is_well_known = message.DESCRIPTOR.file.package == "google.protobuf"
    return _convert_well_known(message) if is_well_known else message_to_dict(message)


def message_to_dict(message: Any) -> dict[str, Any]:
    return {field.name: _convert_field(message, field) for field in message.DESCRIPTOR.fields}


def _convert_field(message: Any, field: Any) -> Any:
    value = getattr(message, field.name)
    if field.message_type is not None and field.message_type.GetOptions().map_entry:
        value_field = field.message_type.fields_by_name["value"]
        return {_convert_key(key): _convert_value(value[key], value_field) for key in sorted(value)}
    # Protobuf 7 has no `label`, and protobuf 5 no `is_repeated`.
    if field.is_repeated if hasattr(field, "is_repeated") else field.label == field.LABEL_REPEATED:
        return [_convert_value(item, field) for item in value]
    if field.has_presence and not message.HasField(field.name):
        return None
    return _convert_value(value, field)


def _convert_key(key: object) -> str:
    return str(key).lower() if isinstance(key, bool) else str(key)


def _convert_value(value: Any, field: Any) -> Any:
    if field.message_type is not None:
        return to_json_value(value)
    if field.enum_type is not None:
        known = field.enum_type.values_by_number.get(value)
        return value if known is None else known.name
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    if isinstance(value, float) and not math.isfinite(value):
        return "NaN" if math.isnan(value) else "Infinity" if value > 0 else "-Infinity"
    return _shorten_float32(value) if field.type == field.TYPE_FLOAT else value


def _convert_well_known(message: Any) -> Any:
    try:
        return json_format.MessageToDict(message, descriptor_pool=message.DESCRIPTOR.file.pool)
    except (json_format.Error, OverflowError, TypeError, ValueError):
        # It has no JSON form, like an Any of a type that is not served, or a time after the year 9999.
        return message_to_dict(message)


def _shorten_float32(value: float) -> float:
    """Returns 0.1 for the 32-bit float that Python reads as 0.10000000149011612."""
    for digits in range(6, 9):
        short = float(f"{value:.{digits}g}")
        if struct.pack("f", short) == struct.pack("f", value):
            return short
    return float(f"{value:.9g}")
