"""Measures CPU time, system calls and stored bytes, with the services at full speed."""

import collections
import contextlib
import ctypes
import pathlib
import re
import shutil
import subprocess
import time
from collections.abc import Sequence

from bench.counts.report import Figures, Parts
from bench.counts.service import Service
from stack.base import say

CALLS = ("futex", "epoll_wait", "epoll_ctl", "recvfrom", "recvmsg", "sendmsg", "sendto", "write", "fdatasync")


def process_us(service: Service) -> float:
    """CPU time so far, including that of threads that have ended."""
    clock = ctypes.c_int()
    ctypes.CDLL(None).clock_getcpuclockid(service.pid, ctypes.byref(clock))
    return time.clock_gettime_ns(clock.value) / 1000


def cpu_us(service: Service) -> Parts:
    """CPU time so far, by thread name."""
    used: Parts = collections.defaultdict(float)
    for task in pathlib.Path(f"/proc/{service.pid}/task").iterdir():
        with contextlib.suppress(OSError):
            used[service.thread_name(task.name)] += int((task / "schedstat").read_text("ascii").split()[0]) / 1000
    used["ended"] += process_us(service) - sum(used.values())
    return used


def timed_round(service: Service, steps: int) -> Parts:
    before = cpu_us(service)
    units = service.run(steps)
    service.settle()
    return {name: (used - before[name]) / units for name, used in cpu_us(service).items()}


def system_calls(service: Service, steps: int) -> Parts:
    if not shutil.which("perf"):
        say("system calls are not counted, because perf is not installed")
        return {}
    events = ",".join(["raw_syscalls:sys_enter", *(f"syscalls:sys_enter_{name}" for name in CALLS)])
    argv = ["perf", "stat", "-x,", "-e", events, "-p", str(service.pid), "--", "sh", "-c", "echo; read line"]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True) as perf:
        assert perf.stdout
        perf.stdout.readline()  # perf counts from now on
        units = service.run(steps)
        output = perf.communicate("\n")[1]
    calls = {name: int(count) / units for count, name in re.findall(r"^(\d+),,\w+:sys_enter_?(\w*)", output, re.M)}
    if "" not in calls:
        say(f"system calls are not counted. perf usually needs root for them, and reported:\n{output[:400]}")
        return {}
    total = calls.pop("")
    return {**calls, "other": total - sum(calls.values())}


def stored_bytes(service: Service) -> Parts:
    """The size of the table files, by folder. A restart moves the write-ahead logs into them."""
    with service.running():
        service.settle()
    sizes: Parts = collections.defaultdict(float)
    data = service.folder / "data"
    for path in data.rglob("*.sst"):
        sizes[path.relative_to(data).parts[0]] += path.stat().st_size / service.units
    return sizes


def measure(services: Sequence[Service], steps: int, rounds: int) -> dict[str, Figures]:
    """The services take turns, so that their CPU times can be compared. Each reports its median round."""
    table: dict[str, Figures] = {}
    with contextlib.ExitStack() as stack:
        for service in services:
            stack.enter_context(service.warmed())
        timed = [{service.work: timed_round(service, steps) for service in services} for _ in range(rounds)]
        for service in services:
            own = sorted((one[service.work] for one in timed), key=lambda parts: sum(parts.values()))
            table[service.work] = {"system calls": system_calls(service, steps), "CPU µs": own[rounds // 2]}
    for service in services:
        if service.workload.stores:
            table[service.work]["stored bytes"] = stored_bytes(service)
    return table
