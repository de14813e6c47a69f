"""Records a killed gateway, command service and query service, and their broker, which has more changes of BOS."""

import collections
import contextlib
import gzip
import json
import pathlib
import statistics
import tempfile

from stack import python, records
from tests import FIXTURES
from tests.repo.promise import kept_stack_test
from tests.repo.promise.recorders import files
from tests.system.service import wait_for


def transaction_of(record):
    value = json.loads(record["value"] or "{}")
    return int(value["id"].partition(":")[0]) if "status" in value else value.get("source", {}).get("txId", 0)


def halves():
    """The sample's records without its heartbeats, split between two transactions."""
    with gzip.open(FIXTURES / "sample/records.ndjson.gz", "rt", encoding="utf-8") as lines:
        sample = [record for record in map(json.loads, lines) if record["topic"].startswith("bos.")]
    cut = statistics.median(set(map(transaction_of, sample)))
    first, second, past_the_cut = [], [], set()
    for record in sample:
        place = record["topic"], record["partition"]
        if transaction_of(record) > cut:
            past_the_cut.add(place)
        (second if place in past_the_cut else first).append(record)
    return first, second


def produce(broker, changes):
    from confluent_kafka import Producer  # needs the virtual environment

    producer = Producer({"bootstrap.servers": broker.bootstrap, "enable.idempotence": True,
                         "enable.metrics.push": False})
    for one in changes:
        producer.produce(one["topic"], one["value"], one["key"], partition=one["partition"])
    assert producer.flush(120) == 0


def has_arrived(changes, *services):
    command, gateway, query = map(kept_stack_test.status, services)
    counters, stages = gateway["instances"][0]["counters"], command["stages"]
    return (counters["records"] == len(changes) and gateway["caught_up"]
            and counters["published"] == counters["commands"] > 0
            and stages["commands"]["lag_records"] == stages["commands"]["in_flight"] == 0
            and {model["position"] for model in query["models"]} == {stages["events"]["durable_position"]} != {0})


def record(work, out, program):
    first, second = halves()
    with files.broker(work / "kafka") as broker:
        broker.ensure_topics(collections.Counter(topic for topic, _ in {(one["topic"], one["partition"])
                                                                        for one in first + second}))
        produce(broker, first)
        with contextlib.ExitStack() as running:
            command, gateway, query = (running.enter_context(kept_stack_test.start(program, work, name, broker))
                                       for name in kept_stack_test.ROLES)
            wait_for(lambda: has_arrived(first, command, gateway, query), "the first half has arrived")
            clients = [f"EBPCLI{number:06}" for number in range(1, 13)]
            files.write_answers(out, query, [f"/v1/clients/{client}/beneficiaries?limit=200" for client in clients])
            files.write_facts(out, former_ports=[broker.ports["PLAINTEXT"]], unread_records=len(second),
                              end_of_log=kept_stack_test.status(command)["stages"]["events"]["durable_position"])
        produce(broker, second)
    files.pack(out / "data.tar.xz", *sorted(work.iterdir()))


if __name__ == "__main__":
    python.enter("records", records.REQUIREMENTS)
    with tempfile.TemporaryDirectory(prefix="daybook-kept-") as folder:
        record(pathlib.Path(folder), *files.arguments("BENEFICIARY"))
