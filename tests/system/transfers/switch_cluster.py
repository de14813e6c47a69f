"""Instances of the transfers example on a real broker, with the banks of witness_main.cc as their load."""

import contextlib
import json
import math
import pathlib
import subprocess
from collections.abc import Iterator

from stack.base import HOST, free_ports, wait_until
from tests.data_fault import data_fault
from tests.system.service import Service, wait_for

INSTANCES_MAX = 6
CALLED = 3  # the banks call the first instances
COPIES = 2


class Switch:
    """Each instance keeps its addresses and its directory through restarts."""

    def __init__(self, program: str, folder: pathlib.Path, brokers: str, partitions: int, *flags: str) -> None:
        self.program, self.folder, self.partitions = program, folder, partitions
        self.journal = ("--cluster=transfers.journal", f"--kafka_brokers={brokers}", "--cluster_replication=1",
                        f"--cluster_partitions={partitions}")
        self.flags = flags
        self.ports = free_ports(2 * INSTANCES_MAX)
        self.running: dict[int, Service] = {}

    def __enter__(self) -> Switch:
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        for number, service in self.running.items():
            if failure:
                lines = [line for line in service.lines if "an external call failed" not in line]
                print(f"instance {number}:\n{''.join(lines[-20:])}")
            service.__exit__()

    def start_alone(self, *flags: str) -> Service:
        self.running[0] = Service(self.program, self.folder / "alone", f"--http_address={HOST}:{self.ports[0]}",
                                  "--process_inline_share=0.5", *self.flags, *flags)
        return self.running[0]

    def start(self, *numbers: int) -> None:
        for number in numbers:
            self.running[number] = Service(
                self.program, self.folder / str(number), f"--http_address={HOST}:{self.ports[number]}",
                f"--cluster_address={HOST}:{self.ports[INSTANCES_MAX + number]}", *self.journal, f"--copies={COPIES}",
                "--copies_move_after=3s", "--atomic_transfers", *self.flags, until=Service.SERVING)

    def stop(self, number: int) -> None:
        assert self.running[number].stop(120) == 0
        del self.running[number]

    def values(self, metric: str) -> list[float]:
        series = [service.metric_values(metric) for service in self.running.values()]
        assert all(series), f"an instance lacks the metric {metric}"
        return [sum(one) for one in series]

    def await_balance(self) -> None:
        def is_even(metric: str, total: int) -> bool:
            values = self.values(metric)
            return sum(values) == total and max(values) == math.ceil(total / len(values))

        totals = {"cluster_copies_here": COPIES * self.partitions, "cluster_owned_partitions": self.partitions}
        is_balanced = wait_until(lambda: all(is_even(*one) for one in totals.items()), 120, step=0.5)
        print({metric: self.values(metric) for metric in totals}, flush=True)
        assert is_balanced, "replicas or leaders stay uneven"
        for service in self.running.values():
            service.wait_ready()

    def accounts(self, number: int = 0) -> list[dict[str, int]]:
        """Empty while the instance cannot show them."""
        status, _, body = self.running[number].request("GET", "/accounts")
        assert status in (200, 503), body
        return json.loads(body).get("items", [])

    def await_commits(self, more: int) -> None:
        def committed() -> int:
            return sum(int(account["transfers"]) for account in self.accounts())

        enough = wait_for(committed, "a transfer is committed") + more
        wait_for(lambda: committed() >= enough, f"{more} more transfers are committed")

    @contextlib.contextmanager
    def audited_load(self, witness: str, seed: int, rate: int) -> Iterator[subprocess.Popen[str]]:
        """Sends transfers until the block ends. Then it checks the money, and that all instances agree on it."""
        others = ",".join(f"{HOST}:{self.ports[number]}" for number in self.running if 0 < number < CALLED)
        argv = [witness, f"--port={self.ports[0]}", f"--other_services={others}", f"--seed={seed}", f"--rate={rate}",
                "--transfers=1000000", "--open=200"]
        with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as banks:
            try:
                yield banks
                told = banks.communicate(timeout=240)[0]
            finally:
                banks.kill()
        assert banks.returncode == 0, data_fault(told)
        print(told, end="")
        wait_for(lambda: all(self.accounts(number) == self.accounts() != [] for number in self.running),
                 "all instances show the same positions")
