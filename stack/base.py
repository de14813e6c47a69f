"""What every module here needs: where things lie, errors that name the next step, free ports, waiting."""

import contextlib
import fcntl
import os
import pathlib
import random
import socket
import sys
import tempfile
import time
from collections.abc import Sequence

ROOT = pathlib.Path(__file__).resolve().parents[1]
HOST = "127.0.0.1"
BUILDS = ROOT / (os.environ.get("DAYBOOK_BUILDS") or "build")  # ./dev sets build/conda for conda-forge's libraries
RELEASE = BUILDS / "release"
BUILD = ROOT / (os.environ.get("DAYBOOK_BUILD") or RELEASE)  # ./dev sets the build that its command uses
CACHE = ROOT / "build" / "stack-cache"  # what is fetched or made once: jars, environments, class-data archives


class Problem(Exception):
    """What went wrong and what to do next, fit to be shown to a person."""

    def __init__(self, what, next_step=""):
        super().__init__(f"{what}\n{next_step}".rstrip())


def say(text):
    print(f"==> {text}", file=sys.stderr, flush=True)


@contextlib.contextmanager
def locked(name):
    """One process at a time: tests that run side by side fill the cache once."""
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / f"{name}.lock", "w", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


@contextlib.contextmanager
def scratch_folder(prefix):
    """A temporary folder in TMPDIR, or else in build/. PostgreSQL can enter it, even if it runs as another user."""
    (ROOT / "build").mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=prefix, dir=os.environ.get("TMPDIR") or ROOT / "build") as folder:
        os.chmod(folder, 0o711)
        yield pathlib.Path(folder)


def replace_text(file, text):
    """Another process reads the old text or the new one, and never a part."""
    scratch = file.with_name(f"{file.name}.{os.getpid()}")
    scratch.write_text(text, "utf-8")
    scratch.replace(file)


def first_ephemeral_port():
    try:
        return int(pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text("ascii").split()[0])
    except (OSError, ValueError, IndexError):
        return 32768


def is_free(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((HOST, port))
        except OSError:
            return False
    return True


def free_ports(count):
    """Ports nobody listens on, from below the range the kernel gives to outgoing connections: one of those must not
    take a port while the process that listens on it is being restarted."""
    first, last = 10240, max(first_ephemeral_port() - 1, 12000)
    found, rng = [], random.SystemRandom()
    for _ in range(1000):
        port = rng.randint(first, last)
        if port not in found and is_free(port):
            found.append(port)
        if len(found) == count:
            return found
    raise Problem(f"no {count} free ports between {first} and {last} on {HOST}", "Stop the program that listens there.")


def accepts(port):
    with socket.socket() as probe:
        probe.settimeout(1)
        return probe.connect_ex((HOST, port)) == 0


def wait_until(is_so, seconds, step=0.05):
    """Returns the first true result of is_so(), or False when the time is over."""
    deadline = time.monotonic() + seconds
    while not (result := is_so()):
        if time.monotonic() > deadline:
            return False
        time.sleep(step)
    return result


def shared_length(one: Sequence[object], other: Sequence[object]) -> int:
    """The length of the longest prefix that both have."""
    shorter = min(len(one), len(other))
    return next((at for at in range(shorter) if one[at] != other[at]), shorter)
