"""Daybook and its peers: how each is built and started, and what it promises when it answers."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import signal
import subprocess

from bench.harness.worker import Worker
from stack.base import HOST, ROOT, Problem
from stack.postgres import USER, Postgres

PACKAGE = ROOT / "bench" / "peers"
FILL_SECONDS = 240
SYNCS_SECONDS = 0.3
DATABASE = "peers"


@dataclasses.dataclass(frozen=True)
class Side:
    name: str  # also of its program, and of the feature in Cargo.toml
    label: str
    durable: str  # what is on disk when it answers
    works: tuple[str, ...] = ("command", "append")


DAYBOOK = Side("daybook", "Daybook", "the event and the command's outcome, in one synced batch", ("command",))
PEERS = (
    Side("tephra", "tephra", "the event; the index is not synced and is rebuilt after a crash"),
    Side("umadb", "UmaDB's core", "the event and its index entries, then the page that references them: two fsyncs"),
    Side("varvedb", "VarveDB", "the event and its index entries: one LMDB transaction per event"),
    Side("postgres", "PostgreSQL table", "the row and its index entries, in the write-ahead log"),
)
WORKS = {"command": "load, decide, append", "append": "append only"}


def build(side: Side, target: pathlib.Path) -> pathlib.Path:
    """The program of a peer."""
    if not shutil.which("cargo"):
        raise Problem("cargo is not installed", "Install Rust 1.95 or later, with rustup or from conda-forge (rust).")
    argv = ["cargo", "build", "--quiet", "--release", "--locked", "--features", side.name, "--bin", side.name]
    done = subprocess.run(argv, cwd=PACKAGE, env={**os.environ, "CARGO_TARGET_DIR": str(target)}, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    if done.returncode != 0:
        raise Problem(f"the build failed: {first_error(done.stdout)}", f"Run this in {PACKAGE}: {' '.join(argv)}")
    return target / "release" / side.name


def first_error(said: str) -> str:
    lines = [line for line in said.splitlines() if line.strip()]
    return next((line for line in lines if line.startswith("error")), lines[-1] if lines else "no output")


class Running:
    """A side that is ready to be measured, and the processes that write for it."""

    def __init__(self, side: Side, program: pathlib.Path, scratch: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self.side = side
        directory = scratch / side.name
        directory.mkdir(parents=True)
        place: object = directory
        self.server: Postgres | None = None
        if side.name == "postgres":
            self.server = Postgres(directory)
            stack.callback(self.server.remove)
            self.server.start()
            self.server.ensure_database(DATABASE)
            place = f"host={HOST} port={self.server.port} user={USER} dbname={DATABASE}"
        argv = [program, f"--directory={directory}"] if side is DAYBOOK else [program, place]
        self.worker = stack.enter_context(Worker(argv, scratch / f"{side.name}.log"))
        self.worker.reach("ready", FILL_SECONDS)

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
            told = self.worker.ask(self.side.works[-1], 1, SYNCS_SECONDS)
        finally:
            strace.send_signal(signal.SIGINT)
            strace.communicate()
        syncs = len(re.findall(r"^\d+ +f(?:data)?sync\(", trace.read_text("ascii"), re.MULTILINE))
        return syncs / max(told["count"], 1)
