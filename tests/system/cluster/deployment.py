"""Three instances of the Beneficiary service, each on its own machine, and three brokers.

One network connects the instances to the brokers, and another one to each other. Clients always reach them.
"""

import contextlib
import json
import pathlib
import secrets
import signal
import tempfile
from collections.abc import Iterator
from typing import Any

from stack.kafka_cluster import Cluster
from tests.system.cluster.network import Machine, Network
from tests.system.service import Service

PARTITIONS = 4
PEER_PORT = 7000


class Instance(Service):
    def __init__(self, machine: Machine, address: str, binary: str, directory: pathlib.Path, *flags: str) -> None:
        self.machine = machine
        self.address = address
        with machine.entered():
            super().__init__(binary, str(directory), f"--partitions={PARTITIONS}",
                             f"--cluster_address=0.0.0.0:{PEER_PORT}", f"--cluster_advertised_address={address}",
                             "--subscriptions", *flags)

    def request(self, *arguments: Any, **options: Any) -> Any:
        with self.machine.entered():
            return super().request(*arguments, **options)

    def is_ready(self) -> bool:
        return bool(self.request("GET", "/readyz", edge="admin")[0] == 200)

    def passes_probe(self) -> bool:
        return bool(self.request("GET", "/readyz?exclude=follows", edge="admin")[0] == 200)

    def page(self) -> dict[str, Any]:
        """What /cluster says."""
        status, _, body = self.request("GET", "/cluster", edge="admin")
        assert status == 200, body
        shown: dict[str, Any] = json.loads(body)
        return shown

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)


class Deployment:
    """The brokers run on `here`. They end with `cleanup`."""

    def __init__(self, here: Machine, binary: str, directory: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        self.here = here
        self.binary = binary
        self.directory = directory
        self.machines = [Machine(number) for number in (2, 3, 4)]
        self.to_brokers = Network(1, [here, *self.machines])
        self.to_peers = Network(2, self.machines)
        self.brokers = Cluster(directory / "kafka", session_ms=4000)
        cleanup.callback(self.brokers.end)
        self.bootstrap = self._start_brokers(self.to_brokers.address(here))
        self.secret = directory / "peer-secret"
        self.secret.write_text(secrets.token_hex(32), "ascii")
        self.journal = ""
        self.instances: list[Instance] = []

    @contextlib.contextmanager
    def cluster(self, journal: str, session_seconds: int) -> Iterator[None]:
        """Runs new instances on a new journal, and prints their logs after a failure."""
        flags = (f"--cluster={journal}", f"--cluster_session_timeout={session_seconds}s",
                 f"--kafka_brokers={self.bootstrap}", f"--peer_secret_file={self.secret}")
        self.journal = journal
        with contextlib.ExitStack() as running:
            data = pathlib.Path(running.enter_context(tempfile.TemporaryDirectory(dir=self.directory)))
            self.instances = [
                running.enter_context(Instance(machine, f"{self.to_peers.address(machine)}:{PEER_PORT}", self.binary,
                                               data / f"instance-{machine.number}", *flags))
                for machine in self.machines
            ]
            try:
                yield
            except Exception:
                print(self.describe(), flush=True)
                raise

    def _start_brokers(self, host: str) -> str:
        addresses = []
        for node, broker in self.brokers.brokers.items():
            port, controller = 9090 + node, 9190 + node  # nothing else runs on this machine
            addresses.append(f"{host}:{port}")
            broker.use_ports(port, controller)
            broker.options.extra |= {"listeners": f"PLAINTEXT://:{port},CONTROLLER://127.0.0.1:{controller}",
                                     "advertised.listeners": f"PLAINTEXT://{addresses[-1]}"}
        self.brokers.start()
        return ",".join(addresses)

    def describe(self) -> str:
        """The end of each instance's log."""
        return "".join(f"--- {one.address}\n{''.join(one.lines[-40:])}" for one in self.instances)
