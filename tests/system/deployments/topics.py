"""A service's topics, as a third-party Kafka client sees them."""

import time

from confluent_kafka import OFFSET_END, Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource

COMMANDS = "club.member.commands.v1"
EVENTS = "club.member.events.v1"
TICKS = "club.clock.events.v1"
TIMEOUT_S = 60


class Topics:
    def __init__(self, bootstrap: str) -> None:
        self.bootstrap = bootstrap
        self._settings = {"bootstrap.servers": bootstrap, "broker.address.family": "v4", "enable.metrics.push": False,
                          "log_level": 2}

    def send(self, commands: list[tuple[str, str, str, bytes]], category: str = "member",
             topic: str = COMMANDS) -> None:
        """Sends commands, each given as its id, key, type and payload."""
        producer = Producer(self._settings | {"enable.idempotence": True})
        for command_id, key, kind, payload in commands:
            producer.produce(topic, key=key, value=payload, headers={
                "ce_specversion": "1.0", "ce_id": command_id, "ce_source": "/test", "ce_type": kind,
                "ce_subject": f"{category}/{key}", "content-type": "application/protobuf"})
        assert producer.flush(TIMEOUT_S) == 0, "the broker did not accept all commands"

    def read_events(self, topic: str = EVENTS) -> list[tuple[str, str]]:
        """Returns the subject and id of each committed event, without the placeholders of private ones."""
        consumer = Consumer(self._settings | {"group.id": "test", "enable.auto.commit": False, "fetch.wait.max.ms": 20,
                                              "isolation.level": "read_committed", "enable.partition.eof": True})
        unread = set(consumer.list_topics(timeout=TIMEOUT_S).topics[topic].partitions)
        consumer.assign([TopicPartition(topic, partition, 0) for partition in unread])
        events = []
        while unread:
            record = consumer.poll(TIMEOUT_S)
            assert record is not None, f"partitions {unread} were not read to their end"
            if error := record.error():
                assert error.code() == KafkaError._PARTITION_EOF, error
                unread.discard(record.partition())
            elif (headers := dict(record.headers()))["ce_type"] == b"daybook.v1.Omitted":
                assert not record.value(), "a placeholder has data"
            else:
                events.append((headers["ce_subject"].decode(), headers["ce_id"].decode()))
        consumer.close()
        return events

    def names(self) -> set[str]:
        admin = AdminClient(self._settings)
        return set(admin.list_topics(timeout=TIMEOUT_S).topics)

    def configure(self, topic: str, name: str, value: object = None) -> None:
        """Changes a setting of a topic, and waits until a broker reports that. None restores the default."""
        admin = AdminClient(self._settings)
        entry = ConfigEntry(name, None if value is None else str(value),
                            incremental_operation=AlterConfigOpType.DELETE if value is None else AlterConfigOpType.SET)
        resource = ConfigResource(ConfigResource.Type.TOPIC, topic, incremental_configs=[entry])
        admin.incremental_alter_configs([resource])[resource].result()
        deadline = time.monotonic() + TIMEOUT_S
        while value is not None and admin.describe_configs([resource])[resource].result()[name].value != str(value):
            assert time.monotonic() < deadline, f"{topic} does not have {name}={value}"

    def expire(self, topic: str, offsets: dict[int, int]) -> None:
        """Deletes each partition's records before its offset, as a retention does."""
        admin = AdminClient(self._settings)
        for deletion in admin.delete_records([TopicPartition(topic, *end) for end in offsets.items()]).values():
            deletion.result()

    def expire_all(self, topic: str) -> None:
        admin = AdminClient(self._settings)
        self.expire(topic, dict.fromkeys(admin.list_topics(timeout=TIMEOUT_S).topics[topic].partitions, OFFSET_END))

    def delete(self, prefix: str | tuple[str, ...] = "club.") -> None:
        admin = AdminClient(self._settings)
        deadline = time.monotonic() + TIMEOUT_S
        while names := [name for name in admin.list_topics(timeout=TIMEOUT_S).topics if name.startswith(prefix)]:
            assert time.monotonic() < deadline, f"these topics still exist: {names}"
            for deletion in admin.delete_topics(names).values():
                deletion.exception()  # the next listing shows the result
