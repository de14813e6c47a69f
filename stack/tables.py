"""Runs daybook-tables, and the Debezium connectors whose settings it prints."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

from stack import web
from stack.base import BUILD, HOST, Problem, free_ports
from stack.component import Component
from stack.connect import Connect, Source
from stack.kafka import Broker
from stack.postgres import USER, Postgres

PROGRAM = BUILD / "examples/consolidation/daybook-tables"


def uri(postgres: Postgres, database: str) -> str:
    return f"postgresql://{USER}@{HOST}:{postgres.port}/{database}"


@contextlib.contextmanager
def servers(folder: pathlib.Path) -> Iterator[tuple[Broker, Postgres]]:
    """PostgreSQL is ready at once. Kafka starts in the background."""
    with contextlib.ExitStack() as running:
        broker, postgres = Broker(folder / "kafka"), Postgres(folder / "postgres")
        running.callback(broker.remove)
        running.callback(postgres.remove)
        broker.launch()
        yield broker, postgres.start()


class Tables(Component):
    """The service keeps its loopback ports across restarts."""

    name = "daybook-tables"

    def __init__(self, directory: pathlib.Path, program: pathlib.Path = PROGRAM, **settings: object) -> None:
        super().__init__(directory)
        if not program.exists():
            raise Problem(f"{program} is missing.", f"Run ./dev build --{BUILD.name} daybook-tables.")
        self.program = program.resolve()
        self.data, self.plan = self.directory / "data", self.directory / "tables.json"
        self.http, self.grpc, self.admin = (f"{HOST}:{port}" for port in free_ports(3))
        self.settings = {"data_dir": self.data, "plan": self.plan, "http_address": self.http,
                         "grpc_address": self.grpc, "admin_address": self.admin, **settings}

    def command(self) -> list[str]:
        return [str(self.program), *(f"--{name}={value}" for name, value in self.settings.items())]

    def is_ready(self) -> bool:
        return web.ask(f"http://{self.admin}/readyz").status == 200

    def readiness(self) -> str:
        return web.ask(f"http://{self.admin}/readyz?verbose").body.decode()

    def attempt(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Executes a subcommand with the service's settings."""
        return subprocess.run([*self.command(), *arguments], capture_output=True, encoding="utf-8", check=False)

    def run(self, *arguments: str) -> str:
        done = self.attempt(*arguments)
        if done.returncode != 0:
            raise Problem(f"daybook-tables {arguments[0]} failed:\n{done.stdout}{done.stderr}")
        return done.stdout

    def write_plan(self, source: str, *selection: str) -> None:
        self.directory.mkdir(parents=True, exist_ok=True)
        self.plan.write_text(self.run("plan", f"--from={source}", *selection), "utf-8")

    def events(self) -> Iterator[dict[str, Any]]:
        page: dict[str, Any] = {"cursor": "", "caught_up": False}
        while not page["caught_up"]:
            response = web.ask(f"http://{self.http}/events?wait=0" + (page["cursor"] and f"&after={page['cursor']}"))
            if response.status != 200:
                raise Problem(f"GET /events: {response}", f"See {self.log}.")
            page = json.loads(response.body)
            yield from page["events"]


class Connectors(Connect):
    """Prepares the databases, given by source name, as the example's README describes."""

    def __init__(self, broker: Broker, postgres: Postgres, tables: Tables, databases: dict[str, str]) -> None:
        sources = [Source(name, database, f"tables-{name}") for name, database in databases.items()]
        super().__init__(broker.directory.parent / "connect", broker, postgres, sources)
        self.tables = tables
        broker.wait()
        tables.settings |= {"sources": ",".join(databases), "kafka_brokers": broker.bootstrap, "kafka_connect": "none"}

    def topics(self) -> dict[str, int]:
        return {f"{source.prefix}.transaction": 1 for source in self.sources}

    def _setup_sql(self) -> str:
        return self.tables.run("sql")

    def _connector(self, source: Source) -> dict[str, str]:
        printed = self.tables.run("connector", f"--from={uri(self.postgres, source.database)}",
                                  f"--sources={source.instance}")
        return {**json.loads(printed), "name": source.instance, "poll.interval.ms": "50", **self.extra}
