"""Copies a service's events into SQLite, each exactly once: sqlite_subscriber.py DATABASE SLICE ADDRESS…"""

import json
import sqlite3
import sys

import daybook
from google.protobuf import json_format

# There is no unique key, which would hide duplicates.
SCHEMA = """
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = OFF;
    CREATE TABLE events (event TEXT);
    CREATE TABLE progress (cursor TEXT);
    INSERT INTO progress VALUES ('');
"""


def to_row(event: daybook.Event) -> tuple[str]:
    """Uses the names and forms of `daybook events --json`."""
    return (json.dumps({
        "partition": event.partition,
        "position": event.sequence,
        "stream": event.subject,
        "revision": event.revision,
        "type": event.type,
        "recorded_at": event.recorded_time.strftime("%Y-%m-%dT%H:%M:%S.%fZ"),
        "event_id": event.id,
        "command_id": event.command_id,
        "actor": event.actor,
        "correlation_id": event.correlation_id,
        "causation_id": event.causation_id,
        "traceparent": event.traceparent,
        "event": json_format.MessageToDict(event.data, preserving_proto_field_name=True),
    }),)


def main(database: str, part: str, *addresses: str) -> None:
    db = sqlite3.connect(database, timeout=60)
    # [pages]
    (cursor,) = db.execute("SELECT cursor FROM progress").fetchone()
    for page in daybook.follow(addresses, after=cursor, slice=part).pages():
        with db:  # one transaction
            db.executemany("INSERT INTO events VALUES (?)", map(to_row, page.events))
            db.execute("UPDATE progress SET cursor = ?", [page.cursor])
    # [pages]


if __name__ == "__main__":
    main(*sys.argv[1:])
