"""Records changes.ndjson from a temporary MongoDB: python3 -m examples.mongo_outbox.tests.record

Each line has a label and the unmodified change event of one write, in canonical Extended JSON.
"""

import argparse
import pathlib
import tempfile

from stack import mongo


def record(uri: str) -> list[str]:
    import bson
    import pymongo
    from bson import json_util

    database = pymongo.MongoClient(uri, datetime_conversion="DATETIME_AUTO").insurance
    quotes = database.create_collection("quotes", changeStreamPreAndPostImages={"enabled": True})
    stream = database.watch(full_document="whenAvailable", full_document_before_change="whenAvailable")
    key = {"_id": 7}
    values = {"_id": "values", "big": 2**53 + 1, "nan": float("nan"), "price": bson.Decimal128("0.10"), "nul": "a\0b",
              "far": bson.DatetimeMS(253_402_300_800_000), "kind": 3}
    writes = {
        "insert": lambda: quotes.insert_one(key | {"cover": 1, "score": 9, "cars": [{"seats": 2, "score": 5}]}),
        "set type": lambda: quotes.update_one(key, {"$set": {"kind": "quote.priced"}}),
        "keep type": lambda: quotes.update_one(key, {"$set": {"cover": 2}}),
        "set same type": lambda: quotes.update_one(key, {"$set": {"cover": 3, "kind": "quote.priced"}}),
        "replace with same type": lambda: quotes.replace_one(key, {"cover": 4, "kind": "quote.priced"}),
        "replace with new type": lambda: quotes.replace_one(key, {"kind": "quote.bound"}),
        "delete": lambda: quotes.delete_one(key),
        "insert with type": lambda: quotes.insert_one(key | {"kind": "quote.requested"}),
        "values": lambda: quotes.insert_one(values),
        "insert without images": lambda: database.drafts.insert_one(key),
        "update without images": lambda: database.drafts.update_one(key, {"$set": {"cover": 1}}),
        "delete without images": lambda: database.drafts.delete_one(key),
        "rename": lambda: database.drafts.rename("old"),
        "drop": quotes.drop,
    }
    for write in writes.values():
        write()
    return [json_util.dumps({"label": label, "change": next(stream)}, json_options=json_util.CANONICAL_JSON_OPTIONS)
            for label in writes]


if __name__ == "__main__":
    argparse.ArgumentParser(description=__doc__).parse_args()
    mongo.restart_with_clients()
    with mongo.Mongo(pathlib.Path(tempfile.mkdtemp(prefix="daybook-mongo-"))) as server:
        pathlib.Path(__file__).with_name("changes.ndjson").write_text("\n".join(record(server.uri)) + "\n", "utf-8")
