"""Counts instructions in user space and allocations, by thread."""

import collections
import os
import pathlib
import re
import shutil
import subprocess

from bench.counts.report import Figures
from bench.counts.service import Service

ALLOCATOR = re.compile(r"operator new|(malloc|calloc|realloc|posix_memalign|aligned_alloc)$")


def read_profile(text: str) -> tuple[int, int]:
    """Returns the instructions and the allocations. An allocator that calls another one counts once."""
    instructions = allocations = 0
    current = {"ob": "", "fn": "", "cfn": ""}
    previous = ""
    for line in text.splitlines():
        key, _, value = line.partition("=")
        if key in current:
            current[key] = value
        elif key == "calls":
            is_nested = "jemalloc" in current["ob"] or ALLOCATOR.match(current["fn"])
            if ALLOCATOR.match(current["cfn"]) and not is_nested:
                allocations += int(value.split()[0])
        elif line[:1].isdigit() and previous != "calls":  # the line after a call has the callee's cost
            instructions += sum(map(int, line.split()[1:2]))
        previous = key
    return instructions, allocations


def tell(service: Service, *words: str) -> str:
    return subprocess.run(["vgdb", f"--pid={service.pid}", *words], check=True, capture_output=True, text=True).stdout


def count(service: Service, steps: int, keep: pathlib.Path | None) -> Figures:
    """Leaves the profiles in `keep`, if that is given."""
    # Valgrind runs one thread at a time. Batches stay large only on one core, and without preemption at wake-ups.
    wrapper = ["taskset", "-c", max(os.sched_getaffinity(0)), "chrt", "--batch", 0,
               "valgrind", "--tool=callgrind", "--instr-atstart=no", "--separate-threads=yes", "--compress-strings=no",
               "--compress-pos=no", f"--callgrind-out-file={service.folder}/profile"]
    with service.warmed(wrapper):
        tell(service, "instrumentation", "on")
        service.run(1)  # callgrind translates the code
        service.settle()
        tell(service, "zero")
        units = service.run(steps)
        service.settle()
        tell(service, "dump")
        tell(service, "instrumentation", "off")
        threads = re.findall(r"^Thread (\d+):.*lwpid (\d+)", tell(service, "v.info", "scheduler"), re.MULTILINE)
        names = {int(number): service.thread_name(thread) for number, thread in threads}
    figures: Figures = collections.defaultdict(lambda: collections.defaultdict(float))
    for path in service.folder.glob("profile.1-*"):
        text = path.read_text("utf-8", "replace")
        instructions, allocations = read_profile(text)
        if instructions == 0 or "observe::Metrics::Text" in text:  # that thread serves only this benchmark
            continue
        number = int(path.name.rpartition("-")[2])
        name = names.get(number, "ended")
        if name == "row-sample":  # its work depends on the time, and not on the units
            continue
        figures["in models" if name.startswith("p:") else "instructions"][name] += instructions / units
        figures["allocations"][name] += allocations / units
        if keep:
            shutil.copy(path, keep / re.sub(r"[^\w.-]+", "_", f"{service.work}.{name}.{number}"))
    return figures
