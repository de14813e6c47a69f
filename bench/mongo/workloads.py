"""The writers, and what a consumer measures meanwhile."""

import concurrent.futures
import contextlib
import datetime
import multiprocessing
import pathlib
import statistics
import tempfile
import time
from typing import Any

import confluent_kafka
import pymongo

from bench.harness.processor import Meter
from stack.base import Problem, say, wait_until
from stack.kafka import Broker
from stack.mongo import Mongo, Sidecar
from stack.process import memory_bytes

BULK = 1000
WORKLOADS = ("insert_one", "update_one", "insert_many", "update_many")


def quote(key: int) -> dict[str, Any]:
    """Returns a document of about 300 bytes as JSON."""
    return {"_id": key, "version": 0, "status": "requested", "holder": f"customer-{key}", "premium": 120.5,
            "address": {"street": "1 Example Street", "city": "Leeds", "postcode": "LS1 1AA"},
            "covers": ["liability", "theft", "glass"], "requested_at": datetime.datetime(2026, 1, 1)}


def write(uri: str, collection: str, workload: str, seconds: float) -> tuple[int, float, float]:
    """Returns the number of changes, and when the writing began and ended."""
    with pymongo.MongoClient(uri, w=1) as client:  # not waiting for the journal makes the writer faster
        quotes, count, began = client.bench[collection], 0, time.time()
        while time.time() - began < seconds:
            if workload == "insert_one":
                quotes.insert_one(quote(BULK + count))
            elif workload == "update_one":
                quotes.update_one({"_id": count % BULK}, {"$inc": {"version": 1}})
            elif workload == "insert_many":
                quotes.insert_many([quote(BULK + count + offset) for offset in range(BULK)])
            else:
                quotes.update_many({}, {"$inc": {"version": 1}})
            count += BULK if workload.endswith("many") else 1
        return count, began, time.time()


def consume(brokers: str, topic: str, writing: concurrent.futures.Future[tuple[int, float, float]]) -> list[float]:
    """Reads an event for every change, and returns the lag of every 20th event in seconds."""
    settings = {"bootstrap.servers": brokers, "group.id": "bench", "enable.metrics.push": False}
    lags, count, progressed = [], 0, time.time()
    with contextlib.closing(confluent_kafka.Consumer(settings)) as consumer:
        consumer.assign([confluent_kafka.TopicPartition(topic, 0, 1)])  # skips the warm-up event
        while not writing.done() or count < writing.result()[0]:
            if records := consumer.consume(10_000, 0.01):
                progressed = time.time()
            elif time.time() - progressed > 60:
                raise Problem(f"the sidecar has stalled after {count} events")
            for record in records[-count % 20::20]:
                written = datetime.datetime.fromisoformat(dict(record.headers())["ce_time"].decode())
                lags.append(progressed - written.timestamp())
            count += len(records)
    if count != writing.result()[0]:
        raise Problem(f"{writing.result()[0]} changes gave {count} events")
    return lags


def measure(mongo: Mongo, broker: Broker, program: pathlib.Path, workload: str, seconds: float) -> str:
    """Returns one row of the table."""
    say(f"measuring {workload}")
    with pymongo.MongoClient(mongo.uri) as client:
        for name in (f"{workload}_alone", workload):
            quotes = client.bench.create_collection(name, changeStreamPreAndPostImages={"enabled": True})
            quotes.insert_many(map(quote, range(BULK)))
    count, began, ended = write(mongo.uri, f"{workload}_alone", workload, seconds / 2)
    baseline = count / (ended - began)
    sidecar = Sidecar(mongo.directory.with_name(workload), program, uri=mongo.uri, kafka_brokers=broker.bootstrap,
                      collection=f"bench.{workload}", entity="quote", topic=workload)
    with sidecar, concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool:
        with pymongo.MongoClient(mongo.uri) as client:  # a first event, so that the election is not measured
            client.bench[workload].update_one({"_id": 0}, {"$inc": {"version": 1}})
        if not wait_until(lambda: sidecar.status().get("published_events_total"), 60):
            raise Problem(f"the sidecar publishes nothing:\n{sidecar.last_words()}")
        assert sidecar.pid
        meter = Meter([sidecar.pid])
        writing = pool.submit(write, mongo.uri, workload, workload, seconds)
        lags = statistics.quantiles(consume(broker.bootstrap, workload, writing), n=100, method="inclusive")
        drained = time.time()
        count, began, ended = writing.result()
        peak_kib = memory_bytes(sidecar.pid, "VmHWM") // 1024
        return (f"| {workload} | {baseline:,.0f} | {count / (ended - began):,.0f} | {count / (drained - began):,.0f} "
                f"| {lags[49] * 1000:,.0f} ms | {lags[98] * 1000:,.0f} ms | {drained - ended:.2f} s "
                f"| {meter.lap() / count * 1e6:.0f} µs | {peak_kib / 1024:.0f} MiB |")


def run(program: pathlib.Path, seconds: float) -> None:
    with contextlib.ExitStack() as cleanup:
        directory = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="daybook-mongo-")))
        broker = Broker(directory / "kafka")
        cleanup.callback(broker.remove)
        broker.start()
        mongo = cleanup.enter_context(Mongo(directory / "mongo"))
        rows = [measure(mongo, broker, program, workload, seconds) for workload in WORKLOADS]
    print("| Workload | Changes per second, no sidecar | With the sidecar | Events per second | Lag p50 | Lag p99 "
          "| Drained after | Sidecar's CPU time per event | Peak memory |", "|---" * 9 + "|", *rows, sep="\n")
