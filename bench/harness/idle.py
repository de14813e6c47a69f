"""Waits until nothing is left to do of what was measured last."""

import pathlib
import time

LOOK_SECONDS = 0.2
BUSY = 0.1  # of all processors
WAIT_SECONDS = 30


def await_idle() -> None:
    """Returns when the machine has been idle for a moment, or after 30 s: stores and brokers write files for a while
    after their last command, and would slow down what is measured next."""
    quiet = 0
    end = time.monotonic() + WAIT_SECONDS
    before = _times()
    while quiet < 3 and time.monotonic() < end:
        time.sleep(LOOK_SECONDS)
        now = _times()
        busy, total = now[0] - before[0], now[1] - before[1]
        quiet = quiet + 1 if busy <= BUSY * total else 0
        before = now


def _times() -> tuple[int, int]:
    """Ticks in which processors had something to do, and all ticks."""
    ticks = [int(field) for field in pathlib.Path("/proc/stat").read_text().split("\n", 1)[0].split()[1:9]]
    idle = ticks[3] + ticks[4]
    return sum(ticks) - idle, sum(ticks)
