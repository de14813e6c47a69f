"""Runs a JVM until its JIT compiler has finished and its rate is steady."""

import dataclasses
import statistics
import time
from collections.abc import Callable, Mapping, Sequence

Told = Mapping[str, float]

IN_FLIGHT = 256
ALONE_SECONDS = 2
WINDOW_SECONDS = 1
WINDOWS = 3  # so many are compared with as many before them
GAIN_MAX = 1.03
COMPILING_MAX = 0.1  # of the time
SECONDS_MAX = 180


@dataclasses.dataclass(frozen=True)
class WarmUp:
    seconds: float
    is_steady: bool


def is_steady(windows: Sequence[Told]) -> bool:
    if len(windows) < 2 * WINDOWS:
        return False
    before, last = windows[-2 * WINDOWS:-WINDOWS], windows[-WINDOWS:]
    gain = statistics.median(one["per_second"] for one in last) / statistics.median(one["per_second"] for one in before)
    compiling = last[-1]["compiler_seconds"] - before[-1]["compiler_seconds"]
    return gain <= GAIN_MAX and compiling <= COMPILING_MAX * WINDOWS * (ALONE_SECONDS + WINDOW_SECONDS)


def run(ask: Callable[[str, int, float], Told]) -> WarmUp:
    began = time.monotonic()
    windows: list[Told] = []
    while not is_steady(windows) and time.monotonic() - began < SECONDS_MAX:
        ask("warm", 1, ALONE_SECONDS)  # This takes other branches, and leaves a core to the compiler.
        windows.append(ask("warm", IN_FLIGHT, WINDOW_SECONDS))
    return WarmUp(time.monotonic() - began, is_steady(windows))
