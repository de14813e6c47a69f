"""Sends SyncClient commands at a rate and prints each one's id, client and name.

Runs in the environment of stack/requirements.txt.

usage: send_commands.py BOOTSTRAP CLIENTS COMMANDS PER_SECOND SEED [BENEFICIARIES]

With BENEFICIARIES, half of the commands are SyncFromBos for so many beneficiaries, and many of those change nothing.
"""

import json
import random
import sys
import time
import uuid

LIMIT_SECONDS = 600  # a broker that was killed is back by then, however busy the machine is


def text(field, value):
    """A string field in protobuf's wire form."""
    raw = value.encode()
    assert len(raw) < 128
    return bytes([field << 3 | 2, len(raw)]) + raw


def sync_beneficiary(number, name):
    """The key and the value of a SyncFromBos."""
    image = text(1, "EBPCLI000000") + text(2, text(1, name).decode())
    return str(uuid.UUID(int=number, version=5)), text(1, "uk") + text(2, str(number)) + text(3, image.decode())


def main(bootstrap, clients, commands, per_second, seed, beneficiaries=0):
    from confluent_kafka import Producer

    print("seed", seed, file=sys.stderr, flush=True)
    rng = random.Random(seed)
    failed = []
    producer = Producer({"bootstrap.servers": bootstrap, "broker.address.family": "v4", "linger.ms": 0,
                         "enable.idempotence": True, "message.timeout.ms": LIMIT_SECONDS * 1000})
    begin = time.monotonic()
    for number in range(commands):
        client, name = rng.randrange(clients), f"name {number}"
        command = str(uuid.UUID(int=rng.getrandbits(128), version=4))
        key = f"client-{client}"
        fields = ("uk", str(client), f"EBPCLI{client:06}", name, "active")
        value = b"".join(text(number_of, field) for number_of, field in enumerate(fields, 1))
        category, kind = "client", "beneficiary.commands.v1.SyncClient"
        if beneficiaries and rng.random() < 0.5:
            category, kind, name = "beneficiary", "beneficiary.commands.v1.SyncFromBos", f"name {rng.randrange(3)}"
            key, value = sync_beneficiary(rng.randrange(beneficiaries) + 1, name)
        now = time.gmtime()
        headers = {"ce_specversion": "1.0", "ce_id": command, "ce_source": "/test", "ce_type": kind,
                   "ce_subject": f"{category}/{key}", "ce_dataschema": f"{kind}#1",
                   "content-type": "application/protobuf",
                   "ce_time": time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", now)}
        producer.produce(f"beneficiary.{category}.commands.v1", key=key, value=value, headers=list(headers.items()),
                         on_delivery=lambda error, _: failed.append(error) if error else None)
        print(json.dumps({"id": command, "key": key, "name": name}))
        producer.poll(0)
        ahead = begin + number / per_second - time.monotonic()
        if ahead > 0:
            time.sleep(ahead)
    left = producer.flush(LIMIT_SECONDS)
    if failed or left:
        raise SystemExit(f"{len(failed)} failed, {left} left")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], *map(int, sys.argv[2:])))
