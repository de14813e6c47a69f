"""Runs the service, the partner, the legacy applications and optionally Kafka and PostgreSQL, on loopback ports."""

import contextlib
import http.client
import pathlib
import signal
import sqlite3
import subprocess
import sys
from collections.abc import Sequence
from typing import Any, Self

from examples.accounts.demo.partner import Partner
from stack import process, python
from stack.base import BUILD, HOST, Problem, free_ports, wait_until
from stack.kafka_cluster import Cluster
from stack.postgres import Postgres

HERE = pathlib.Path(__file__).resolve().parent
BINARY = BUILD / "examples/accounts/accounts"
TIMEOUT_S = 120


def enter_environment() -> None:
    """Restarts this program in a virtual environment with requirements.txt, unless it runs there."""
    python.enter("accounts", HERE / "requirements.txt")


class Program:
    """A child process that can be killed and started again. Start it from the main thread, whose end kills it."""

    def __init__(self, log: pathlib.Path, argv: Sequence[object]) -> None:
        self.log = log
        self._argv = argv
        self.start()

    def start(self) -> None:
        self._process = process.start(self._argv, self.log, attached=True)

    def check(self) -> None:
        if (code := self._process.poll()) is not None:
            how = f"died with {signal.Signals(-code)!r}" if code < 0 else f"ended with code {code}"
            raise Problem(f"{self.log.stem} {how}. Its last lines name the cause:", process.tail(self.log))

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()


class Instance(Program):
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, ports: list[int], flags: Sequence[str]) -> None:
        self.http, self.grpc, self.admin = (f"{HOST}:{ports.pop()}" for _ in range(3))
        super().__init__(folder.with_suffix(".log"), [
            binary, f"--data_dir={folder}", f"--http_address={self.http}", f"--grpc_address={self.grpc}",
            f"--admin_address={self.admin}", *flags])

    def admin_page(self, path: str) -> str | None:
        """Returns None unless the status is 200."""
        self.check()
        with (contextlib.suppress(OSError, http.client.HTTPException),
              contextlib.closing(http.client.HTTPConnection(self.admin, timeout=30)) as connection):
            connection.request("GET", path)
            response = connection.getresponse()
            return response.read().decode() if response.status == 200 else None
        return None

    def wait_ready(self) -> None:
        if not wait_until(lambda: self.admin_page("/readyz") is not None, TIMEOUT_S):
            raise Problem(f"{self.log.stem} is not ready after {TIMEOUT_S} s. Its last lines:", process.tail(self.log))


class Legacy(Program):
    def __init__(self, folder: pathlib.Path, source: str, *options: str) -> None:
        self.source = source
        self.database = folder / f"legacy-{source}.db"
        super().__init__(self.database.with_suffix(".log"),
                         [sys.executable, HERE / "legacy.py", self.database, f"--{source}", *options])

    def rows(self) -> dict[str, dict[str, Any]]:
        self.check()
        with contextlib.closing(sqlite3.connect(self.database, timeout=60)) as db:
            db.row_factory = sqlite3.Row
            if not db.execute("SELECT 1 FROM sqlite_master WHERE name = 'accounts'").fetchone():
                return {}
            return {row["id"]: dict(row) for row in db.execute("SELECT * FROM accounts")}


class Deployment(contextlib.ExitStack):
    """Leaving the `with` block ends every process. Several instances need Kafka."""

    partner: Partner
    instances: list[Instance]
    legacies: list[Legacy]
    schemas: pathlib.Path  # the service's .proto files, as a descriptor set
    postgres: Postgres | None = None

    def start_postgres(self, folder: pathlib.Path) -> None:
        """Enables the SQL report. Call it before start."""
        self.postgres = Postgres(folder / "postgres")
        self.callback(self.postgres.remove)
        self.postgres.start()

    def start(self, binary: pathlib.Path, folder: pathlib.Path, *, instances: int, kafka: bool,
              seed: int | None = None) -> Self:
        if not binary.is_file():
            raise Problem(f"{binary} does not exist.", f"Build it with ./dev build --{BUILD.name} accounts.")
        self.schemas = folder / "schemas.binpb"
        subprocess.run(["protoc", f"-I{HERE.parent / 'proto'}", f"-I{HERE.parents[2] / 'proto'}", "--include_imports",
                        f"--descriptor_set_out={self.schemas}",
                        "accounts/v1/accounts.proto", "accounts/v1/events.proto"], check=True)
        self.partner = self.enter_context(contextlib.closing(Partner(seed=seed)))
        brokers = self._start_kafka(folder) if kafka or instances > 1 else ""
        self._start_instances(binary, folder, instances, brokers)
        self.legacies = [Legacy(folder, "subscription", ",".join(instance.grpc for instance in self.instances))]
        if brokers:
            self.legacies.append(Legacy(folder, "kafka", brokers, f"--schemas={self.schemas}"))
        for legacy in self.legacies:
            self.callback(legacy.kill)
        return self

    def _start_kafka(self, folder: pathlib.Path) -> str:
        kafka = Cluster(folder / "kafka", brokers=1, session_ms=30_000)
        self.callback(kafka.end)
        return kafka.start().bootstrap

    def _start_instances(self, binary: pathlib.Path, folder: pathlib.Path, count: int, brokers: str) -> None:
        flags = ["--read_clients_header=X-Read-Clients", "--write_clients_header=X-Write-Clients",
                 "--roles_header=X-Roles"]
        for partner in ("validator", "bank"):
            flags += [f"--{partner}_url={self.partner.url}", f"--{partner}_timeout=500ms"]
        if brokers:
            flags += [f"--kafka_brokers={brokers}", "--publish_events", "--events_retention=21d",
                      "--dead_letter_retention=21d"]
        if self.postgres:
            flags.append(f"--postgres_url={self.postgres.url()}")
        ports = free_ports(4 * count)
        self.instances = []
        for number in range(1, count + 1):
            cluster = ["--cluster=accounts.journal", f"--cluster_address={HOST}:{ports.pop()}", "--partitions=4",
                       "--cluster_replication=1", "--cluster_session_timeout=2s",
                       "--cluster_retention=21d"] if count > 1 else []
            self.instances.append(Instance(binary, folder / f"instance-{number}", ports, flags + cluster))
            self.callback(self.instances[-1].kill)
        for instance in self.instances:
            instance.wait_ready()
