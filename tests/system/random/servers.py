"""The brokers, the database and the token issuer that consecutive runs share. Each starts when it is first needed."""

import contextlib
import functools
import json
import pathlib
import socket
import time

from stack.base import HOST, Problem, is_free
from stack.kafka_cluster import Cluster
from stack.postgres import Postgres
from stack.tokens import SigningKey
from tests.system.deployments.topics import Topics
from tests.system.random.history import CLIENTS

ISSUER = "http://127.0.0.1/issuer"  # never called, because the keys come from a file
DATABASE = "bank"


class Servers(contextlib.ExitStack):
    def __init__(self, folder: pathlib.Path, brokers: int) -> None:
        super().__init__()
        self.brokers = brokers
        self.keys_file = folder / "keys.json"
        self._folder = folder

    def free_ports(self, count: int) -> list[int]:
        """A stopped process keeps its ports, so each worker claims a block, by listening on its first port."""
        return [port for port in self._port_block if is_free(port)][:count]

    @functools.cached_property
    def _port_block(self) -> range:
        for first in range(2048, 5000, 64):  # below the ports that other tests choose
            with contextlib.suppress(OSError):
                self.enter_context(socket.create_server((HOST, first)))
                return range(first + 1, first + 64)
        raise Problem("All blocks of ports are in use.", "Run fewer jobs.")

    @functools.cached_property
    def kafka(self) -> Cluster:
        cluster = Cluster(self._folder / "kafka", self.brokers, session_ms=6000,
                          extra={"broker.heartbeat.interval.ms": "1000"})
        self.callback(cluster.end)
        return cluster.start()

    @property
    def kafka_ports(self) -> list[int]:
        return [broker.ports["PLAINTEXT"] for broker in self.kafka.brokers.values()]

    @property
    def topics(self) -> Topics:
        return Topics(self.kafka.bootstrap)

    @functools.cached_property
    def postgres(self) -> Postgres:
        server = Postgres(self._folder / "postgres")
        self.callback(server.remove)
        server.start()
        return server

    def replace_database(self, dump: str = "") -> None:
        self.postgres.sql("DROP DATABASE IF EXISTS next; CREATE DATABASE next")
        self.postgres.sql(dump, "next")
        self.postgres.sql(f"DROP DATABASE IF EXISTS {DATABASE} WITH (FORCE); ALTER DATABASE next RENAME TO {DATABASE}")

    @functools.cached_property
    def tokens(self) -> dict[str, str]:
        key = SigningKey(self._folder / "key", "ES256")
        self.keys_file.write_text(json.dumps({"keys": [key.jwk]}), "utf-8")
        claims = {"iss": ISSUER, "aud": "bank", "exp": int(time.time()) + 30 * 86400}
        return {caller: key.sign(claims | {"sub": caller, "clients": client, "roles": [caller]})
                for caller, client in CLIENTS.items()}
