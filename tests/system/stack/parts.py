"""What can happen to one part of the stack: it is killed, stands still, has a full disk, or is too slow."""

import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import threading
import time

from stack import web
from stack.base import Problem, wait_until


def enter_mounts_of_our_own():
    """Starts this program again where its mounts are seen by nobody else, and end with it."""
    if os.geteuid() != 0:
        raise Problem("only root can mount the disks that this test fills", "Run it as root.")
    if os.environ.get("DAYBOOK_OWN_MOUNTS") != "1":
        command = ["unshare", "--mount", "--propagation", "private", sys.executable, *sys.orig_argv[1:]]
        os.execvpe(command[0], command, {**os.environ, "DAYBOOK_OWN_MOUNTS": "1"})


class Disk:
    """`directory` is on a disk of its own. It is large, until it is made as small as what is on it:
    so no disk of the test can be full when it is not meant to be."""

    SIZE = 4 << 30  # takes no more memory than what is stored

    def __init__(self, directory):
        self.directory = directory
        directory.mkdir(parents=True, exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={self.SIZE},mode=755", "tmpfs", directory], check=True)

    def fill(self):
        """Leaves no byte free; again, if room was made meanwhile."""
        if not wait_until(lambda: self._resize(self._used()), 60, 0):
            raise Problem(f"{self.directory} grows faster than its disk can be made smaller")

    def make_room(self):
        self._resize(self.SIZE)

    def _used(self):
        now = os.statvfs(self.directory)
        return (now.f_blocks - now.f_bfree) * now.f_frsize

    def _resize(self, size):
        """Whether it could be done: not if more was stored meanwhile."""
        command = ["mount", "-o", f"remount,size={size}", self.directory]
        return subprocess.run(command, check=False, stderr=subprocess.DEVNULL).returncode == 0

    def unmount(self):
        subprocess.run(["umount", "--lazy", self.directory], check=True)


def pids_of(component):
    """The process and its children: PostgreSQL has many."""
    found = [component.pid]
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError, IndexError, ValueError):
            if int(stat.read_text("utf-8", "replace").rpartition(")")[2].split()[1]) == component.pid:
                found.append(int(stat.parent.name))
    return found


def signal_all(component, number):
    for pid in pids_of(component):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


@contextlib.contextmanager
def killed(component):
    component.stop(clean=False)
    try:
        yield
    finally:
        component.start()


@contextlib.contextmanager
def stopped(component):
    signal_all(component, signal.SIGSTOP)
    try:
        yield
    finally:
        signal_all(component, signal.SIGCONT)


@contextlib.contextmanager
def disk_full(component, disk):
    """Room is made at the end, and the process is restarted, as it asks for."""
    try:
        disk.fill()
        yield
    finally:
        component.stop(clean=False)
        disk.make_room()
        component.start()


@contextlib.contextmanager
def too_slow(component, stands, runs, works=0, responds=False):
    """It runs for a moment, stands for a longer one, and so on: as on a machine that is much too small. works: seconds
    of processor time that it gets each time, however busy this machine is. responds: each time, it also runs until
    its admin address has responded, so that it never looks dead, however many busy threads share that CPU time."""
    ending = threading.Event()
    pid = component.pid  # to look for children takes longer than it may run
    clock = (~pid << 3) | 2  # what clock_getcpuclockid(3) gives for a process: Python has no call for it

    def slow_down():
        while not ending.is_set():
            os.kill(pid, signal.SIGSTOP)
            ending.wait(stands)
            enough = time.clock_gettime(clock) + works
            os.kill(pid, signal.SIGCONT)
            ending.wait(runs)
            if responds:
                web.ask(f"http://{component.address('admin')}/readyz", seconds=5)
            while time.clock_gettime(clock) < enough and not ending.wait(0.001):
                pass

    thread = threading.Thread(target=slow_down, daemon=True)
    thread.start()
    try:
        yield
    finally:
        ending.set()
        thread.join()
