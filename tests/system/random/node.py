"""One process of the service, under a supervisor that restarts it and polls its readiness probe."""

import contextlib
import functools
import json
import os
import pathlib
import shutil
import signal
import struct
import subprocess
import threading
import time
from collections.abc import Iterator
from typing import Any

from stack import process, web
from stack.base import HOST
from tests.data_fault import WANTED_ENDS
from tests.system.random.machine import Machine
from tests.system.random.report import PROGRESS_S, RECOVERY_S, Report

PROGRAM = pathlib.Path(os.environ["RANDOM_PROGRAM"])  # the other programs are beside it
PROBE = "/readyz?exclude=follows"  # as in the Helm chart
DAMAGE = b"a damaged sector"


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


class Node:
    def __init__(self, data_dir: pathlib.Path, ports: list[int], report: Report) -> None:
        self.name = data_dir.name
        self.program = PROGRAM
        self.data_dir = data_dir
        self.log = data_dir.with_suffix(".log")
        self.ports = {edge: ports.pop() for edge in ("http", "grpc", "admin", "writes", "cluster")}
        self.flags: dict[str, object] = {f"{edge}_address": self.address(edge) for edge in ("http", "grpc", "admin")}
        self.machine = Machine(data_dir.with_suffix(".machine"))
        self.environment: dict[str, str] = {}
        self.ready_since: float | None = None  # by the probe
        self.failed_starts = 0  # since it last passed the probe
        self._report = report
        self._lock = threading.Lock()  # guards the next two
        self._process: subprocess.Popen[bytes] | None = None
        self._holds = 0  # the supervisor starts the process only while this is 0
        self._closed = threading.Event()
        self._supervisor = threading.Thread(target=self._supervise, daemon=True)

    def __repr__(self) -> str:
        return self.name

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

    def has_sampled(self) -> bool:
        folds = self.data_dir / "folds"
        return folds.exists() and not folds.read_text("utf-8").endswith("sampled \n")

    def forget_build(self) -> None:
        """Makes the next start compare the stored states with its fold, as a new build would."""
        if (folds := self.data_dir / "folds").exists():
            folds.write_text(folds.read_text("utf-8").partition("sampled ")[0] + "sampled \n", "utf-8")

    def start(self) -> None:
        self._supervisor.start()

    def send_signal(self, number: int) -> None:
        if running := self._process:
            running.send_signal(number)

    @contextlib.contextmanager
    def stopped(self, how: signal.Signals = signal.SIGTERM) -> Iterator[None]:
        """Keeps the process down meanwhile. A fault and an operator may do this at the same time."""
        with self._lock:
            self._holds += 1
            running = self._process
        try:
            if running and running.poll() is None:
                self._report.note(f"{self} gets {how.name}")
                running.send_signal(how)
                with contextlib.suppress(subprocess.TimeoutExpired):
                    running.wait(PROGRESS_S)
                running.kill()
                running.wait()
            yield
        finally:
            with self._lock:
                self._holds -= 1
                self.ready_since = None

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
            self._closed.set()
            with self.stopped(signal.SIGKILL):
                if self._supervisor.is_alive():
                    self._supervisor.join()
            self.machine.close()

    def _spawn(self, flags: dict[str, object], log: pathlib.Path) -> subprocess.Popen[bytes]:
        settings = [f"--{name}={value}" for name, value in flags.items() if value is not None]
        machine = {"LD_PRELOAD": "./librandom_machine.so", "RANDOM_MACHINE": str(self.machine.file),
                   "RANDOM_DISK": f"{self.data_dir}/"}
        with log.open("ab") as output:
            return subprocess.Popen([self.program, f"--data_dir={self.data_dir}", *settings], stdout=output,
                                    stderr=output, cwd=PROGRAM.parent, env=os.environ | machine | self.environment)

    def _supervise(self) -> None:
        start_at = 0.0
        while not self._closed.wait(0.5 if self.ready_since else 0.2):
            with self._lock:
                if self._process and (code := self._process.poll()) is not None:
                    self._process = None
                    self._note_exit(code)
                    start_at = time.monotonic() + min(self.failed_starts, 3)
                if not self._process and not self._holds and time.monotonic() >= start_at:
                    self._report.note(f"{self} starts")
                    self._process = self._spawn(self.flags, self.log)
            self._probe()

    def _note_exit(self, code: int) -> None:
        if code in WANTED_ENDS:
            return
        self.failed_starts += 1
        self._report.note(f"{self} exits with {code}: {process.tail(self.log, 1)[:500]}")
        if code < 0:
            self._report.violate(6, "crash", f"{self} died with {signal.Signals(-code)!r}: {process.tail(self.log, 3)}")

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
