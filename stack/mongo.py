"""A MongoDB replica set of one member on loopback, and the sidecar daybook-mongo.

    with Mongo(directory / "mongo") as mongo:
        ...  # create the collection with changeStreamPreAndPostImages, through mongo.uri
        with Sidecar(directory / "sidecar", uri=mongo.uri, kafka_brokers=broker.bootstrap,
                     collection="insurance.quotes", entity="quote", topic="quotes.events") as sidecar:
            sidecar.run("backfill", topic="quotes.backfill")

This module needs only the standard library. interpreter() returns a Python with pymongo and confluent-kafka.
"""

import json
import pathlib
import shutil
import subprocess
from collections.abc import Sequence
from typing import Any, Self

from stack import conda, python, web
from stack.base import BUILD, HOST, Problem, accepts, free_ports
from stack.component import Component

PROGRAM = BUILD / "examples" / "mongo_outbox" / "daybook-mongo"
REQUIREMENTS = pathlib.Path(__file__).with_name("mongo-requirements.txt")
BECOME_PRIMARY = """
import sys, time, pymongo
admin = pymongo.MongoClient(sys.argv[1], directConnection=True).admin
if sys.argv[2] == "new":
    admin.command("replSetInitiate", {"_id": "daybook", "members": [{"_id": 0, "host": sys.argv[1]}]})
deadline = time.monotonic() + 120
while not admin.command("hello")["isWritablePrimary"]:
    assert time.monotonic() < deadline, "the election timed out"
    time.sleep(0.05)
"""


class NoMongo(Problem):
    """This machine has no mongod, and cannot install one."""


def interpreter() -> pathlib.Path:
    return pathlib.Path(python.environment("mongo", REQUIREMENTS)) / "bin" / "python"


def restart_with_clients() -> None:
    """Restarts this program under interpreter(), unless it already runs there."""
    python.enter("mongo", REQUIREMENTS)


def mongod() -> pathlib.Path:
    """Returns the server on the PATH, or else conda-forge's, which it installs once. Raises NoMongo."""
    if found := shutil.which("mongod"):
        return pathlib.Path(found)
    try:
        return conda.programs("mongodb", "mongodb=8") / "mongod"
    except Problem as problem:
        raise NoMongo(str(problem), "Put mongod 6 or later, or a working micromamba, on the PATH.") from None


class _Server(Component):
    """Keeps its port across restarts. As a context manager, it starts, and finally removes its directory."""

    def __init__(self, directory: pathlib.Path) -> None:
        super().__init__(directory)
        self.port = free_ports(1)[0]
        self.address = f"{HOST}:{self.port}"

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.remove()


class Mongo(_Server):
    """Needs a new directory. `options` are additional arguments for mongod."""

    name = "mongodb"

    def __init__(self, directory: pathlib.Path, options: Sequence[str] = ()) -> None:
        super().__init__(directory)
        self.uri = f"mongodb://{self.address}/?replicaSet=daybook"
        self._options = options
        self._is_new = True

    def prepare(self) -> None:
        (self.directory / "data").mkdir(exist_ok=True)

    def command(self) -> list[str]:
        return [str(mongod()), "--replSet=daybook", f"--bind_ip={HOST}", f"--port={self.port}", "--nounixsocket",
                "--dbpath=data", "--wiredTigerCacheSizeGB=1", "--setParameter=diagnosticDataCollectionEnabled=false",
                "--setParameter=shutdownTimeoutMillisForSignaledShutdown=0", *self._options]

    def is_ready(self) -> bool:
        return bool(accepts(self.port))

    def wait(self) -> None:
        super().wait()
        argv = [str(interpreter()), "-c", BECOME_PRIMARY, self.address, "new" if self._is_new else "existing"]
        elected = subprocess.run(argv, capture_output=True, text=True, check=False)
        if elected.returncode != 0:
            self.stop(clean=False)
            raise Problem(f"MongoDB did not become primary:\n{elected.stderr}", f"Its log is {self.log}.")
        self._is_new = False


class Sidecar(_Server):
    """One instance, with its flags in `settings`. Every change after start() has returned becomes an event."""

    name = "daybook-mongo"

    def __init__(self, directory: pathlib.Path, program: pathlib.Path = PROGRAM, **settings: object) -> None:
        super().__init__(directory)
        self.program = program.resolve()
        self.settings = {"admin_address": self.address, **settings}
        self.admin_url = f"http://{self.settings['admin_address']}"

    def command(self, **overrides: object) -> list[str]:
        if not self.program.exists():
            raise Problem(f"{self.program} is missing.",
                          f"Install libmongoc-dev, and run ./dev build --{BUILD.name} daybook-mongo.")
        return [str(self.program), *(f"--{name}={value}" for name, value in (self.settings | overrides).items())]

    def is_ready(self) -> bool:
        return web.ask(f"{self.admin_url}/readyz", seconds=2).status == 200

    def status(self) -> dict[str, Any]:
        """Returns /status, or nothing if the instance does not respond."""
        response = web.ask(f"{self.admin_url}/status", seconds=2)
        return json.loads(response.body) if response.status == 200 else {}

    def run(self, *command: str, **overrides: object) -> str:
        """Runs backfill or republish with this instance's settings. Returns the output, or raises Problem."""
        done = subprocess.run([*self.command(**overrides), *command], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Problem(f"{self.name} exited with code {done.returncode}:\n{done.stderr}")
        return done.stdout.strip()
