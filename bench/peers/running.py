"""One side while it runs: its program, its database, and the count of what it has acknowledged."""

import contextlib
import pathlib
import re
import shutil
import signal
import subprocess

from bench.harness.processor import cpu_seconds
from bench.harness.worker import Worker
from bench.peers.database import Database
from bench.peers.programs import Program
from bench.peers.sides import DAYBOOK, Side
from stack.base import Problem, wait_until

EVENTS_AT_FIRST = 100_000  # that each program stores before it is ready
FILL_SECONDS = 600
SYNCS_SECONDS = 0.3
REST_SECONDS = 3


class Running:
    """A side that has stored its first events, and the processes that write for it."""

    def __init__(self, side: Side, program: Program, scratch: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self.side = side
        self.runs_on = [program.runtime] if program.runtime else []
        self.acknowledged = EVENTS_AT_FIRST
        self.stored: int | None = None  # as the program last said, if it does
        directory = scratch / side.name
        directory.mkdir(parents=True)
        place = f"--directory={directory}" if side is DAYBOOK else str(directory)
        self.server: Database | None = None
        if side.table:
            self.server = Database(directory)
            stack.callback(self.server.remove)
            self.server.start()
            self.runs_on.append(self.server.version())
            place = self.server.jdbc_url() if side.is_java else self.server.connection_string()
        self.worker = stack.enter_context(Worker([*program.argv, place], scratch / f"{side.name}.log"))
        self.worker.reach("ready", FILL_SECONDS)
        self.vacuum()

    def vacuum(self) -> None:
        """Gives the planner its statistics, and leaves less for autovacuum to do during a measurement."""
        if self.server:
            self.server.sql("VACUUM ANALYZE")

    def ask(self, work: str, in_flight: int, seconds: float) -> dict[str, float]:
        """Measures. A failed command ends the program, so each one that it counts was acknowledged."""
        told = self.worker.ask(work, in_flight, seconds)
        self.acknowledged += int(told["count"])
        self.stored = int(told["events"]) if "events" in told else None
        return told

    def rest(self) -> None:
        """Waits for its background work, such as compaction, which would slow down the next side."""
        pids = {self.worker.pid, *self.writers()}
        used = [-1.0]

        def is_resting() -> bool:
            used.append(cpu_seconds(pids))
            return used[-1] - used[-2] < 0.015

        wait_until(is_resting, REST_SECONDS, step=0.1)

    def checked_events(self) -> int | None:
        """The number of stored events, which must be that of the acknowledged ones. None if it cannot be read."""
        stored = self.server.rows(self.side.table) if self.server else self.stored
        if stored not in (None, self.acknowledged):
            raise Problem(f"{self.side.label} acknowledged {self.acknowledged:,} events, but stores {stored:,}")
        return stored

    def writers(self) -> list[int]:
        if not self.server:
            return [self.worker.pid]
        server = int(self.server.pid or 0)
        return [server, *map(int, pathlib.Path(f"/proc/{server}/task/{server}/children").read_text("ascii").split())]

    def syncs_for_an_event(self) -> float | None:
        """Calls of fsync and fdatasync for each event, one at a time. A store that answers before its event is on disk
        has less than one. None if there is no strace, or it may not look at the store."""
        if not shutil.which("strace"):
            return None
        trace = self.worker.log.with_suffix(".strace")
        argv = ["strace", "-f", "-e", "trace=fsync,fdatasync", "-o", str(trace)]
        writers = self.writers()
        for pid in writers:
            argv += ["-p", str(pid)]
        strace = subprocess.Popen(argv, stderr=subprocess.PIPE, text=True)
        assert strace.stderr
        try:
            if not all("attached" in strace.stderr.readline() for _ in writers):
                return None
            told = self.ask(self.side.works[-1], 1, SYNCS_SECONDS)
        finally:
            strace.send_signal(signal.SIGINT)
            strace.communicate()
        syncs = len(re.findall(r"^\d+ +f(?:data)?sync\(", trace.read_text("ascii"), re.MULTILINE))
        return syncs / max(told["count"], 1)
