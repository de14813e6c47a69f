"""A trusted adapter as a team would write it: Confluent's client, and the contract in topics.proto."""

import importlib
import pathlib
import subprocess
import sys
import uuid
from typing import Any

from stack.base import ROOT

COMMANDS = "transfers.transfer.commands.v1"
RESULTS = "transfers.transfer.events.v1"
PACKAGE = "transfers.topics.v1"
SECONDS = 120


class Adapter:
    def __init__(self, bootstrap: str, folder: pathlib.Path) -> None:
        protos = ROOT / "examples" / "transfers" / "proto" / "transfers" / "v1"
        subprocess.run(["protoc", f"-I{protos}", f"--python_out={folder}", "topics.proto"], check=True)
        sys.path.append(str(folder))
        self.contract = importlib.import_module("topics_pb2")
        self.kafka = importlib.import_module("confluent_kafka")
        self.settings = {"bootstrap.servers": bootstrap, "broker.address.family": "v4", "enable.metrics.push": False}
        self.producer = self.kafka.Producer({**self.settings, "enable.idempotence": True, "compression.type": "gzip",
                                             "message.max.bytes": 4 << 20})
        self.consumers: dict[str, Any] = {}
        self.results: dict[str, list[Any]] = {}

    def send_record(self, stream: str, kind: str, value: bytes, command_id: str = "") -> str:
        command_id = command_id or str(uuid.uuid4())
        headers = {"ce_specversion": "1.0", "ce_id": command_id, "ce_source": "/adapter", "ce_type": kind,
                   "ce_subject": stream, "content-type": "application/protobuf"}
        self.producer.produce(COMMANDS, key=stream.partition("/")[2], value=value, headers=headers)
        assert self.producer.flush(SECONDS) == 0
        return command_id

    def send(self, kind: str, transfer: str, headers: dict[str, str], body: bytes, command_id: str = "") -> str:
        """Returns the command's id."""
        command = getattr(self.contract, kind)(body=body)
        for name, value in headers.items():
            command.headers.add(name=name, value=value)
        return self.send_record(f"transfer/{transfer}", f"{PACKAGE}.{kind}", command.SerializeToString(), command_id)

    def next_record(self, topic: str) -> Any:
        if topic not in self.consumers:
            consumer = self.kafka.Consumer({**self.settings, "group.id": "adapter", "fetch.wait.max.ms": 20})
            partitions = consumer.list_topics(topic, timeout=SECONDS).topics[topic].partitions
            consumer.assign([self.kafka.TopicPartition(topic, n, self.kafka.OFFSET_BEGINNING) for n in partitions])
            self.consumers[topic] = consumer
        record = self.consumers[topic].poll(SECONDS)
        assert record is not None and not record.error(), f"{topic} has no further record"
        return record

    def result(self, transfer: str) -> Any:
        """Returns the transfer's next result."""
        while not self.results.get(transfer):
            record = self.next_record(RESULTS)
            package, _, kind = dict(record.headers())["ce_type"].decode().rpartition(".")
            if package == PACKAGE:
                result = getattr(self.contract, kind).FromString(record.value())
                self.results.setdefault(record.key().decode(), []).append(result)
        return self.results[transfer].pop(0)

    def close(self) -> None:
        for consumer in self.consumers.values():
            consumer.close()
