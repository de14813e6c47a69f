#!/usr/bin/env python3
"""A legacy application that keeps a copy of the accounts in SQLite. It follows a subscription or a Kafka topic.

The rows and the position in the source are stored in one transaction, so it can be killed at any time.
"""

import argparse
import logging
import pathlib
import sqlite3
import sys
import time
from typing import Any

import confluent_kafka as kafka
import daybook
from google.protobuf import descriptor_pb2, message_factory

TOPIC = "accounts.account.events.v1"
SCHEMA = """
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = NORMAL;
    PRAGMA secure_delete = ON;
    CREATE TABLE IF NOT EXISTS accounts (
        id TEXT PRIMARY KEY, client_id TEXT, holder TEXT, email TEXT, status TEXT, reason TEXT, card_id TEXT,
        enablement INTEGER DEFAULT 0, version INTEGER DEFAULT 0);
    CREATE TABLE IF NOT EXISTS positions (source TEXT PRIMARY KEY, position TEXT);
"""


class MissingEventsError(Exception):
    pass


def changes_of(kind: str, event: Any) -> dict[str, Any]:
    """Returns the columns that an event sets. An event type of a later release sets none."""
    def become(status: str, reason: str = "") -> dict[str, Any]:
        return {"status": f"STATUS_{status}", "reason": reason, "card_id": ""}

    match kind.removeprefix("accounts.v1."):
        case "AccountCreated":
            return become("CREATED") | {"client_id": event.client_id, "holder": event.holder, "email": event.email}
        case "AccountValidated":
            return become("VALIDATED")
        case "AccountRejected":
            return become("REJECTED", event.reason)
        case "AccountEnabled":
            return become("ENABLED") | {"enablement": event.enablement}
        case "AccountProvisioned":
            return {"card_id": event.card_id}
        case "AccountDisabled":
            return become("DISABLED", event.reason)
        case "AccountDeactivated":
            return become("DEACTIVATED")
        case "HolderForgotten":
            return {"holder": ""}
        case "EmailReleased":
            return {"email": ""}
        case "EmailChanged":
            return {"email": event.email}
    logging.warning("skipping an event of the unknown type %s", kind)
    return {}


def apply(db: sqlite3.Connection, subject: str, revision: int, changes: dict[str, Any]) -> None:
    account = subject.removeprefix("account/")
    db.execute("INSERT OR IGNORE INTO accounts (id) VALUES (?)", [account])
    (version,) = db.execute("SELECT version FROM accounts WHERE id = ?", [account]).fetchone()
    if revision <= version:  # a topic can repeat events
        return
    if revision > version + 1:
        raise MissingEventsError(f"{subject} skips from revision {version} to {revision}.")
    columns = changes | {"version": revision}
    assignments = ", ".join(f"{name} = ?" for name in columns)
    db.execute(f"UPDATE accounts SET {assignments} WHERE id = ?", [*columns.values(), account])


def follow_subscription(db: sqlite3.Connection, positions: dict[str, str], addresses: list[str]) -> None:
    # In production, a proxy sets these.
    caller = {"x-caller-identity": "legacy", "x-read-clients": "*", "x-roles": "support"}
    for page in daybook.follow(addresses, after=positions.get("subscription"), metadata=caller).pages():
        with db:  # one transaction
            for event in page.events:
                apply(db, event.subject, event.revision, changes_of(event.type, event.data))
            db.execute("REPLACE INTO positions VALUES ('subscription', ?)", [page.cursor])


def wait_for_partitions(consumer: kafka.Consumer) -> list[int]:
    while True:
        try:
            if partitions := consumer.list_topics(TOPIC, timeout=10).topics[TOPIC].partitions:
                return list(partitions)
            logging.warning("waiting for the topic %s; start the service with --publish_events", TOPIC)
        except kafka.KafkaException as error:
            logging.warning("waiting for Kafka: %s", error)
        time.sleep(1)


def follow_topic(db: sqlite3.Connection, positions: dict[str, str], brokers: str, schemas: pathlib.Path) -> None:
    classes = message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString(schemas.read_bytes()).file)
    consumer = kafka.Consumer({"bootstrap.servers": brokers, "group.id": "legacy", "enable.auto.commit": False,
                               "isolation.level": "read_committed", "auto.offset.reset": "error"})
    consumer.assign([kafka.TopicPartition(TOPIC, number, int(positions.get(f"{TOPIC}/{number}", 0)))
                     for number in wait_for_partitions(consumer)])
    while True:
        with db:  # one transaction
            for record in consumer.consume(500, timeout=0.1):
                if error := record.error():
                    raise MissingEventsError(f"{TOPIC} cannot be read: {error.str()}.")
                headers = dict(record.headers())
                kind = headers["ce_type"].decode()
                if kind != "daybook.v1.Omitted":  # a placeholder for a saga's private event
                    event = classes[kind].FromString(record.value()) if kind in classes else None
                    apply(db, headers["ce_subject"].decode(), int(headers["ce_revision"]), changes_of(kind, event))
                db.execute("REPLACE INTO positions VALUES (?, ?)",
                           [f"{TOPIC}/{record.partition()}", record.offset() + 1])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("database", help="the SQLite file, which is created if it is missing")
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument("--subscription", metavar="ADDRESSES", help="the service's gRPC addresses, separated by commas")
    source.add_argument("--kafka", metavar="BROKERS", help=f"the brokers that have {TOPIC}")
    parser.add_argument("--schemas", type=pathlib.Path, help="for --kafka: events.proto as a descriptor set")
    arguments = parser.parse_args()
    if arguments.kafka and not (arguments.schemas and arguments.schemas.is_file()):
        parser.error("--kafka needs --schemas=FILE: compile events.proto with "
                     "protoc --include_imports --descriptor_set_out")
    db = sqlite3.connect(arguments.database, timeout=60)
    db.executescript(SCHEMA)
    positions = dict(db.execute("SELECT source, position FROM positions"))
    try:
        if arguments.kafka:
            follow_topic(db, positions, arguments.kafka, arguments.schemas)
        else:
            follow_subscription(db, positions, arguments.subscription.split(","))
    except (MissingEventsError, daybook.LogReplacedError) as error:
        sys.exit(f"{error} The copy cannot continue. Start again with a new database.")
    except daybook.Error as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
