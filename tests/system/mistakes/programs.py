"""The programs under test, and one Kafka broker for all seeds."""

import pathlib
import subprocess

from stack import python, records
from stack.kafka import Broker, Options

DELETE_RECORDS = """
import sys
from confluent_kafka import OFFSET_END, TopicPartition
from confluent_kafka.admin import AdminClient
client, topic = AdminClient({"bootstrap.servers": sys.argv[1]}), sys.argv[2]
partitions = client.list_topics(topic, timeout=60).topics[topic].partitions
for deleted in client.delete_records([TopicPartition(topic, number, OFFSET_END) for number in partitions]).values():
    deleted.result()
"""


class Programs:
    def __init__(self, beneficiary: pathlib.Path, daybook: pathlib.Path, directory: pathlib.Path):
        self.binaries = beneficiary.resolve().parent
        self.daybook = daybook.resolve()
        self._directory = directory
        self._broker: Broker | None = None

    def broker(self):
        """Starts it when it is first needed."""
        if self._broker is None:
            self._broker = Broker(self._directory / "kafka", Options())
            self._broker.start()
        return self._broker

    def delete_records(self, topic):
        """As a retention does, but at once."""
        interpreter = python.environment("records", records.REQUIREMENTS) / "bin" / "python"
        subprocess.run([interpreter, "-c", DELETE_RECORDS, self.broker().bootstrap, topic], timeout=180, check=True)

    def close(self):
        if self._broker is not None:
            self._broker.remove()
