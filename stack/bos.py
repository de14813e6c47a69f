"""Runs BOS (examples/beneficiary/migration/bos) behind gunicorn, in a virtual environment of its own."""

import json
import os
import signal
import subprocess
import tempfile
import uuid

from stack import python, web
from stack.base import HOST, ROOT, Problem, free_ports
from stack.component import Component
from stack.postgres import USER

APPLICATION = ROOT / "examples" / "beneficiary" / "migration" / "bos"


class Bos(Component):
    """One instance: a database of its own, migrated, and a server.

    After prepare() its tables exist; `manage` runs its commands, `seed` and `change` among them.
    """

    stop_signal = signal.SIGINT  # at once; SIGTERM would wait for connections that are kept open
    removed_by = "stop"  # a killed one's workers end a little later by themselves

    def __init__(self, directory, postgres, instance="uk", attached=True, workers=2, threads=4,
                 silence_seconds=30):
        self.name = f"bos-{instance}"
        super().__init__(directory, attached)
        self.postgres = postgres
        self.instance = instance
        self.workers = workers
        self.threads = threads
        self.silence_seconds = silence_seconds  # a worker that says nothing for so long is killed
        # gunicorn takes a connection whose request waits for its turn for one that is idle.
        self.idle_seconds = max(60, silence_seconds)
        self._port_file = self.directory / "port"
        self._binaries = None

    @property
    def database(self):
        return f"bos_{self.instance}"

    @property
    def port(self):
        return int(self._port_file.read_text("ascii"))

    @property
    def url(self):
        return f"http://{HOST}:{self.port}"

    def binaries(self):
        self._binaries = self._binaries or python.environment("bos", APPLICATION / "requirements.txt") / "bin"
        return self._binaries

    def environment(self):
        return {"BOS_DATABASE_HOST": HOST, "BOS_DATABASE_PORT": str(self.postgres.port), "BOS_DATABASE_USER": USER,
                "BOS_DATABASE_NAME": self.database, "PYTHONDONTWRITEBYTECODE": "1"}

    def prepare(self):
        self.directory.mkdir(parents=True, exist_ok=True)
        self.postgres.ensure_database(self.database)
        self.manage("migrate", "--no-input")
        if not self._port_file.exists():
            self._port_file.write_text(str(free_ports(1)[0]), "ascii")

    def command(self):
        return [self.binaries() / "gunicorn", "bos.wsgi", "--chdir", APPLICATION, "--bind", f"{HOST}:{self.port}",
                "--workers", str(self.workers), "--worker-class", "gthread", "--threads", str(self.threads),
                "--keep-alive", str(self.idle_seconds), "--timeout", str(self.silence_seconds),
                "--worker-tmp-dir", "/dev/shm", "--no-control-socket"]  # all instances would share one socket

    def is_ready(self):
        """It accepts connections before it can answer. After a restart of the database each of its threads finds out
        with one 500."""
        if "Listening at" not in self.said():
            return False
        statuses = (web.ask(f"{self.url}/healthz").status for _ in range(self.workers * self.threads + 1))
        return next((status for status in statuses if status != 500), 500) == 200

    def about(self):
        return {"url": self.url}

    def manage_command(self, *arguments):
        """argv and environment of one of its commands, for those who start it themselves."""
        program = [self.binaries() / "python", APPLICATION / "manage.py"]
        return [str(part) for part in (*program, *arguments)], self.environment()

    def manage(self, *arguments, on_line=None):
        """Runs one of its commands and returns what it printed. on_line: called with each line as it comes."""
        argv, environment = self.manage_command(*arguments)
        lines = []
        with tempfile.TemporaryFile("w+", encoding="utf-8", errors="replace") as errors:
            child = subprocess.Popen(argv, env={**os.environ, **environment}, stdin=subprocess.DEVNULL,
                                     stdout=subprocess.PIPE, stderr=errors, encoding="utf-8")
            with child:
                try:
                    for line in child.stdout:
                        lines.append(line)
                        if on_line:
                            on_line(line)
                except BaseException:  # Ctrl-C, too: it would make all its transactions first
                    child.kill()
                    raise
            if child.returncode != 0:
                errors.seek(0)
                raise Problem(f"BOS's command {' '.join(map(str, arguments))} failed:\n{errors.read()[-1000:]}")
        return "".join(lines)

    def seed(self, clients, beneficiaries, seed=1, **options):
        """Fills an empty database."""
        return self.manage("seed", *_flags(clients=clients, beneficiaries=beneficiaries, seed=seed, **options))

    def seed_if_empty(self, clients, beneficiaries):
        self.manage("seed", "--if-empty", *_flags(clients=clients, beneficiaries=beneficiaries))

    def change(self, count, rate=0, seed=1, on_transaction=None, **options):
        """Makes `count` transactions and returns how they ended, as a dictionary. on_transaction: called after each."""
        def on_line(line):
            if on_transaction and '"outcome"' in line:
                on_transaction()

        each = ["--each"] if on_transaction else []
        flags = _flags(count=count, rate=rate, seed=seed, **options)
        printed = self.manage("change", *each, *flags, on_line=on_line)
        return json.loads(printed.splitlines()[-1])


def daybook_id(instance, kind, key):
    """Daybook's id of one of BOS's rows; kind: beneficiary or bank_account."""
    return str(uuid.uuid5(uuid.uuid5(uuid.NAMESPACE_DNS, "beneficiary.daybook"), f"bos-{instance}:{kind}:{key}"))


def _flags(**options):
    return [f"--{name.replace('_', '-')}={value}" for name, value in options.items()]
