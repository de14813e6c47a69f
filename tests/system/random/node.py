"""One process of the service, under a supervisor that restarts it and polls its readiness probe."""

import contextlib
import functools
import json
import os
import pathlib
import shutil
import struct
import subprocess
import threading
import time
from collections.abc import Iterator
from typing import Any

from stack import process, web
from stack.base import HOST
from tests.system.random.machine import Machine
from tests.system.random.report import RECOVERY_S, Report
from tests.system.random.supervised import Supervised

PROGRAM = pathlib.Path(os.environ["RANDOM_PROGRAM"])  # the other programs are beside it
PROBE = "/readyz?exclude=follows"  # as in the Helm chart
TOOL = PROGRAM.with_name("daybook")
DAMAGE = b"a damaged sector"
FEW_FILES = 1024  # the default limit of many systems


@functools.cache
def second_build() -> pathlib.Path:
    """Returns a copy of the program with another build id."""
    content = bytearray(PROGRAM.read_bytes())
    note = struct.pack("=I", 3) + b"GNU\0"  # NT_GNU_BUILD_ID, which the id follows
    content[content.index(note) + len(note)] ^= 0xff
    copy = PROGRAM.with_suffix(f".{threading.get_native_id()}")
    copy.write_bytes(content)
    copy.chmod(0o755)
    return copy.replace(PROGRAM.with_suffix(".second"))


class Node(Supervised):
    def __init__(self, data_dir: pathlib.Path, ports: list[int], report: Report) -> None:
        super().__init__(data_dir.with_suffix(".log"), report)
        self.program = PROGRAM
        self.data_dir = data_dir
        self.ports = {edge: ports.pop() for edge in ("http", "grpc", "admin", "writes", "cluster")}
        self.flags: dict[str, object] = {f"{edge}_address": self.address(edge) for edge in ("http", "grpc", "admin")}
        self.machine = Machine(data_dir.with_suffix(".machine"))
        self.environment: dict[str, str] = {}
        self.has_few_files = False

    def address(self, edge: str) -> str:
        return f"{HOST}:{self.ports[edge]}"

    def admin(self, path: str) -> web.Answer:
        return web.ask(f"http://{self.address('admin')}{path}", seconds=2)

    def cluster_page(self) -> Any:
        response = self.admin("/cluster")
        return json.loads(response.body) if response.status == 200 else {}

    def complaints(self) -> str:
        """The failed checks and the notes of the readiness page."""
        response = self.admin("/readyz?verbose")
        return response.silence or " ".join(line for line in response.body.decode().splitlines() if line[-2:] != "ok")

    def replicas(self) -> dict[int, pathlib.Path]:
        return {int(path.name.split("-")[0]): path for path in self.data_dir.glob("events/[0-9]*") if not path.suffix}

    def sound_replicas(self) -> set[int]:
        while True:
            with contextlib.suppress(FileNotFoundError):  # a compaction or a move has deleted it
                return {partition for partition, folder in self.replicas().items()
                        if not any(DAMAGE in table.read_bytes() for table in folder.glob("*.sst"))}

    def wipe(self) -> None:
        if self.data_dir.exists():
            self._report.note(f"{self} loses its data directory")
        shutil.rmtree(self.data_dir, ignore_errors=True)

    @contextlib.contextmanager
    def moved_aside(self) -> Iterator[None]:
        """Keeps the old data directory during a restore, which finds the erasures since the backup there."""
        aside = self.data_dir.rename(f"{self.data_dir}.old")
        yield
        shutil.rmtree(aside)

    def has_sampled(self) -> bool:
        folds = self.data_dir / "folds"
        return folds.exists() and not folds.read_text("utf-8").endswith("sampled \n")

    def forget_build(self) -> None:
        """Makes the next start compare the stored states with its fold, as a new build would."""
        if (folds := self.data_dir / "folds").exists():
            folds.write_text(folds.read_text("utf-8").partition("sampled ")[0] + "sampled \n", "utf-8")

    @contextlib.contextmanager
    def running_meanwhile(self) -> Iterator[None]:
        """Runs a stopped node without its supervisor, and outside the load balancer."""
        self._report.note(f"{self} starts by hand")
        with self._spawn(self.flags, self.log) as running:
            try:
                yield
            finally:
                running.kill()

    def run_once(self, **changed_flags: object) -> tuple[int | None, str]:
        """Runs the program outside the supervisor. The exit code is None if it keeps running."""
        output = self.data_dir.with_suffix(".once")
        output.unlink(missing_ok=True)
        with self._spawn(self.flags | changed_flags, output) as running:
            with contextlib.suppress(subprocess.TimeoutExpired):
                running.wait(RECOVERY_S)
            code = running.returncode
            running.kill()
        return code, process.tail(output, 8)

    def close(self) -> None:
        if not self._closed.is_set():
            super().close()
            self.machine.close()

    def _launch(self) -> subprocess.Popen[bytes]:
        return self._spawn(self.flags, self.log)

    def _spawn(self, flags: dict[str, object], log: pathlib.Path) -> subprocess.Popen[bytes]:
        settings = [f"--{name}={value}" for name, value in flags.items() if value is not None]
        machine = {"LD_PRELOAD": "./librandom_machine.so", "RANDOM_MACHINE": str(self.machine.file),
                   "RANDOM_DISK": f"{self.data_dir}/"}
        limit = ["prlimit", f"--nofile={FEW_FILES}"] * self.has_few_files
        with log.open("ab") as output:
            return subprocess.Popen([*limit, self.program, f"--data_dir={self.data_dir}", *settings], stdout=output,
                                    stderr=output, cwd=PROGRAM.parent, env=os.environ | machine | self.environment)

    def _probe(self) -> None:
        response = self.admin(PROBE)
        with self._lock:
            passes = response.status == 200 and self._process is not None and self._process.poll() is None
            if passes and not self.ready_since:
                self._report.note(f"{self} passes the probe")
                self.ready_since, self.failed_starts = time.monotonic(), 0
            elif not passes and self.ready_since:
                self._report.note(f"{self} fails the probe: {' '.join(str(response).split())}")
                self.ready_since = None
