"""Records the outbox of `daybook-mongo`: sent events, a finished backfill, and events that Kafka has not received."""

import argparse
import os
import signal

from stack import mongo
from tests.repo.promise.recorders import files

SETTINGS = {"topic": "quotes.events", "omit": "notes"}


def write_records(target, events):
    files.write_lines(target, ({"key": event.key.decode(), "value": event.value.decode(),
                                "headers": {name: value.decode() for name, value in event.headers.items()}}
                               for event in events))


def record(case, out):
    from bson import json_util  # needs the virtual environment

    case.topic = "quotes"
    quotes = case.create_collection()
    outbox = case.client.daybook_outbox[quotes.full_name]
    quotes.insert_one({"_id": 1, "holder": "before the sidecar"})
    sidecar = case.sidecar(collection=quotes.full_name, **SETTINGS).start()
    quotes.insert_many([{"_id": 2, "premium": 12.5, "notes": "omitted"}, {"_id": "three", "drivers": [{"age": 40}]}])
    quotes.update_one({"_id": 2}, {"$set": {"premium": 13}})
    quotes.delete_one({"_id": "three"})
    case.backfill(sidecar)
    live = case.reader(".events")
    live.wait_for(4)
    write_records(out / "backfilled.ndjson.gz", case.reader(".backfill").wait_for(2))
    case.eventually(lambda: not outbox.find_one({"sent_at": False}))

    os.kill(case.broker.pid, signal.SIGSTOP)
    quotes.insert_many([{"_id": 4, "holder": "unsent"}, {"_id": 5, "holder": "unsent"}])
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

    out, case = files.output_folder(), Case()
    Case.arguments = argparse.Namespace(program=mongo.PROGRAM)
    try:
        Case.setUpClass()
        case.setUp()
        record(case, out)
    finally:
        case.doCleanups()
        Case.doClassCleanups()


if __name__ == "__main__":
    main()
