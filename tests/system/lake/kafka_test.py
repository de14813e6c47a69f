"""The lake follows a cluster and the archive."""

import json
import pathlib
import tempfile

from confluent_kafka import Producer

from stack.archive import Archive
from stack.kafka import Broker
from tests.system.lake.case import LakeCase
from tests.system.service import wait_for
from tests.system.subscriptions.case import parcel

SECRET = "q7Zx9KpW2mVt"


class KafkaTest(LakeCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = Broker(pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="daybook-lake-"))))
        cls.addClassCleanup(cls.broker.remove)
        cls.broker.start()

    def test_it_fails_over_between_the_instances_of_a_cluster(self):
        flags = ["--cluster=parcels.journal", "--cluster_replication=1", "--cluster_session_timeout=2s",
                 "--partitions=2", f"--kafka_brokers={self.broker.bootstrap}"]
        first, second = (self.start(*flags, name=name) for name in ("first", "second"))
        writer = self.follow(f"{first.grpc}, {second.grpc}")
        wait_for(lambda: first.try_write(parcel()) and writer.metric("rows") > 20, "events arrive")
        first.kill()
        wait_for(lambda: second.try_write(*(parcel() for _ in range(20))) == {202}, "the other instance leads")
        wait_for(lambda: writer.metric("rows") >= len(second.stored_events()), "the lake catches up")
        self.check_equal_to_log(second.admin)

    def test_archived_events_keep_their_bytes_until_the_archive_erases_them(self):
        self.broker.ensure_topics({"quotes": 1})
        archive = Archive(self.folder / "archive", pathlib.Path(self.given.archive), topics="quotes",
                          kafka_brokers=self.broker.bootstrap)
        self.addCleanup(archive.remove)
        producer = Producer({"bootstrap.servers": self.broker.bootstrap, "enable.metrics.push": False})
        events = [(json.dumps({"name": SECRET}), {"subject": SECRET, "id": SECRET, "note": SECRET}),
                  (b"\xff\0", {"subject": "kept", "id": "2"}), ("{}", {"subject": "kept", "id": "3", "erases": "true"}),
                  ("{}", {"id": "4"})]
        for data, attributes in events:
            attributes |= {"specversion": "1.0", "source": "/shop", "type": "quote.created"}
            producer.produce("quotes", data, headers={f"ce_{name}": value for name, value in attributes.items()})
        self.assertEqual(producer.flush(120), 0)
        archive.start()
        wait_for(lambda: len(list(archive.search())) == 4, "the events are archived")
        self.copy(archive.grpc)
        self.assertEqual(self.select("decode(data)->>'name', attributes.note", "sequence = 1"), [(SECRET, SECRET)])
        archive.call("/erasures", "POST", {"source": "/shop", "subject": SECRET}, key="1")
        self.copy(archive.grpc)
        self.assertEqual(self.select("id, data", "NOT erases"), [("2", b"\xff\0"), ("3", b"{}"), ("4", b"{}")])
        self.assertEqual(self.files_with(SECRET), [])
