"""A program that measures whenever it is asked to: build/release/bench/command_side, or one of bench/peers."""

import json
import os
import pathlib
import subprocess
import threading
import time
from typing import Any

from stack.base import Problem

ANSWER_SECONDS = 60  # that an answer may take longer than the measurement


class Worker:
    """The running program. In a `with`, it is killed at the end, if it was not before."""

    def __init__(self, argv: list[object], log: pathlib.Path) -> None:
        self.argv = [str(part) for part in argv]
        self.log = log
        self.began = time.monotonic()
        with open(log, "ab") as errors:
            self.child = subprocess.Popen(self.argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                                          text=True, env={**os.environ, "RUST_BACKTRACE": "0"})

    def __enter__(self) -> Worker:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    @property
    def pid(self) -> int:
        return self.child.pid

    def kill(self) -> None:
        """As `kill -9` does."""
        self.child.kill()
        self.child.communicate()

    def reach(self, what: str, seconds: float) -> float:
        """Waits until the program says that it has reached this. The seconds since it was started."""
        while self._read(seconds)["reached"] != what:
            pass
        return time.monotonic() - self.began

    def begin(self, work: str, in_flight: int, seconds: float) -> None:
        """Starts a measurement."""
        assert self.child.stdin
        self.child.stdin.write(f"{work} {in_flight} {seconds}\n")
        self.child.stdin.flush()

    def ask(self, work: str, in_flight: int, seconds: float) -> dict[str, float]:
        """Measures, and returns what the program says: per_second, p50_us, p99_us and more."""
        self.begin(work, in_flight, seconds)
        return self.result(seconds + ANSWER_SECONDS)

    def result(self, seconds: float) -> dict[str, float]:
        """What the program says of the measurement that was begun."""
        return {name: float(value) for name, value in self._read(seconds).items()}

    def _read(self, seconds: float) -> dict[str, Any]:
        """The next line of JSON. Some libraries write other lines."""
        assert self.child.stdout
        timer = threading.Timer(seconds, self.child.kill)
        timer.start()
        try:
            for line in self.child.stdout:
                if line.startswith("{"):
                    return json.loads(line)
        finally:
            timer.cancel()
        words = self.log.read_text("utf-8", "replace")[-2000:].strip()
        raise Problem(f"{' '.join(self.argv)} exited or did not respond within {seconds:g} s. Last output:\n{words}")
