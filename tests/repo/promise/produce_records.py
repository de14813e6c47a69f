"""Writes kept records to an empty topic, each at its former partition and offset.

Runs in the environment of stack/requirements.txt.

usage: produce_records.py BOOTSTRAP TOPIC FILE
"""

import base64
import gzip
import json
import sys

from confluent_kafka import Producer


def main(bootstrap, topic, file):
    with gzip.open(file, "rt", encoding="utf-8") as lines:
        records = [json.loads(line) for line in lines]
    delivered = []
    producer = Producer({"bootstrap.servers": bootstrap, "broker.address.family": "v4", "enable.idempotence": True})
    for record in records:
        producer.produce(topic, base64.b64decode(record["value"]), partition=record["partition"],
                         on_delivery=lambda error, sent: delivered.append(error or (sent.partition(), sent.offset())))
    producer.flush(120)
    if set(delivered) != {(record["partition"], record["offset"]) for record in records}:
        sys.exit(f"not all {len(records)} records are at their former offsets: {delivered}")


if __name__ == "__main__":
    main(*sys.argv[1:])
