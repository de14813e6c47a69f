"""Runs the lake, reads its table, and compares it with a service's log."""

import argparse
import base64
import datetime
import json
import pathlib
import subprocess
import uuid
from typing import Any

import deltalake
import pyarrow as pa
import pyarrow.parquet as pq

from examples.lake.daybook_lake import settings, writer
from examples.lake.daybook_lake.status import Status
from stack import lake
from tests.data_fault import data_fault
from tests.system.lake import s3
from tests.system.subscriptions.case import ServiceCase, run_tool

ENVELOPE = {"partition": "partition", "position": "sequence", "stream": "subject", "revision": "revision",
            "type": "type", "event_id": "id", "command_id": "command_id", "actor": "actor",
            "correlation_id": "correlation_id", "causation_id": "causation_id", "traceparent": "traceparent"}


def plain(value: Any) -> Any:
    """Gives rows and ProtoJSON one form: scalars as text, and no default values."""
    if isinstance(value, dict):
        return {str(name): plain(one) for name, one in value.items() if plain(one)}
    if isinstance(value, list):
        return plain(dict(value)) if value and isinstance(value[0], tuple) else list(map(plain, value))
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    return "" if not value or value == "0" or str(value).endswith("_UNSPECIFIED") else str(value)


class LakeCase(ServiceCase):
    given: argparse.Namespace
    s3_server: s3.Server

    def setUp(self) -> None:
        super().setUp()
        self.table = str(self.folder / "the täble")
        self.bucket: Any = None

    def use_s3(self) -> None:
        self.bucket = self.enterContext(self.s3_server.bucket(f"lake-{uuid.uuid4().hex}"))
        self.table = f"s3://{self.bucket.name}/some/events"

    def flags(self, address: str) -> list[str]:
        return [f"--follow={address}", f"--table={self.table}", "--retain=0s"]

    def copy(self, address: str, *flags: str) -> Status:
        """Runs in this process, which saves the time of a start."""
        writer.run(settings.parse([*self.flags(address), "--until_caught_up", *flags]), status := Status())
        return status

    def run_program(self, address: str, *flags: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([*lake.COMMAND, *self.flags(address), "--until-caught-up", *flags], capture_output=True,
                              text=True, timeout=240, check=False)

    def follow(self, address: str, *flags: str) -> lake.Lake:
        program = lake.Lake(self.folder / uuid.uuid4().hex, *self.flags(address), "--every=100ms", *flags)
        self.addCleanup(program.remove)
        return program.start()

    def select(self, columns: str, where: str = "true") -> list[Any]:
        query = f"SELECT {columns} FROM events WHERE {where} ORDER BY partition, sequence"
        return lake.connect(self.table).sql(query).fetchall()

    def stored_files(self) -> dict[str, bytes]:
        if self.bucket:
            return {one.key: one.get()["Body"].read() for one in self.bucket.objects.all()}
        return {str(file): file.read_bytes() for file in pathlib.Path(self.table).rglob("*") if file.is_file()}

    def files_with(self, text: str) -> list[str]:
        """Searches every file, whether the table lists it or not, and also decompresses Parquet."""
        def decoded(content: bytes) -> str:
            return str(pq.ParquetFile(pa.BufferReader(content)).read().to_pydict()) if content[-4:] == b"PAR1" else ""

        return [name for name, data in self.stored_files().items() if text.encode() in data or text in decoded(data)]

    def check_equal_to_log(self, admin: str) -> None:
        log = sorted(map(json.loads, run_tool("events", admin, "--json").rstrip("\n").split("\n")),
                     key=lambda event: (event["partition"], event["position"]))
        log = [event for event in log if not event["type"].startswith("daybook.v1.Process")]
        delta = deltalake.DeltaTable(self.table)
        for table in (delta.to_pyarrow_dataset().to_table(), delta.to_pyarrow_table(engine="datafusion"),
                      pa.table(lake.connect(self.table).sql("FROM events"))):
            self.assertEqual(len(table), len(log), data_fault("events are lost or repeated"))
            columns = {name.replace("_", ""): name for name in table.column_names}
            rows = sorted(table.to_pylist(), key=lambda row: (row["partition"], row["sequence"]))
            for row, event in zip(rows, log, strict=True):
                data = row[columns[event["type"].rpartition(".")[2].lower()]]
                at = datetime.datetime.fromisoformat(event["recorded_at"])
                self.assertEqual(
                    [*map(row.get, ENVELOPE.values()), row["recorded_time"], row["day"],
                     {} if data is True else plain(data)],
                    [*map(event.get, ENVELOPE), at, at.date(), plain(event["event"])], data_fault("a row differs"))
