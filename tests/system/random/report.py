"""The timeline and the violations of one run, and the waits whose timeouts are violations."""

import dataclasses
import hashlib
import math
import pathlib
import re
import statistics
import threading
import time
import tomllib
from collections.abc import Callable

SESSION_S = 3  # the cluster's session timeout
PROGRESS_S = 8 * SESSION_S  # twice the time in which a failover must finish
DETECTION_S = 15 * SESSION_S  # the framework reports a hanging commit after 30 seconds
RECOVERY_S = 30 * SESSION_S
KNOWN_FAILURES = tomllib.loads(pathlib.Path(__file__).with_name("known_failures.toml").read_text("utf-8"))

Problem = Callable[[], object]  # describes what is still wrong; a false value if nothing is


def clock_time(at: float) -> str:
    """In UTC, as in the processes' logs."""
    return f"{time.strftime('%H:%M:%S', time.gmtime(at))}.{int(at % 1 * 1000):03}" if math.isfinite(at) else ""


class Abort(Exception):
    """The run cannot continue after the violation that was just reported."""


@dataclasses.dataclass(frozen=True)
class Violation:
    rule: int
    symptom: str
    detail: str
    tags: frozenset[str]
    is_starved: bool = False

    @property
    def known_as(self) -> str:
        for known in KNOWN_FAILURES.get("failure", []):
            if (self.symptom in known["symptoms"] and re.search(known.get("detail", ""), self.detail)
                    and all(self.tags & set(choice.split("|")) for choice in known["when"])):
                return str(known["name"])
        return ""

    def __str__(self) -> str:
        return f"rule {self.rule}, {self.symptom}: {self.detail}"


class Report:
    def __init__(self, tags: set[str]) -> None:
        self.tags = tags  # the plan's tags, this round's faults, and all actions so far
        self.violations: list[Violation] = []
        self.lines: list[tuple[float, str]] = []
        self.describe_system: Callable[[], None] = lambda: None
        self.ended = threading.Event()
        self._delays: list[tuple[float, float]] = []
        self._shares: list[tuple[float, float]] = []
        threading.Thread(target=self._watch_scheduler, daemon=True).start()

    def note(self, text: str) -> None:
        if not self.lines or self.lines[-1][1] != text:
            self.lines.append((time.time(), text))

    def violate(self, rule: int, symptom: str, detail: object, is_starved: bool = False) -> None:
        violation = Violation(rule, symptom, str(detail)[:1500], frozenset(self.tags), is_starved)
        known = violation.known_as
        if all((one.symptom, one.is_starved, one.known_as) != (symptom, is_starved, known) for one in self.violations):
            self.violations.append(violation)
            first_line = str(violation).splitlines()[0]
            self.note(f"known failure {known}: {first_line}" if known else f"VIOLATION of {violation}")

    def wait(self, problem: Problem, seconds: float) -> object:
        """Returns what an attempt that began after the deadline has found, or a false value."""
        deadline, pause = time.monotonic() + seconds, 0.05
        while True:
            is_last = time.monotonic() > deadline
            if not (found := problem()) or is_last:
                return found
            if self.ended.wait(pause):
                raise Abort
            pause = min(1.4 * pause, 1)

    def expect(self, rule: int, symptom: str, problem: Problem, seconds: float = RECOVERY_S) -> bool:
        begin = time.monotonic()
        if found := self.wait(problem, seconds):
            is_first = all(one.symptom != symptom for one in self.violations)
            self.violate(rule, symptom, f"after {time.monotonic() - begin:.0f} s, {found}", self.was_starved(begin))
            if is_first:
                self.describe_system()
        return not found

    def require(self, rule: int, symptom: str, problem: Problem, seconds: float = RECOVERY_S) -> None:
        if not self.expect(rule, symptom, problem, seconds):
            raise Abort

    def timeline(self) -> str:
        return "".join(f"{clock_time(at)}  {text}\n" for at, text in self.lines)

    def _watch_scheduler(self) -> None:
        while not self.ended.is_set():
            due = time.monotonic() + 0.1
            time.sleep(0.1)
            self._delays.append((time.monotonic(), time.monotonic() - due))
            if len(self._delays) % 20 == 0:
                begin, cpu = time.monotonic(), time.thread_time()
                hashlib.pbkdf2_hmac("sha256", b"", b"", 30_000)  # longer than a time slice, and without Python's lock
                self._shares.append((begin, (time.thread_time() - cpu) / (time.monotonic() - begin)))

    def was_starved(self, since: float) -> bool:
        """Whether a wake-up was late enough to end a session, or busy threads have got under a quarter of a core."""
        delays = [delay for at, delay in self._delays if at > since]
        shares = [share for at, share in self._shares if at > since] or [1.0]
        return max(delays, default=0) > SESSION_S / 2 or statistics.harmonic_mean(shares) < 0.25
