"""Decodes events with the schemas that one connection received."""

from collections.abc import Iterable
from datetime import UTC, datetime, timedelta
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, message, message_factory

from ._errors import DecodeError
from ._events import Event

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


class Decoder:
    """Has its own descriptor pool, because the next connection may reach a release with other schemas."""

    def __init__(self, schemas: bytes, types: Iterable[str]) -> None:
        self._pool = descriptor_pool.DescriptorPool()
        self._classes: dict[str, Any] = {}
        try:
            files = {file.name: file for file in descriptor_pb2.FileDescriptorSet.FromString(schemas).file}
            while files:
                self._add_file(next(iter(files)), files)
            self.types = {name: self._pool.FindMessageTypeByName(name) for name in types}
        except (message.DecodeError, KeyError, TypeError) as error:
            raise DecodeError(f"The service's schemas cannot be loaded: {error}. Try a newer protobuf.") from error

    def _add_file(self, name: str, remaining: dict[str, Any]) -> None:
        if (file := remaining.pop(name, None)) is not None:
            for dependency in file.dependency:
                self._add_file(dependency, remaining)
            self._pool.AddSerializedFile(file.SerializeToString())

    def decode(self, event: Any, cursor: str) -> Event:
        decoded = Event.__new__(Event)  # assignments are much faster than a call with 21 keyword arguments
        attributes = event.attributes
        try:
            decoded.id = event.id
            decoded.source = event.source
            decoded.type = event.type
            decoded.subject = event.subject
            decoded.time = _to_datetime(event.time)
            decoded.data = event.data if attributes else self._class_of(decoded.type).FromString(event.data)
            decoded.partition = event.partition
            decoded.sequence = event.sequence
            decoded.revision = event.revision
            decoded.recorded_time = _to_datetime(event.recorded_time)
            decoded.command_id = event.command_id
            decoded.correlation_id = event.correlation_id
            decoded.causation_id = event.causation_id
            decoded.actor = event.actor
            decoded.traceparent = event.traceparent
            decoded.source_change = event.source_change
            decoded.event_index = event.event_index
            decoded.event_count = event.event_count
            decoded.erases = event.erases
            decoded.attributes = {attribute.name: attribute.value for attribute in attributes} if attributes else {}
            decoded.cursor = cursor
            return decoded
        except (message.DecodeError, KeyError, OverflowError, UnicodeDecodeError) as error:
            raise DecodeError(
                f"The event {event.type} at position {event.sequence} of partition {event.partition} cannot be decoded "
                f"with the service's schemas: {error}. Inspect it with `daybook events`."
            ) from error

    def _class_of(self, name: str) -> Any:
        if name not in self._classes:
            self._classes[name] = message_factory.GetMessageClass(self._pool.FindMessageTypeByName(name))
        return self._classes[name]


def _to_datetime(time: Any) -> datetime:
    return _EPOCH + timedelta(0, time.seconds, time.nanos // 1000)
