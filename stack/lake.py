"""Runs daybook-lake, and a Beneficiary service for it to follow."""

import gzip
import json
import pathlib
import sys
from typing import Any

from stack import web
from stack.base import BUILD, HOST, ROOT, Problem, free_ports
from stack.component import Component

COMMAND = [sys.executable, "-m", "examples.lake.daybook_lake"]  # after stack.python.enter
REQUIREMENTS = ROOT / "examples/lake/demo/requirements.txt"
BENEFICIARY = BUILD / "examples/beneficiary/beneficiary"
RECORDING = ROOT / "tests/fixtures/bos-a/records.ndjson.gz"


class Lake(Component):
    name = "daybook-lake"

    def __init__(self, directory: pathlib.Path, *flags: str) -> None:
        super().__init__(directory)
        self._admin = f"{HOST}:{free_ports(1)[0]}"
        self._flags = flags

    def command(self) -> list[str]:
        return [*COMMAND, f"--admin_address={self._admin}", *self._flags]

    def is_ready(self) -> bool:
        return web.ask(f"http://{self._admin}/metrics").status == 200

    def metric(self, name: str) -> float:
        if (response := web.ask(f"http://{self._admin}/metrics")).status != 200:
            raise Problem("daybook-lake does not respond:", self.last_words())
        return web.metric_values(response.body, f"lake_{name}")[0]


class Beneficiary(Component):
    name = "beneficiary"

    def __init__(self, directory: pathlib.Path, program: pathlib.Path, *flags: str) -> None:
        super().__init__(directory)
        if not program.exists():
            raise Problem(f"{program} is missing.", f"Run ./dev build --{BUILD.name} beneficiary.")
        self.http, self.grpc, self.admin = (f"{HOST}:{port}" for port in free_ports(3))
        self._command = [str(program.resolve()), f"--data_dir={self.directory}/data", f"--http_address={self.http}",
                         f"--grpc_address={self.grpc}", f"--admin_address={self.admin}", "--subscriptions", *flags]

    def command(self) -> list[str]:
        return self._command

    def is_ready(self) -> bool:
        return web.ask(f"http://{self.admin}/readyz").status == 200

    def start_with_history(self) -> Beneficiary:
        """Reads a recorded snapshot of BOS, and then the later changes. Together they would give only final states."""
        self.directory.mkdir(parents=True, exist_ok=True)
        lines, records = gzip.decompress(RECORDING.read_bytes()).splitlines(), self.directory / "records.ndjson"
        snapshot = [line for line in lines if json.loads(json.loads(line)["value"] or "{}").get("op") == "r"]
        self._command += [f"--bos_records={records}", "--bos_instance=uk"]
        for part in (snapshot, lines):
            self.stop()
            records.write_bytes(b"\n".join(part))
            self.start()
        return self


def connect(table: object) -> Any:
    """Returns a DuckDB connection with the table's current version as `events`. It downloads no extensions."""
    import deltalake  # these need the virtual environment
    import duckdb

    database = duckdb.connect(config={"autoinstall_known_extensions": False, "autoload_known_extensions": False})
    return database.register("events", deltalake.DeltaTable(str(table)).to_pyarrow_dataset())
