"""Produces CloudEvents, for the kept archive's test and its recorder."""

import json

TOPICS = ("orders", "orders.backfill")
ACCOUNT = {"source": "/daybook/account/3-of-16", "subject": "account/1"}


def event(name, day, **attributes):
    return {"specversion": "1.0", "id": name, "source": "/shop", "type": "order.paid", "subject": "customer/0",
            "time": f"2026-03-{day:02}T12:00:00Z"} | attributes


def produce(broker, *events, topic=TOPICS[0], structured=False):
    from confluent_kafka import Producer  # needs the virtual environment

    producer = Producer({"bootstrap.servers": broker.bootstrap, "max.in.flight": 1, "enable.metrics.push": False})
    for one in events:
        value = {"note": f"about {one['id']}"}
        headers = {f"ce_{name}": text for name, text in one.items()} | {"content-type": "application/json"}
        if structured:
            value, headers = one | {"data": value}, {"content-type": "application/cloudevents+json"}
        producer.produce(topic, json.dumps(value), one["subject"], headers=headers)
    assert producer.flush(120) == 0
