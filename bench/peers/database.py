"""The PostgreSQL server of one peer."""

from stack.base import HOST
from stack.postgres import USER, Postgres

NAME = "postgres"

# The tables fit in memory, and no checkpoint falls into a run.
SETTINGS = {"fsync": "on", "synchronous_commit": "on", "wal_level": "replica", "shared_buffers": "1GB",
            "max_wal_size": "8GB", "checkpoint_timeout": "1h"}


class Database(Postgres):
    def command(self) -> list[object]:
        return [*super().command(), *(f"--{name}={value}" for name, value in SETTINGS.items())]

    def connection_string(self) -> str:
        return f"host={HOST} port={self.port} user={USER} dbname={NAME}"

    def jdbc_url(self) -> str:
        return f"jdbc:postgresql://{HOST}:{self.port}/{NAME}?user={USER}"

    def version(self) -> str:
        return f"PostgreSQL {self.sql('SHOW server_version').split()[0]}"

    def rows(self, table: str) -> int:
        return int(self.sql(f'SELECT count(*) FROM "{table}"'))
