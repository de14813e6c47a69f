"""Runs CTest, and runs each test that failed again by itself: is it broken, or only unstable?

usage: run_tests.py BUILD-FOLDER [--results FOLDER] [--until SECONDS-SINCE-1970] [-- CTEST-OPTIONS…]

A test that fails runs again with no other test next to it, up to twice. If it passes then, it is unstable: the run does
not fail, but the report names the test. A test is never repeated if it found a data fault (tests/data_fault.py),
crashed, or has a sanitizer's report in its output. If more than 10 tests fail, something is broken, and none is
repeated. Repeating ends 10 minutes after the first run. FOLDER/failures/ keeps what each test printed when it
failed.

--until: no test starts after this moment, and those that are running are cut off. Neither is a failure.

FOLDER/verdicts.json says all this to totals.py, which reports it. FOLDER is BUILD-FOLDER unless --results is given.
"""

import argparse
import dataclasses
import json
import pathlib
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Sequence

REPEATED_MAX = 10  # failed tests
REPEATS = 2
REPEATING_SECONDS_MAX = 600
STOP_SECONDS = 3  # CTest counts its stop time in whole seconds
TESTS_FAILED = 8  # CTest's exit code for it

NOT_REPEATED = {
    "a data fault": re.compile(r"^\s*DATA FAULT: ", re.MULTILINE),
    "a sanitizer's report": re.compile(r"ERROR: \w+Sanitizer|WARNING: ThreadSanitizer|runtime error: "),
    "a crash": re.compile(r"invariant broken: |terminate called |died with <Signals\.SIG(?!KILL|TERM|INT)"),
}
# What CTest says of a test that ended by itself, or took too long. All else is a crash, or a test that did not start.
ENDED = ("Failed", "Timeout")

START = re.compile(r"^ *Start +(\d+): ")
TIMEOUT = re.compile(r"Test +#(\d+): .*\*\*\*Timeout")
HEADING = "The following tests "
FAILED_HEADING = "The following tests FAILED:"
FAILED = re.compile(r"^\t *(\d+) - (.+?) \(([^()]+)\)")
LISTED = re.compile(r"^ *Test +#(\d+): (.+)$", re.MULTILINE)


@dataclasses.dataclass
class Failure:
    name: str
    how: str  # in CTest's words
    output: str
    was_cut_off: bool  # when the time for all tests was over, not by a limit of its own

    def why_not_repeated(self) -> str:
        if self.how not in ENDED:
            return f"a crash, or it did not start ({self.how})"
        return next((why for why, pattern in NOT_REPEATED.items() if pattern.search(self.output)), "")


@dataclasses.dataclass
class Outcome:
    code: int
    failures: list[Failure]
    started: set[str]  # numbers of tests


@dataclasses.dataclass
class Verdicts:
    unstable: list[str] = dataclasses.field(default_factory=list)
    failed: dict[str, str] = dataclasses.field(default_factory=dict)  # name: why that is final
    skipped: list[str] = dataclasses.field(default_factory=list)  # because the time was over
    outputs: dict[str, str] = dataclasses.field(default_factory=dict)  # name: its failed output, relative to FOLDER

    def write(self, results: pathlib.Path) -> None:
        (results / "verdicts.json").write_text(json.dumps(dataclasses.asdict(self), indent=1), "utf-8")


def whole_output(build: pathlib.Path, name: str) -> str:
    """What the test printed in the last run of CTest, whose other results hold only the first part of a long output."""
    log = (build / "Testing" / "Temporary" / "LastTest.log").read_text("utf-8", "replace")
    about = log.partition(f'\n"{name}" start time: ')[2].partition(f'\n"{name}" end time: ')[0]
    return about.partition("\nOutput:\n")[2].partition("\n")[2].rpartition("<end of output>")[0]


def run_ctest(build: pathlib.Path, options: Sequence[str], until: float | None) -> Outcome:
    """Runs CTest, and shows what it prints."""
    command = ["ctest", "--test-dir", str(build), "--output-on-failure", "--no-tests=error", *options]
    if until is not None:
        command += ["--stop-time", time.strftime("%H:%M:%S", time.localtime(until))]
    failed: list[re.Match[str]] = []
    started: set[str] = set()
    cut_off: set[str] = set()
    is_failed = False
    ctest = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    with ctest:
        assert ctest.stdout is not None
        for line in ctest.stdout:
            print(line, end="", flush=True)
            timeout = TIMEOUT.search(line)
            if timeout and until is not None and time.time() > until - STOP_SECONDS:
                cut_off.add(timeout[1])
            if start := START.match(line):
                started.add(start[1])
            if line.startswith(HEADING):
                is_failed = line.startswith(FAILED_HEADING)
                failed = []  # what came before was the output of a test
            elif is_failed and (one := FAILED.match(line)):
                failed.append(one)
    failures = [Failure(one[2], one[3], whole_output(build, one[2]), one[1] in cut_off) for one in failed]
    return Outcome(ctest.returncode, failures, started)


def not_started(build: pathlib.Path, options: Sequence[str], started: set[str]) -> list[str]:
    command = ["ctest", "--test-dir", str(build), "--show-only", *options]
    listed = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    return [name for number, name in LISTED.findall(listed) if number not in started]


def escaped(name: str) -> str:
    return re.sub(r"([.\[\]*+?^$()|\\])", r"\\\1", name)


def keep(results: pathlib.Path, failure: Failure, verdicts: Verdicts) -> None:
    """Adds what the test printed to its file."""
    file = results / "failures" / (re.sub(r"[^\w.-]", "_", failure.name) + ".txt")
    file.parent.mkdir(exist_ok=True)
    with file.open("a", encoding="utf-8") as output:
        output.write(f"=== {failure.name}: {failure.how}\n{failure.output}\n")
    verdicts.outputs[failure.name] = str(file.relative_to(results))


def repeat(build: pathlib.Path, results: pathlib.Path, failure: Failure, until: float, verdicts: Verdicts) -> str:
    """Runs the test again. Gives "" if it passes, else why it counts as failed."""
    for attempt in range(1, REPEATS + 1):
        if time.time() >= until:
            return "no time was left to repeat it"
        print(f"\n=== {failure.name} failed: again by itself, {attempt} of {REPEATS}", flush=True)
        again = run_ctest(build, ["--tests-regex", f"^{escaped(failure.name)}$"], until)
        if again.code == 0:
            return ""
        for one in again.failures:
            keep(results, one, verdicts)
            if why := one.why_not_repeated():
                return f"{why}, when it was repeated"
    return f"it failed {REPEATS + 1} times"


def judge(build: pathlib.Path, results: pathlib.Path, failures: Sequence[Failure], verdicts: Verdicts) -> None:
    """Repeats what may be repeated."""
    until = time.time() + REPEATING_SECONDS_MAX
    if len(failures) > REPEATED_MAX:
        print(f"\n=== {len(failures)} tests failed, more than {REPEATED_MAX}: something is broken, none is repeated")
    for failure in failures:
        keep(results, failure, verdicts)
        why = failure.why_not_repeated()
        if not why and len(failures) > REPEATED_MAX:
            why = f"more than {REPEATED_MAX} tests failed"
        why = f"not repeated: {why}" if why else repeat(build, results, failure, until, verdicts)
        if why:
            verdicts.failed[failure.name] = why
        else:
            verdicts.unstable.append(failure.name)


def run(build: pathlib.Path, results: pathlib.Path, options: Sequence[str], until: float | None) -> int:
    shutil.rmtree(results / "failures", ignore_errors=True)
    junit = results / "test-results.xml"
    junit.unlink(missing_ok=True)
    verdicts = Verdicts()
    outcome = Outcome(0, [], set())
    if until is None or until > time.time() + 1:  # CTest would take a stop time within this second for tomorrow's
        outcome = run_ctest(build, ["--output-junit", str(junit.resolve()), *options], until)
    if until is not None and until <= time.time() + STOP_SECONDS:
        verdicts.skipped = not_started(build, options, outcome.started)
        verdicts.skipped += [failure.name for failure in outcome.failures if failure.was_cut_off]
    verdicts.write(results)  # so that the failures are reported even if this is killed while it repeats them
    judge(build, results, [failure for failure in outcome.failures if not failure.was_cut_off], verdicts)
    verdicts.write(results)
    if verdicts.failed:
        return TESTS_FAILED
    return 0 if outcome.failures or verdicts.skipped else outcome.code


def main(arguments: Sequence[str]) -> int:
    end = arguments.index("--") if "--" in arguments else len(arguments)
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--results", type=pathlib.Path)
    parser.add_argument("--until", type=float)
    mine = parser.parse_args(arguments[:end])
    return run(mine.build, mine.results or mine.build, arguments[end + 1 :], mine.until)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
