"""A process under a supervisor, which restarts it when it exits."""

import abc
import contextlib
import pathlib
import signal
import subprocess
import threading
import time
from collections.abc import Iterator

from stack import process
from tests.data_fault import WANTED_ENDS
from tests.system.random.report import PROGRESS_S, Report


class Supervised(abc.ABC):
    def __init__(self, log: pathlib.Path, report: Report) -> None:
        self.name = log.stem
        self.log = log
        self.ready_since: float | None = None  # by the probe
        self.failed_starts = 0  # since it last passed the probe
        self._report = report
        self._lock = threading.Lock()  # guards the next three
        self._process: subprocess.Popen[bytes] | None = None
        self._holds = 0  # the supervisor starts the process only while this is 0
        self._start_at = 0.0  # the end of its backoff
        self._closed = threading.Event()
        self._supervisor = threading.Thread(target=self._supervise, daemon=True)

    def __repr__(self) -> str:
        return self.name

    def start(self) -> None:
        self._supervisor.start()

    def running(self) -> subprocess.Popen[bytes] | None:
        """Returns the supervisor's process, unless it has ended."""
        running = self._process
        return running if running and running.poll() is None else None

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

    def close(self) -> None:
        self._closed.set()
        with self.stopped(signal.SIGKILL):
            if self._supervisor.is_alive():
                self._supervisor.join()

    @abc.abstractmethod
    def _launch(self) -> subprocess.Popen[bytes]:
        """Starts the process, with its output in the log."""

    @abc.abstractmethod
    def _probe(self) -> None:
        """The supervisor calls this a few times a second, also while the process is down."""

    def _supervise(self) -> None:
        while not self._closed.wait(0.5 if self.ready_since else 0.2):
            with self._lock:
                if self._process and (code := self._process.poll()) is not None:
                    self._process = None
                    if code not in WANTED_ENDS:
                        self._note_failure(code)
                    self._start_at = time.monotonic() + min(self.failed_starts, 3)
                if not self._process and not self._holds and time.monotonic() >= self._start_at:
                    self._report.note(f"{self} starts")
                    self._process = self._launch()
            self._probe()

    def _note_failure(self, code: int) -> None:
        self.failed_starts += 1
        self._report.note(f"{self} exits with {code}: {process.tail(self.log, 1)[:500]}")
        if code < 0:
            self._report.violate(6, "crash", f"{self} died with {signal.Signals(-code)!r}: {process.tail(self.log, 3)}")
