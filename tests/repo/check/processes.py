"""Executes one step as a process group, and ends the whole group when its time is over."""

import contextlib
import os
import pathlib
import signal
import subprocess
import time
from collections.abc import Callable

from stack.base import wait_until
from tests import ROOT

SECONDS_TO_EXIT = 10
POLL_SECONDS = 0.2
LOWEST_PRIORITY = 19


class OutOfTime(Exception):
    pass


def end_group(process: subprocess.Popen[bytes]) -> None:
    """Ninja and the test scripts stop their own children on SIGTERM, so they get time for that."""
    def is_gone() -> bool:
        process.poll()
        try:
            os.killpg(process.pid, 0)
        except ProcessLookupError:
            return True
        return False

    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGTERM)
        if not wait_until(is_gone, SECONDS_TO_EXIT):
            os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def lower_priority(process: subprocess.Popen[bytes]) -> None:
    """With autogroups, Linux shares the processors between sessions first, so the session needs the priority too."""
    with contextlib.suppress(OSError):  # the process has ended, or the kernel has no autogroups
        os.setpriority(os.PRIO_PGRP, process.pid, LOWEST_PRIORITY)
        pathlib.Path(f"/proc/{process.pid}/autogroup").write_text(str(LOWEST_PRIORITY), "ascii")


def execute(argv: list[str], deadline: Callable[[], float], is_background: bool = False, **environment: str) -> int:
    """`deadline` is called repeatedly, so another thread can end the step early."""
    if time.time() >= deadline():
        raise OutOfTime
    process = subprocess.Popen(argv, cwd=ROOT, env=os.environ | environment, stdin=subprocess.DEVNULL,
                               start_new_session=True)
    try:
        if is_background:
            lower_priority(process)
        while (left := deadline() - time.time()) > 0:
            with contextlib.suppress(subprocess.TimeoutExpired):
                return process.wait(min(left, POLL_SECONDS))
        raise OutOfTime
    finally:
        if process.returncode is None:
            end_group(process)
