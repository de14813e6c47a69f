"""Prints "N passed, N failed" from the CTest results of one or more build folders; exit code 1 unless all passed.

usage: totals.py BUILD-FOLDER…

Reads test-results.xml (ctest --output-junit) of each folder that has one, and the verdicts of run_tests.py on it. A
test is counted once by its name: failed if it failed or did not run in any folder, passed if it passed somewhere, else
skipped. An unstable test counts as passed, and one for which no time was left as skipped; both are named. If no test
passed, that is a failure. For each failed test it prints, by folder, the part of its output that tells why. The names
of all failed tests come again just above the total, in case only the end of a log is read.
"""

import json
import pathlib
import re
import sys
import xml.etree.ElementTree as xml

FAILED, SKIPPED, PASSED = "failed", "skipped", "passed"
LINES_MAX = 30  # of one failed test's output
NAMES_MAX = 10  # of the tests for which no time was left
REASON = re.compile(
    r": Failure$|^DATA FAULT: |ERROR: \w+Sanitizer|WARNING: ThreadSanitizer|runtime error: |^(FAIL|ERROR): "
)

# A frame of a sanitizer's stack, without its address: whose it is, and where. And the bytes around the address.
FRAME = re.compile(r"^( *#(\d+)) (?:0x[0-9a-f]+ (?:in )?)?(.*)$")
SHADOW = re.compile(r"^(=>|  )0x[0-9a-f]+:")
FIRST_FRAMES = 2  # shown whoever's they are: it may be memcpy that was called with what is wrong
FRAME_CHARACTERS_MAX = 160


def result_of(case):
    status = case.get("status", "")
    if case.find("failure") is not None or case.find("error") is not None:
        return FAILED
    if status == "run":
        return PASSED
    # CTest: "disabled" is the project's wish; "notrun" with a <skipped> message is SKIP_RETURN_CODE or a missing file.
    message = "" if case.find("skipped") is None else case.find("skipped").get("message", "")
    return SKIPPED if status == "disabled" or "SKIP" in message else FAILED


def cases_in(file):
    # What tests print is copied into the file as it is, and may hold what XML forbids.
    text = re.sub("[^\t\n\r\x20-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]", "?", file.read_text("utf-8", "replace"))
    return list(xml.fromstring(text.encode()).iter("testcase"))


def shortened(lines):
    """A sanitizer's report without what does not help: the frames of the libraries, addresses, the bytes around."""
    for line in lines:
        frame = FRAME.match(line)
        if frame is None:
            if not SHADOW.match(line):
                yield line
        elif int(frame[2]) < FIRST_FRAMES or not ("/usr/" in frame[3] or "(/lib" in frame[3]):
            text = frame[3]
            if len(text) > FRAME_CHARACTERS_MAX:  # the place stands at the end
                half = FRAME_CHARACTERS_MAX // 2
                text = f"{text[:half]} … {text[-half:]}"
            yield f"{frame[1]} {text}"


def verdicts_in(folder):
    """What run_tests.py wrote, or the same without anything in it."""
    file = pathlib.Path(folder) / "verdicts.json"
    if file.is_file():
        verdicts = json.loads(file.read_text("utf-8"))
        return verdicts | {"outputs": {name: file.parent / path for name, path in verdicts["outputs"].items()}}
    return {"unstable": [], "failed": {}, "skipped": [], "outputs": {}}


def results_of(cases, verdicts):
    results = {case.get("name"): result_of(case) for case in cases}
    results.update(dict.fromkeys(verdicts["unstable"], PASSED))
    results.update(dict.fromkeys(verdicts["skipped"], SKIPPED))
    return results


def print_verdicts(folder, verdicts):
    for name in sorted(verdicts["unstable"]):
        file = verdicts["outputs"][name]
        print(f"unstable: {name} failed, and then passed by itself. Output of the failure: {file}")
    skipped = verdicts["skipped"]
    if skipped:
        names = ", ".join(skipped[:NAMES_MAX]) + (", …" if len(skipped) > NAMES_MAX else "")
        print(f"no time was left for {len(skipped)} tests in {folder}: {names}")


def about_failure(case, verdicts):
    """Why it was not repeated, if it may have been; and the lines of its output that tell why it failed."""
    name = case.get("name")
    if name not in verdicts["failed"]:
        return "", telling_lines((case.findtext("system-out") or "").splitlines())
    file = verdicts["outputs"][name]
    lines = telling_lines(file.read_text("utf-8").splitlines())
    return f" ({verdicts['failed'][name]}; all output: {file})", lines


def telling_lines(lines):
    """All of GoogleTest's failed tests, without those that passed; where that is too long, from the first failure or
    sanitizer's report on; where there is neither, the end."""
    kept, current = [], []
    for line in lines:
        if line.startswith("[ RUN "):
            current = [line]
        elif line.startswith("[       OK ]"):
            current = []
        elif current:
            current.append(line)
            if line.startswith("[  FAILED  ]"):
                kept, current = kept + current, []
    kept = list(shortened(kept + current or lines))  # current: it ended inside that test
    if len(kept) <= LINES_MAX:
        return kept
    first = next((i for i, line in enumerate(kept) if REASON.search(line)), len(kept) - LINES_MAX)
    return kept[first : first + LINES_MAX] + [f"({LINES_MAX} of {len(kept)} lines at most)"]


def merge(all_results):
    """By name: failed anywhere is failed, else passed anywhere is passed."""
    merged = {}
    for results in all_results:
        for name, result in results.items():
            known = merged.get(name, SKIPPED)
            if FAILED in (known, result):
                merged[name] = FAILED
            elif PASSED in (known, result):
                merged[name] = PASSED
            else:
                merged[name] = SKIPPED
    return merged


def report(folders, checks):
    """Prints the report, and returns the numbers in its last line. `checks` adds the results of other work."""
    everything = [checks]
    reasons = {}
    for folder in folders:
        file, verdicts = pathlib.Path(folder) / "test-results.xml", verdicts_in(folder)
        cases = cases_in(file) if file.is_file() else []
        results = results_of(cases, verdicts)
        if not results:
            continue
        everything.append(results)
        for case in cases:
            name = case.get("name")
            if results[name] == FAILED:
                reasons.setdefault(name, []).append((folder, *about_failure(case, verdicts)))
        counts = [sum(r == kind for r in results.values()) for kind in (PASSED, FAILED, SKIPPED)]
        print(f"{folder}: {counts[0]} passed, {counts[1]} failed, {counts[2]} skipped")
        print_verdicts(folder, verdicts)
    merged = merge(everything)
    failed_names = sorted(name for name, result in merged.items() if result == FAILED)
    for name in failed_names:
        print(f"failed: {name}")
        for folder, why, lines in reasons.get(name, []):
            print(f"  in {folder}{why}:")
            for line in lines:
                print(f"    {line}")
    if failed_names:
        print("failed tests: " + ", ".join(failed_names))
    passed = sum(r == PASSED for r in merged.values())
    print(f"{passed} passed, {len(failed_names)} failed")
    return passed, len(failed_names)


def main(folders):
    passed, failed = report(folders, {})
    return 0 if passed and not failed else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
