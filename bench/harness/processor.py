"""How much of the processors a program has used."""

import contextlib
import os
import pathlib
from collections.abc import Collection

from stack.base import wait_until

TICKS = os.sysconf("SC_CLK_TCK")


def cpu_seconds(pids: Collection[int]) -> float:
    """Of these processes and all below them, ended ones included. Processes of the kernel have no share in it."""
    parents: dict[int, int] = {}
    used: dict[int, int] = {}
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        try:
            fields = stat.read_text("utf-8", "replace").rpartition(")")[2].split()
        except OSError:
            continue
        pid = int(stat.parent.name)
        parents[pid] = int(fields[1])
        used[pid] = sum(int(field) for field in fields[11:15])

    def is_below(pid: int) -> bool:
        while pid in parents:
            if pid in pids:
                return True
            pid = parents[pid]
        return False

    return sum(ticks for pid, ticks in used.items() if is_below(pid)) / TICKS


def thread_seconds(pids: Collection[int]) -> dict[str, float]:
    """The CPU time of these processes' running threads, by thread name."""
    used: dict[str, float] = {}
    for pid in pids:
        for stat in pathlib.Path(f"/proc/{pid}/task").glob("*/stat"):
            try:
                name, _, fields = stat.read_text("utf-8", "replace").partition("(")[2].rpartition(")")
            except OSError:
                continue
            seconds = sum(map(int, fields.split()[11:13])) / TICKS
            with contextlib.suppress(OSError):  # ticks are too coarse for many threads that each do little
                seconds = int(stat.with_name("schedstat").read_text("ascii").split()[0]) / 1e9 or seconds
            used[name] = used.get(name, 0) + seconds
    return used


class Meter:
    """Charges processes for their background work too, including what they do between two measurements."""

    def __init__(self, pids: Collection[int]) -> None:
        self.pids = pids
        self.used = cpu_seconds(pids)

    def lap(self) -> float:
        """CPU seconds since the last call."""
        before, self.used = self.used, cpu_seconds(self.pids)
        return self.used - before


def busy_seconds() -> float:
    """Of all processes and the kernel, since the machine started."""
    user, nice, system, _, _, *interrupts = map(int, pathlib.Path("/proc/stat").read_text("ascii").split()[1:9])
    return (user + nice + system + sum(interrupts)) / TICKS


def await_idle(pid: int) -> float:
    """Waits until the process has rested for a second, and returns its CPU seconds since its start."""
    used = [-1.0]

    def is_idle() -> bool:
        used.append(cpu_seconds({pid}))
        return used[-1] - used[-2] < 0.03

    wait_until(is_idle, 600, step=1)
    return used[-1]
