"""Events and pages as programs see them."""

import base64
import dataclasses
import json
from collections.abc import Mapping
from datetime import datetime
from typing import Any

from ._json import message_to_dict


@dataclasses.dataclass(slots=True, kw_only=True)
class Event:
    """An event with its CloudEvents attributes.

    Resuming at `cursor` never skips an event. The service issues one cursor for each page, so only a page's last event
    has a new one, and resuming at another event's cursor repeats its page. `Subscription.pages` avoids that.
    """

    id: str  # a UUID, which is the same in every delivery
    source: str  # "/daybook/CATEGORY/PARTITION"
    type: str  # the full name of the message in `data`
    subject: str  # the stream: "CATEGORY/KEY"
    time: datetime  # the commit time in a captured database, or else recorded_time
    data: Any  # a protobuf message, whose class is built from the served schemas; bytes if there are `attributes`
    partition: int
    sequence: int  # the position in the partition's log
    revision: int  # the position in the stream, from 1
    recorded_time: datetime
    command_id: str
    correlation_id: str
    causation_id: str
    actor: str
    traceparent: str
    source_change: str
    event_index: int  # within its command, from 0
    event_count: int  # of its command, including events that are filtered out or not public
    erases: bool = False  # remove the personal data in earlier events of the subject from your own copies
    attributes: dict[str, str] = dataclasses.field(default_factory=dict)  # of the original event, from an archive
    cursor: str

    def data_dict(self) -> dict[str, Any]:
        """Returns `data` as the HTTP API shows it: every field under its .proto name, and None for an absent one.

        The data of an archived event is parsed as JSON. Raises ValueError if it is not JSON.
        """
        return json.loads(self.data) if self.attributes else message_to_dict(self.data)

    def to_dict(self) -> dict[str, Any]:
        """Returns all attributes in a form that `json.dumps` accepts."""
        fields = {field.name: getattr(self, field.name) for field in dataclasses.fields(self)} | {
            "time": _format_time(self.time),
            "recorded_time": _format_time(self.recorded_time),
        }
        if not self.attributes:
            del fields["attributes"]
            return fields | {"data": self.data_dict()}
        try:
            return fields | {"data": self.data_dict()}
        except (RecursionError, ValueError):
            return fields | {"data": None, "data_base64": base64.b64encode(self.data).decode()}


@dataclasses.dataclass(frozen=True, slots=True)
class Page:
    """The events of whole commands. A page without events reports progress past filtered events, or a heartbeat."""

    events: tuple[Event, ...]
    cursor: str  # resumes after this page
    caught_up: bool  # the instance had no later events when it read the page
    # The protobuf descriptors of all the service's event types, by name. Each connection has one such object.
    types: Mapping[str, Any] = dataclasses.field(default_factory=dict, compare=False, repr=False)
    size_bytes: int = dataclasses.field(default=0, compare=False, repr=False)  # as it was received


def _format_time(time: datetime) -> str:
    return time.isoformat(timespec="microseconds").replace("+00:00", "Z")
