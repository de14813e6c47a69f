"""PostgreSQL on loopback, set up for logical decoding. Its only user is bos, without a password: nothing but this
machine reaches it, and nothing in it is real."""

import contextlib
import hashlib
import os
import pathlib
import pwd
import shutil
import signal
import subprocess
import tempfile

from stack import process
from stack.base import HOST, Problem, accepts, free_ports
from stack.component import Component


def _is_open_to_all(path):
    return all(folder.stat().st_mode & 0o001 for folder in path.parents if folder.exists())


def _find_binaries():
    """The folder of the server on the PATH, or else that of Debian's, which is not on the PATH.

    Root starts the server as another user, who must be able to reach it. Of Debian's versions, the oldest is chosen, so
    that installing a newer one does not strand the data of a stack.
    """
    if found := shutil.which("initdb"):
        initdb = pathlib.Path(found).resolve()
        if os.geteuid() != 0 or _is_open_to_all(initdb):
            return initdb.parent
    return min(pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb"), key=lambda path: float(path.parts[-3]),
               default=pathlib.Path("/usr/lib/postgresql/bin/initdb")).parent


BINARIES = _find_binaries()
USER = "bos"

SETTINGS = """
listen_addresses = '{host}'
port = {port}
unix_socket_directories = ''
wal_level = logical
max_wal_senders = 16
max_replication_slots = 16
shared_buffers = 128MB
max_connections = 100
timezone = 'UTC'
log_timezone = 'UTC'
"""


class Postgres(Component):
    """One cluster. Root may not run it: then it runs as the user postgres, or else as nobody."""

    name = "postgres"
    working_directory = "/"
    stop_signal = signal.SIGINT  # ends its sessions; SIGTERM would wait for them
    removed_by = "stop"  # a killed one's sessions end a little later by themselves

    def __init__(self, directory, attached=True, binaries=BINARIES):
        super().__init__(directory, attached)
        self.binaries = binaries
        self.user = pwd.getpwnam("postgres" if _has_user("postgres") else "nobody") if os.geteuid() == 0 else None
        self._port_file = self.directory / "port"
        self.data = self._reachable() / "data"

    @property
    def port(self):
        return int(self._port_file.read_text("ascii"))

    def prepare(self):
        if missing := why_missing():
            raise Problem(missing, "Put its initdb on the PATH, or install it: apt-get install postgresql")
        if not (self.data / "PG_VERSION").exists():
            shutil.rmtree(self.data, ignore_errors=True)
            self.data.mkdir(mode=0o700, parents=True)
            if self.user:
                os.chown(self.data, self.user.pw_uid, self.user.pw_gid)
            log = self.directory / "initdb.log"
            child = process.start(
                [self.binaries / "initdb", "-D", self.data, "-U", USER, "--auth=trust", "--encoding=UTF8",
                 "--locale=C.UTF-8", "--no-sync", "--no-instructions"], log, attached=True, user=self.user, cwd="/")
            if child.wait() != 0:
                raise Problem(f"initdb failed:\n{process.tail(log)}", f"Its whole output is in {log}.")
            self._port_file.write_text(str(free_ports(1)[0]), "ascii")
        text = SETTINGS.format(host=HOST, port=self.port)
        (self.data / "postgresql.auto.conf").write_text(text, "utf-8")
        (self.data / "postmaster.pid").unlink(missing_ok=True)  # of one that was killed: this directory is ours alone

    def _reachable(self):
        """The directory, or one that is open to the user that it must run as (a clone below /root is not)."""
        if not self.user or _is_open_to_all(self.directory):
            return self.directory
        name = hashlib.sha256(str(self.directory).encode()).hexdigest()[:12]
        return pathlib.Path(tempfile.gettempdir(), f"daybook-postgres-{name}")

    def remove(self):
        super().remove()
        if self.data.parent != self.directory:
            shutil.rmtree(self.data.parent, ignore_errors=True)

    def command(self):
        return [self.binaries / "postgres", "-D", self.data]

    def is_ready(self):
        return "ready to accept connections" in self.said() and accepts(self.port)

    def url(self, database="postgres"):
        return f"postgresql://{USER}@{HOST}:{self.port}/{database}"

    def about(self):
        return {"address": f"{HOST}:{self.port}", "user": USER,
                "psql": f"psql -h {HOST} -p {self.port} -U {USER} bos_uk"}

    def sql(self, text, database="postgres"):
        """Runs statements in one session, stops at the first error; what they return, unaligned, one row a line.

        psql leaves out of a text what is no character to it (U+10FFFF, say): ask for hex where that matters.
        """
        done = subprocess.run(self._psql(database), input=text, capture_output=True, encoding="utf-8", check=False,
                              env={**os.environ, "PGCLIENTENCODING": "UTF8"})
        if done.returncode != 0:
            raise Problem(f"SQL failed in {database}: {done.stderr.strip()}", f"See also {self.log}.")
        return done.stdout

    @contextlib.contextmanager
    def session(self, database):
        """A function that runs statements in one session, and waits for them. A transaction can stay open meanwhile."""
        with subprocess.Popen(self._psql(database), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              encoding="utf-8") as psql:
            def run(text):
                print(f"{text};\n\\echo done", file=psql.stdin, flush=True)
                if "done\n" not in iter(psql.stdout.readline, ""):
                    raise Problem(f"SQL failed in {database}: {text}", f"See {self.log}.")

            yield run

    def _psql(self, database):
        return [self.binaries / "psql", "-h", HOST, "-p", str(self.port), "-U", USER, "-d", database,
                "-v", "ON_ERROR_STOP=1", "-X", "-q", "-A", "-t", "-f", "-"]

    def ensure_database(self, name):
        if not self.sql(f"SELECT 1 FROM pg_database WHERE datname = '{name}'").strip():
            self.sql(f'CREATE DATABASE "{name}"')


def why_missing():
    """Why no server can be started, or "" if one can."""
    if (BINARIES / "initdb").exists():
        return ""
    if found := shutil.which("initdb"):
        return f"PostgreSQL does not run as root, and other users cannot reach {found}"
    return "PostgreSQL is not installed"


def _has_user(name):
    try:
        pwd.getpwnam(name)
        return True
    except KeyError:
        return False
