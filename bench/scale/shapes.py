"""The deployments that are compared, and how to start one."""

import contextlib
import dataclasses
import pathlib
from collections.abc import Iterator, Sequence

from bench.harness.services import metric
from bench.harness.worker import Worker
from stack import web
from stack.base import HOST, Problem, free_ports, wait_until

PARTITIONS = 12
COPIES = 2
SETTLE_SECONDS = 180


@dataclasses.dataclass(frozen=True)
class Shape:
    name: str
    about: str
    instances: int
    replicas: int  # of each partition

    def flags(self, journal: str, brokers: str) -> list[str]:
        if self.instances == 1:
            return []
        copies = [f"--copies={self.replicas}", "--copies_move_after=3s"] if self.replicas < self.instances else []
        return [f"--cluster={journal}", f"--kafka_brokers={brokers}", f"--cluster_partitions={PARTITIONS}",
                "--cluster_replication=1", *copies]


SHAPES = (Shape("1", "one process with one partition, without Kafka", 1, 1),
          Shape("full", "three instances with full replicas", 3, 3),
          Shape("3", f"three instances with --copies={COPIES}", 3, COPIES),
          Shape("6", f"six instances with --copies={COPIES}", 6, COPIES))


@dataclasses.dataclass(frozen=True)
class Instance:
    worker: Worker
    data: pathlib.Path
    address: str
    admin: int

    def stored_bytes(self) -> int:
        total = 0
        for file in self.data.rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                total += file.stat().st_size
        return total

    def is_caught_up(self) -> bool:
        return all(metric(self.admin, name) == 0 for name in ("projection_lag_events", "cluster_lag_records"))


def is_settled(shape: Shape, instances: Sequence[Instance]) -> bool:
    """Whether all are ready, and have their even share of leaders and replicas."""
    share = PARTITIONS // shape.instances
    wanted = {"cluster_owned_partitions": share, "cluster_copies_here": share * shape.replicas}
    return all(web.ask(f"http://{HOST}:{one.admin}/readyz").status == 200
               and (shape.instances == 1 or all(metric(one.admin, name) == value for name, value in wanted.items()))
               for one in instances)


@contextlib.contextmanager
def running(shape: Shape, argv: Sequence[object], folder: pathlib.Path) -> Iterator[list[Instance]]:
    with contextlib.ExitStack() as stack:
        ports = free_ports(2 * shape.instances)
        instances = []
        for number in range(shape.instances):
            data, address, admin = folder / f"data-{number}", f"{HOST}:{ports.pop()}", ports.pop()
            worker = Worker([*argv, f"--data_dir={data}", f"--http_address={address}", "--grpc_address=",
                             f"--admin_address={HOST}:{admin}"], folder / f"{number}.log")
            instances.append(Instance(stack.enter_context(worker), data, address, admin))

        def exited() -> list[Instance]:
            return [one for one in instances if one.worker.child.poll() is not None]

        if not wait_until(lambda: exited() or is_settled(shape, instances), SETTLE_SECONDS, step=0.5) or exited():
            log = (exited() or instances)[0].worker.log.read_text("utf-8", "replace")
            raise Problem(f"{shape.about} did not become ready with even shares. One log ends with:\n{log[-3000:]}")
        yield instances
