"""Three instances of the Beneficiary service, each on its own machine, and three brokers.

One network connects the instances to the brokers, and another one to each other. Clients always reach them.
"""

from __future__ import annotations

import contextlib
import json
import pathlib
import signal
from collections.abc import Iterator
from typing import Any

from network import Machine, Network
from stack.kafka_cluster import Cluster
from tests.system.service import Service

TOPIC = "beneficiary.journal"
PARTITIONS = 4


class Instance(Service):
    def __init__(self, machine: Machine, address: str, binary: str, directory: pathlib.Path, brokers: str) -> None:
        self.machine = machine
        self.address = address
        with machine.entered():
            super().__init__(binary, str(directory), f"--cluster={TOPIC}", f"--partitions={PARTITIONS}",
                             f"--cluster_address={address}", "--cluster_session_timeout=2s",
                             f"--kafka_brokers={brokers}")

    def request(self, *arguments: Any, **options: Any) -> Any:
        with self.machine.entered():
            return super().request(*arguments, **options)

    def is_ready(self) -> bool:
        return bool(self.request("GET", "/readyz", edge="admin")[0] == 200)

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
    """The brokers run on `here`. All processes end with `cleanup`."""

    def __init__(self, here: Machine, binary: str, directory: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        machines = [Machine(number) for number in (2, 3, 4)]
        self.to_brokers = Network(1, [here, *machines])
        self.to_peers = Network(2, machines)
        self.brokers = Cluster(directory / "kafka", session_ms=4000)
        cleanup.callback(self.brokers.end)
        bootstrap = self._start_brokers(self.to_brokers.address(here))
        self.instances = [
            cleanup.enter_context(Instance(machine, f"{self.to_peers.address(machine)}:7000", binary,
                                           directory / f"instance-{machine.number}", bootstrap))
            for machine in machines
        ]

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
