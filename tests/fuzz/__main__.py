"""Fuzzes the framework's parsers with libFuzzer and AddressSanitizer, one after the other.

A crash, a leak, a hang, a large allocation or a failed round trip is a finding. Its input and the log stay in the
build's tests/fuzz/results. DAYBOOK_BUILD names the build; the default is build/asan.
"""

import argparse
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import time

from stack.base import BUILDS, say
from tests import ROOT, users_path

BUILD = ROOT / (os.environ.get("DAYBOOK_BUILD") or BUILDS / "asan")
LIMITS = ["-max_len=65536", "-timeout=20", "-malloc_limit_mb=64", "-rss_limit_mb=1024"]
SANITIZERS = {"ASAN_OPTIONS": "quarantine_size_mb=64", "UBSAN_OPTIONS": "print_stacktrace=1"}
PROGRESS_SECONDS = 30
STATUS = re.compile(r"^#(\d+)\s+\w+\s+cov: (\d+) .*\n", re.MULTILINE)


def progress_in(log: str) -> str:
    found = STATUS.findall(log)
    return "{:,} executions, {:,} edges".format(*map(int, found[-1])) if found else "no executions"


def run(program: pathlib.Path, parser: str, options: list[str], log: pathlib.Path) -> int:
    """Runs the program in a new folder, where it writes its seeds to corpus/. Returns its exit code."""
    environment = os.environ | {name: f"{ours}:{os.environ.get(name, '')}" for name, ours in SANITIZERS.items()}
    started = time.monotonic()
    with (tempfile.TemporaryDirectory(prefix="daybook-fuzz.") as folder, log.open("wb") as output,
          subprocess.Popen([str(program), f"--parser={parser}", *LIMITS, *options], cwd=folder, env=environment,
                           stdin=subprocess.DEVNULL, stdout=output, stderr=output) as process):
        try:
            while True:
                try:
                    return process.wait(PROGRESS_SECONDS)
                except subprocess.TimeoutExpired:
                    progress = progress_in(log.read_text("utf-8", "replace"))
                    say(f"{parser}: {time.monotonic() - started:.0f} s, {progress}")
        finally:
            process.kill()


def passes(parser: str, given: argparse.Namespace) -> bool:
    """Fuzzes one parser, or repeats one input, and prints the result."""
    program = given.program.resolve()
    results = program.parent / "results"
    results.mkdir(exist_ok=True)
    options = [f"-artifact_prefix={results}/{parser}-", f"-seed={given.seed}", "-entropic_scale_per_exec_time=1"]
    if given.input:
        options.append(str(given.input.resolve()))
    else:
        options += [f"-max_total_time={given.seconds}" if given.seconds else "-runs=0", "corpus"]
    log = results / f"{parser}.log"
    code = run(program, parser, options, log)
    text = log.read_text("utf-8", "replace")
    if code == 0:
        say(f"{parser}: passed" + ("" if given.input else f", {progress_in(text)}"))
        return True
    print(STATUS.split(text)[-1], flush=True)
    seed = re.search(r"^INFO: Seed: (\d+)", text, re.MULTILINE)
    say(f"{parser}: failed with exit code {code}{f' and --seed {seed[1]}' if seed else ''}. The log is {log}")
    if kept := re.findall(r"Test unit written to (.+)", text):
        command = ["python3", "-m", "tests.fuzz", parser, "--program", str(program), "--input", kept[-1]]
        say(f"Repeat it with: {shlex.join(command)}")
    return False


def main() -> int:
    usage = argparse.ArgumentParser(prog="python3 -m tests.fuzz", description=__doc__)
    usage.add_argument("parsers", nargs="*", metavar="PARSER", help="default: all")
    usage.add_argument("--list", action="store_true", help="print the parsers' names")
    usage.add_argument("--seconds", type=int, default=300, metavar="N",
                       help="for each parser (default: 300); 0 runs only the seeds")
    usage.add_argument("--seed", type=int, default=0, metavar="N", help="of the mutations (default: random)")
    usage.add_argument("--input", type=users_path, metavar="FILE", help="run one PARSER on only this input")
    usage.add_argument("--program", type=users_path, metavar="FILE", default=BUILD / "tests/fuzz/daybook_fuzz",
                       help="use this daybook_fuzz instead of the build's")
    given = usage.parse_intermixed_args()
    if given.seconds < 0:
        usage.error("--seconds must not be negative")
    if given.input and (len(given.parsers) != 1 or not given.input.is_file()):
        usage.error("--input needs an existing file and exactly one PARSER")
    if not given.program.is_file():
        usage.error(f"{given.program} is missing. Build it with: ./dev build --asan daybook_fuzz")
    known = subprocess.check_output([given.program.resolve(), "--list"], text=True).split()
    if given.list:
        print(*known, sep="\n")
        return 0
    if unknown := [name for name in given.parsers if name not in known]:
        usage.error(f"unknown parser {unknown[0]}. Choose from: {', '.join(known)}")
    chosen, failed = given.parsers or known, []
    for number, parser in enumerate(chosen, 1):
        say(f"[{number}/{len(chosen)}] {parser}")
        if not passes(parser, given):
            failed.append(parser)
    say(f"Failed: {', '.join(failed)}" if failed else "No findings.")
    return 1 if failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
