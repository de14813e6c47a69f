"""Records `daybook-archive` with a reused id, a replay and each kind of erasure, and its broker, which is ahead."""

import json
import pathlib
import tempfile

from stack import python, records
from stack.kafka import Broker, Options
from tests.repo.promise import kept
from tests.repo.promise.archive_source import ACCOUNT, TOPICS, event, produce
from tests.repo.promise.recorders import files
from tests.system.service import Service, wait_for

REPLAY_TOPIC = "refill"


def fill(service, broker, out):
    def call(path, method="GET", **body):
        headers = {"Idempotency-Key": "kept", "Prefer": "wait=30"} if body else {}
        status, _, text = service.request(method, path, headers, json.dumps(body) if body else None)
        assert status < 300, text
        return json.loads(text)

    overtaken = ACCOUNT | {"subject": "account/2"}
    produce(broker, event("reused", 1), event("reused", 2), event("erased", 3, subject="customer/3"),
            event("created", 4, **ACCOUNT), event("forgotten", 6, **ACCOUNT, erases="true"),
            event("returned", 8, **overtaken))
    produce(broker, event("structured", 9, type="quote.created", subject="quote/1", priority=3), structured=True)
    wait_for(lambda: call("/archive?id=structured")["events"], "the events are archived")
    produce(broker, event("skipped", 7, **overtaken, erases="true"), topic=TOPICS[1])
    wait_for(lambda: call("/archive?id=skipped")["events"], "the overtaken erasure is archived")
    call("/erasures", "POST", source="/shop", subject="customer/3")
    call("/replays/done", "PUT", topic=REPLAY_TOPIC, per_second=100)
    wait_for(lambda: call("/replays/done")["status"] == "STATUS_FINISHED", "the replay has finished")
    searches = ("limit=100", f"limit=2&page_token={call('/archive?limit=2')['next_page_token']}", "id=reused",
                "type=quote.*", "subject=account/1", "subject=customer/3", "since=2026-03-02&until=2026-03-08")
    files.write_answers(out, service, [*(f"/archive?{query}" for query in searches), "/replays", "/events?wait=0",
                                       "/events?wait=0&source=/shop"])
    files.write_facts(out, cursor=call("/events?wait=0")["cursor"], former_ports=[broker.ports["PLAINTEXT"]])


def record(work, out, program):
    broker = Broker(work / "kafka", Options(extra=kept.BROKER_RETENTION)).start()
    try:
        broker.ensure_topics(dict.fromkeys((*TOPICS, REPLAY_TOPIC), 1))
        with Service(program, work / "data", f"--kafka_brokers={broker.bootstrap}", f"--topics={','.join(TOPICS)}",
                     "--erasure_sweep=24h", f"--erasure_register={work}/register") as service:
            fill(service, broker, out)
        produce(broker, event("unread", 10, subject="customer/1"))
    finally:
        broker.stop()
    files.pack(out / "data.tar.xz", work / "data", work / "register")
    files.pack(out / "kafka.tar.xz", work / "kafka/data")


if __name__ == "__main__":
    python.enter("records", records.REQUIREMENTS)
    with tempfile.TemporaryDirectory(prefix="daybook-kept-") as name:
        record(pathlib.Path(name), *files.arguments("ARCHIVE"))
