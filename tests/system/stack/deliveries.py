"""The events that a log holds and that its consumers have received, in one comparable form."""

import base64
import json
import pathlib
from collections import defaultdict
from collections.abc import Iterable
from typing import Any, NamedTuple

from stack import python, records
from stack.component import Component
from tests.system.stack import live, two_sides

PUBLISHED_STREAMS = ("beneficiary/", "client/")
PLACEHOLDER = "daybook.v1.Omitted"


class Event(NamedTuple):
    stream: str
    revision: int
    position: int
    type: str
    data: bytes | None  # None if the consumer shows only the decoded message


class KafkaConsumer(Component):
    """Follows the event topics with confluent-kafka and read_committed. It does not deduplicate."""

    name = "kafka-consumer"

    def __init__(self, directory: pathlib.Path, broker: Any) -> None:
        super().__init__(directory)
        self._broker = broker

    def command(self) -> list[Any]:
        interpreter = python.environment("records", records.REQUIREMENTS) / "bin" / "python"
        return [interpreter, records.__file__, "--bootstrap", self._broker.bootstrap, "--must-exist",
                "--read-committed", "--set=log_level=0", *live.EVENTS]

    def is_ready(self) -> bool:
        return self.said().startswith("{")

    def events(self) -> list[Event]:
        return from_records(json.loads(line) for line in self.said().split("\n")[:-1])


def from_records(received: Iterable[dict[str, Any]]) -> list[Event]:
    events = []
    for record in received:
        headers = dict(record["headers"])
        if headers["ce_type"] != PLACEHOLDER:
            data = base64.b64decode(record.get("value_base64", "")) or (record.get("value") or "").encode()
            events.append(Event(headers["ce_subject"], int(headers["ce_revision"]), int(headers["ce_sequence"]),
                                headers["ce_type"], data))
    return events


def from_subscriber(subscriber: Any) -> list[Event]:
    return [Event(one["subject"], one["revision"], one["sequence"], one["type"], None) for one in subscriber.events()]


def from_log(instance: Any, partitions: int) -> list[Event]:
    return [Event(one["stream"], one["revision"], one["position"], one["type"], base64.b64decode(one["data"]))
            for one in two_sides.stored_events(instance, partitions) if one["stream"].startswith(PUBLISHED_STREAMS)]


def _by_stream(events: list[Event]) -> dict[str, list[Event]]:
    streams = defaultdict(list)
    for event in events:
        streams[event.stream].append(event)
    return streams


def faults(stored: list[Event], received: list[Event]) -> list[str]:
    """Returns the gaps, duplicates, reorderings and altered events. Either side may lag, which is not a fault."""
    found, log = [], _by_stream(stored)
    for stream, events in _by_stream(received).items():
        revisions = [event.revision for event in events]
        if revisions != list(range(1, len(events) + 1)):
            found.append(f"{stream} has the revisions {revisions}")
            continue
        found += [f"{event} differs from {original}" for event, original in zip(events, log[stream], strict=False)
                  if event not in (original, original._replace(data=None))]
    return found


def unmatched(stored: list[Event], received: list[Event]) -> list[tuple[str, int]]:
    """Returns the stream and revision of each event that only one side has."""
    return sorted({event[:2] for event in stored} ^ {event[:2] for event in received})
