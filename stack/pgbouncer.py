"""PgBouncer on loopback, in transaction mode, in front of a PostgreSQL of the stack."""

import os
import shutil

from stack.base import HOST, accepts, free_ports
from stack.component import Component
from stack.postgres import USER, Postgres

PROGRAM = shutil.which("pgbouncer", path=os.pathsep.join([*os.get_exec_path(), "/usr/sbin"]))

# Round robin moves a client to another server process as often as possible.
SETTINGS = """
[databases]
* = host={host} port={server_port} user={user}
[pgbouncer]
listen_addr = {host}
listen_port = {port}
unix_socket_dir =
auth_type = any
pool_mode = transaction
server_round_robin = 1
"""


class PgBouncer(Component):
    name = "pgbouncer"

    def __init__(self, server: Postgres) -> None:
        super().__init__(server.data.parent / "pgbouncer")  # which the server's user can reach
        self.user = server.user
        self._server = server
        self._settings = self.directory / "pgbouncer.ini"
        self.port = free_ports(1)[0]

    def prepare(self) -> None:
        text = SETTINGS.format(host=HOST, port=self.port, server_port=self._server.port, user=USER)
        self._settings.write_text(text, "utf-8")
        self._settings.chmod(0o644)

    def command(self) -> list[str]:
        return [str(PROGRAM), str(self._settings)]

    def is_ready(self) -> bool:
        return bool(accepts(self.port))

    def url(self, database: str) -> str:
        return f"postgresql://{USER}@{HOST}:{self.port}/{database}"
