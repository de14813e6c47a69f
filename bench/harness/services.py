"""The service under test: processes of their own, so that their processor time can be told from that of the load."""

import contextlib
import pathlib
import re
from collections.abc import Sequence

from bench.harness.worker import Worker
from stack import web
from stack.base import HOST, Problem, free_ports, wait_until
from stack.kafka_cluster import Cluster

START_SECONDS = 120
CATCH_UP_SECONDS = 60


def metric(port: int, name: str) -> float | None:
    """The sum over all labels, or None if the service does not respond."""
    answer = web.ask(f"http://{HOST}:{port}/metrics")
    values = re.findall(rf"^\w*{name}(?:{{.*}})? (\S+)$", answer.body.decode(), re.MULTILINE)
    return sum(map(float, values)) if answer.status == 200 else None


class Services:
    """One instance with a log of its own, or several that share one. They begin without data, and end in a `with`."""

    def __init__(self, program: pathlib.Path, scratch: pathlib.Path, brokers: Cluster | None, instances: int,
                 settings: Sequence[str] = ()) -> None:
        self.scratch = scratch
        self.settings = settings
        ports = free_ports(2 * instances)
        self.addresses = [f"{HOST}:{port}" for port in ports[:instances]]
        self.admin = ports[instances:]
        self.shared: Sequence[object] = [] if brokers is None else [
            f"--cluster={scratch.name}.journal", f"--kafka_brokers={brokers.bootstrap}",
            f"--cluster_partitions={instances}", f"--cluster_replication={len(brokers.brokers)}"]
        self.program = program
        self.stack = contextlib.ExitStack()
        self.running: list[Worker] = []

    def __enter__(self) -> Services:
        for number, (address, admin) in enumerate(zip(self.addresses, self.admin, strict=True)):
            argv = [self.program, f"--data_dir={self.scratch}/data-{number}", f"--http_address={address}",
                    "--grpc_address=", f"--admin_address={HOST}:{admin}", *self.shared, *self.settings]
            self.running.append(self.stack.enter_context(Worker(argv, self.scratch / f"service-{number}.log")))
        if not wait_until(lambda: all(map(self.is_ready, self.admin)), START_SECONDS):
            self.stack.close()
            raise Problem("the service did not become ready", f"Its log is in {self.scratch}.")
        return self

    def __exit__(self, *_: object) -> None:
        self.stack.close()

    def is_ready(self, port: int) -> bool:
        """An instance of a cluster is also waited for until it leads exactly one partition."""
        return (web.ask(f"http://{HOST}:{port}/readyz").status == 200
                and (not self.shared or metric(port, "cluster_owned_partitions") == 1))

    def await_read_models(self) -> None:
        """Waits until every read model shows the whole log, so that postponed work is measured too."""
        def is_caught_up(port: int) -> bool:
            return metric(port, "projection_lag_events") == 0

        if not wait_until(lambda: all(map(is_caught_up, self.admin)), CATCH_UP_SECONDS, step=0.2):
            raise Problem(f"the read models did not catch up within {CATCH_UP_SECONDS} s")

    @property
    def pids(self) -> set[int]:
        return {one.pid for one in self.running}
