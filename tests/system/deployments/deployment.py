"""The processes of a deployment. They all run the same program, and differ only in their settings."""

import os
import pathlib
import re
import subprocess
import time
from collections.abc import Callable, Sequence

from stack.base import HOST, free_ports
from tests.system.deployments.partner import Partner
from tests.system.deployments.topics import EVENTS, TICKS, Topics
from tests.system.service import Service

FIRST_RELEASE, SECOND_RELEASE, TOOL = os.environ["DEPLOYMENTS_PROGRAMS"].split(os.pathsep)


def run_tool(*arguments: object) -> None:
    subprocess.run([TOOL, *map(str, arguments)], stdout=subprocess.DEVNULL, timeout=120, check=True)


class Process:
    """A process that keeps its ports across restarts."""

    def __init__(self, data_dir: pathlib.Path, ports: list[int]) -> None:
        self.data_dir = data_dir
        self.http, self.grpc, self.admin, self.writes, self.cluster = (f"{HOST}:{ports.pop()}" for _ in range(5))
        self.flags = [f"--http_address={self.http}", f"--grpc_address={self.grpc}", f"--admin_address={self.admin}",
                      "--read_clients_header=X-Read-Clients", "--write_clients_header=X-Write-Clients",
                      f"--erasure_register={data_dir}.erasures"]
        self.runs: list[Service] = []

    @property
    def service(self) -> Service:
        return self.runs[-1]

    def start(self, program: str) -> None:
        self.runs.append(Service(program, str(self.data_dir), *self.flags, until=Service.SERVING))

    def stop(self) -> None:
        code = self.service.stop()
        assert code == 0, f"{self.data_dir.name} exited with code {code}"

    def move_data_aside(self) -> None:
        self.data_dir.rename(f"{self.data_dir}.old{len(self.runs)}")

    def sweep(self) -> bool:
        """Removes erased data from the files. Returns False if an erasure is still waiting."""
        return subprocess.run([TOOL, "erasures", self.admin, "sweep"], stdout=subprocess.DEVNULL, timeout=120,
                              check=False).returncode == 0

    def serve_model(self, name: str) -> bool:
        """Switches to a version of the read model. Returns False while that version is being built."""
        return subprocess.run([TOOL, "models", self.admin, "serve", name], stdout=subprocess.DEVNULL, timeout=60,
                              check=False).returncode == 0


class Deployment:
    """A command side of one or more instances, and a query service for each value of --events_from in `queries`."""

    def __init__(self, folder: pathlib.Path, partitions: int, instances: int = 1, queries: Sequence[str] = (),
                 topics: Topics | None = None, copies: int = 0) -> None:
        self.copies = copies
        self.backups = folder / "backups"
        self.partitions = partitions
        self.has_ticks = partitions > 1  # some log must stay idle, because new events can hide a stall
        self.topics = topics
        self.partner = Partner()
        ports = list(free_ports(5 * (instances + len(queries))))
        self.instances = [Process(folder / f"instance-{number}", ports) for number in range(instances)]
        kafka = [f"--kafka_brokers={topics.bootstrap}"] if topics else []
        for instance in self.instances:
            instance.flags += [f"--partitions={partitions}", f"--partner_address={self.partner.address}"]
            if topics:
                instance.flags += [*kafka, "--publish_events", "--consume_commands"]
            if queries:
                instance.flags += [f"--writes_address={instance.writes}"]
            if instances > 1:
                instance.flags += [f"--cluster=club.journal.{partitions}", f"--cluster_address={instance.cluster}",
                                   "--cluster_replication=1", "--cluster_session_timeout=2s"]
            if copies:
                instance.flags += [f"--copies={copies}", "--copies_move_after=3s"]
        self.processes = list(self.instances)
        for source in queries:
            query = Process(folder / f"query-{source}", ports)
            query.flags += ["--queries_only", f"--events_from={source}", *(kafka if source == "topics" else []),
                            f"--writes_address={','.join(instance.writes for instance in self.instances)}"]
            self.processes.append(query)
        if self.has_ticks:
            for process in self.processes:
                process.flags.append("--ticks")

    def start(self) -> None:
        for process in self.processes:
            process.start(FIRST_RELEASE)
        self.wait_until_ready()

    def upgrade(self) -> None:
        """Restarts one process at a time with the second release, query services first."""
        for process in reversed(self.processes):
            process.stop()
            process.start(SECOND_RELEASE)
        self.wait_until_ready()

    def crash(self, while_down: Callable[[], None]) -> None:
        """Kills and restarts each process."""
        for process in self.processes:
            assert process.service.process.poll() is None, f"{process.data_dir.name} has exited"
            process.service.kill()
            while_down()
            process.start(SECOND_RELEASE)
        self.wait_until_ready()

    def back_up(self) -> None:
        """Accepts the timeline that an earlier restore has started."""
        self.backups.mkdir(mode=0o700, exist_ok=True)
        backup = ("backup", self.instances[0].admin, str(self.backups))
        first = subprocess.run([TOOL, *backup], capture_output=True, text=True, timeout=120, check=False)
        if first.returncode != 0:
            advice = re.findall(r"--accept_timeline=\w+", first.stderr)
            assert advice, first.stderr
            run_tool(*backup, *advice)
        run_tool("verify", self.backups)

    def restore(self, repeat_erasures: Callable[[], None] = lambda: None) -> None:
        """Restores the first instance, as docs/operate/backup.md says."""
        instance = self.instances[0]
        instance.stop()
        instance.move_data_aside()
        run_tool("restore", self.backups, instance.data_dir)
        instance.start(SECOND_RELEASE)
        if len(self.instances) == 1:
            if self.topics:
                self.republish(self.topics)
            for query in self.processes[1:]:
                query.stop()
                query.move_data_aside()
                query.start(SECOND_RELEASE)
            repeat_erasures()
        self.wait_until_ready()

    def republish(self, topics: Topics) -> None:
        """Replaces the event topics. A log with a process manager cannot be recovered from them."""
        instance = self.instances[0]
        instance.service.wait_unready("recreate the topics")
        instance.stop()
        topics.delete((EVENTS, TICKS))
        instance.start(SECOND_RELEASE)

    def wait_until_ready(self) -> None:
        for process in self.processes:
            process.service.wait_ready(90)
        deadline = time.monotonic() + 90
        while self.copies and not self.is_balanced():
            assert time.monotonic() < deadline, "the replicas are not spread evenly"
            time.sleep(0.1)

    def is_balanced(self) -> bool:
        share = self.copies * self.partitions // len(self.instances)
        return all(len(os.listdir(instance.data_dir / "events")) == share for instance in self.instances)

    def stop(self) -> None:
        for process in self.processes:
            process.stop()

    def print_logs(self) -> None:
        for process in self.processes:
            lines = [line for run in process.runs for line in run.lines]
            print(f"--- {process.data_dir.name}\n{''.join(lines[-30:])}", flush=True)

    def close(self) -> None:
        for process in self.processes:
            for run in process.runs:
                run.__exit__()
        self.partner.close()
