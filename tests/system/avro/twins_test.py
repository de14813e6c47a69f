"""Two Debezium connectors capture one database, as JSON and as Avro. daybook-tables must store the same events.

Usage: python3 -m tests.system.avro.twins_test DAYBOOK_TABLES
"""

import json
import os
import pathlib
import signal
import sys
import tempfile
import unittest
from collections.abc import Callable
from typing import Any

from stack import java, web
from stack.base import wait_until
from stack.connect import Source
from stack.registry import Registry
from stack.tables import Connectors, Tables, servers, uri
from tests.data_fault import data_fault

SCHEMA = r"""
CREATE TYPE mood AS ENUM ('good', 'bad');
CREATE TABLE item (
  id bigint PRIMARY KEY, name text, price numeric(12, 2) NOT NULL DEFAULT 0, exact numeric, small smallint,
  single real, wide double precision, flag boolean, raw bytea, day date, clock time, coarse timestamp(3),
  fine timestamp, zoned timestamptz, code uuid, document jsonb, mood mood, story text);
ALTER TABLE item ALTER story SET STORAGE EXTERNAL;
CREATE TABLE tag (item bigint, label text, PRIMARY KEY (item, label));
"""
ROWS = r"""
INSERT INTO item VALUES ({0}1, E'é "😀"\n\\', -1234.50, 1e-30, -32768, 0.1, 1.5e300, true, '\x00ff80', '1969-12-31',
  '23:59:59.999999', '2026-03-01 12:00:00.123', '1900-01-01 00:00:00.000001', '2026-03-01 12:00+02',
  gen_random_uuid(), '[1, null]', 'bad', repeat('long', 5000));
INSERT INTO item (id) VALUES ({0}2);
INSERT INTO item (id, name, single, wide, raw, fine) VALUES ({0}3, '', 'NaN', '-Infinity', '', 'infinity');
"""


class Twins(Connectors):
    registry: Registry

    def _connector(self, source: Source) -> dict[str, str]:
        avro = self.registry.connector_settings() | {"decimal.handling.mode": "precise"}  # Debezium's default
        return super()._connector(source) | (avro if source.instance == "avro" else {})

    def command(self) -> list[Any]:
        command = super().command()
        command[command.index("-cp") + 1] += "".join(f":{jar}" for jar in java.jars("avro"))
        return command


class TwinsTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-avro-")))
        self.registry = Registry(folder / "registry")
        self.addCleanup(self.registry.remove)
        self.registry.launch()
        broker, self.postgres = self.enterContext(servers(folder))
        self.postgres.sql(SCHEMA + ROWS.format(1))
        self.tables = Tables(folder / "tables", pathlib.Path(sys.argv[1]), schema_registry=self.registry.url)
        self.addCleanup(self.tables.remove)
        self.tables.write_plan(uri(self.postgres, "postgres"))
        connect = Twins(broker, self.postgres, self.tables, {"json": "postgres", "avro": "postgres"})
        connect.registry = self.registry
        self.addCleanup(connect.remove)  # a clean stop would cache classes for this class path
        self.registry.wait()
        self.tables.settings["kafka_connect"] = connect.start().url
        self.tables.start()

    def wait_for(self, condition: Callable[[], bool]) -> None:
        self.assertTrue(wait_until(condition, 120), self.tables.readiness() + self.tables.last_words())

    def events(self, source: str) -> list[str]:
        return sorted(json.dumps([event["type"], event["data"] | {"source": ""}]) for event in self.tables.events()
                      if event["data"]["source"] == source)

    def check_twins(self, count: int) -> None:
        self.wait_for(lambda: min(len(self.events("json")), len(self.events("avro"))) >= count)
        self.assertEqual(self.events("avro"), self.events("json"), data_fault("Avro and JSON gave different events"))
        metrics = web.ask(f"http://{self.tables.admin}/metrics").body
        self.assertEqual(set(web.metric_values(metrics, "gateway_dead_letters")), {0})

    def test_avro_gives_the_same_events_and_waits_for_the_registry(self) -> None:
        self.check_twins(3)
        self.assertIn(b"tables-avro.public.item-value", web.ask(f"{self.registry.url}/subjects").body)
        self.postgres.sql(ROWS.format(2) + "INSERT INTO tag VALUES (11, 'a'), (11, 'b')")
        self.check_twins(8)
        self.postgres.sql("UPDATE item SET price = 7 WHERE id = 11; UPDATE item SET id = 29 WHERE id = 21;"
                          "DELETE FROM tag WHERE label = 'a'")  # the updates omit the long story
        self.check_twins(12)

        self.tables.stop()  # it forgets the schemas, whereas the converter keeps them
        assert self.registry.pid
        os.kill(self.registry.pid, signal.SIGSTOP)
        self.postgres.sql(ROWS.format(3))
        self.tables.launch()
        self.wait_for(lambda: "capture is paused" in self.tables.readiness())
        self.assertEqual(len(self.events("avro")), 12)
        os.kill(self.registry.pid, signal.SIGCONT)
        self.check_twins(15)
        self.wait_for(self.tables.is_ready)

        # This converter would turn NULL into the default.
        self.postgres.sql("ALTER TABLE item ALTER name SET DEFAULT 'unnamed'")
        self.postgres.sql("INSERT INTO item (id) VALUES (41)")
        self.wait_for(lambda: "replaced NULL with the default in the columns name." in self.tables.readiness())
        self.assertEqual(len(self.events("avro")), 15)
        self.tables.stop()
        self.tables.settings["avro_trust_defaults"] = "true"
        self.tables.start()
        self.check_twins(16)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
