"""Records the outbox of `daybook-mongo`: sent events, a finished backfill, and events that Kafka has not received."""

import argparse
import datetime
import os
import signal

from stack import mongo
from tests.repo.promise.recorders import files

SETTINGS = {"topic": "versions.events", "omit": "notes", "key_field": "number", "version_field": "version",
            "time_field": "at"}


def quote(number, version=1, **fields):
    return {"_id": f"{number}.{version}", "number": number, "version": version,
            "at": datetime.datetime(2026, 3, version, tzinfo=datetime.UTC), **fields}


def write_records(target, events):
    files.write_lines(target, ({"key": event.key.decode(), "value": event.value.decode(),
                                "headers": {name: value.decode() for name, value in event.headers.items()}}
                               for event in events))


def record(case, out):
    from bson import json_util  # needs the virtual environment

    case.topic = "versions"
    quotes = case.create_collection()
    outbox = case.client.daybook_outbox[quotes.full_name]
    quotes.create_index("number")
    quotes.insert_one(quote(1, holder="before the sidecar"))
    case.sidecar(collection=quotes.full_name, **SETTINGS | {"omit": "replaced"}).start().stop()
    sidecar = case.sidecar(collection=quotes.full_name, change_format="true", **SETTINGS).start()
    case.eventually(lambda: outbox.find_one({"replaced_formats.0": {"$exists": True}}))
    quotes.insert_many([quote(2, premium=12.5, notes="omitted"), quote("three", drivers=[{"age": 40}])])
    quotes.insert_one(quote(2, version=2, premium=13))
    quotes.delete_one({"number": "three"})
    case.backfill(sidecar)
    live = case.reader(".events")
    live.wait_for(4)
    write_records(out / "backfilled.ndjson.gz", case.reader(".backfill").wait_for(3))
    case.eventually(lambda: not outbox.find_one({"sent_at": False}))

    os.kill(case.broker.pid, signal.SIGSTOP)
    quotes.insert_many([quote(4, holder="unsent"), quote(5, holder="unsent")])
    case.eventually(lambda: outbox.find_one({"events.subject": "quote/5"}))
    # An idle position names no change, so another replica set can resume from it.
    case.eventually(lambda: "events" not in outbox.find_one({"feed": "live"}, sort=[("_id", -1)]))
    sidecar.stop(clean=False)
    (out / "outbox.ndjson").write_text("".join(
        json_util.dumps(batch, json_options=json_util.CANONICAL_JSON_OPTIONS) + "\n" for batch in outbox.find()))

    os.kill(case.broker.pid, signal.SIGCONT)
    sidecar.start()
    write_records(out / "published.ndjson.gz", live.wait_for(6))


def main():
    mongo.restart_with_clients()
    from tests.system.mongo_outbox.case import Case  # needs the virtual environment

    (out, program), case = files.arguments("SIDECAR"), Case()
    Case.arguments = argparse.Namespace(program=program)
    try:
        Case.setUpClass()
        case.setUp()
        record(case, out)
    finally:
        case.doCleanups()
        Case.doClassCleanups()


if __name__ == "__main__":
    main()
