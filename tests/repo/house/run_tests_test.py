"""Tests of run_tests.py and of what totals.py says of it, on small CTest projects.

Run by ctest; by hand: python3 -m tests.repo.house.run_tests_test
"""

import json
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest

from tests import ROOT
from tests.data_fault import data_fault

START = [sys.executable, str(ROOT / "tests/start.py")]
# Fails the first time, or the first few times. The folder counts how often it ran.
FAILS_ONCE = "echo x >> runs; test $(wc -l < runs) -gt 1 || { echo the first time; exit 1; }"
FAILS = "echo x >> runs; echo always; exit 1"


class RunTestsTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.build = pathlib.Path(folder.name)

    def run_tests(self, tests, *options):
        """Runs shell commands by their test's names. Each has a folder of its own."""
        lines = []
        for name, command in tests.items():
            folder = self.build / name
            folder.mkdir(parents=True)
            (folder / "run.sh").write_text(command)
            lines.append(f'add_test([=[{name}]=] sh run.sh)\n'
                         f'set_tests_properties([=[{name}]=] PROPERTIES WORKING_DIRECTORY [=[{folder}]=])\n')
        (self.build / "CTestTestfile.cmake").write_text("".join(lines))
        return subprocess.run([*START, "tests.repo.house.run_tests", self.build, *options], capture_output=True,
                              text=True, timeout=100, check=False)

    def runs_of(self, name):
        return len((self.build / name / "runs").read_text().splitlines())

    def totals(self):
        done = subprocess.run([*START, "tests.repo.house.totals", self.build], capture_output=True, text=True,
                              check=False)
        return done.returncode, done.stdout.splitlines()

    def verdicts(self):
        return json.loads((self.build / "verdicts.json").read_text())

    def test_what_passes_when_it_is_repeated_is_unstable_and_no_failure(self):
        name = 'A/B.Fails+once/x  # GetParam() = "x y"'  # as GoogleTest names them
        done = self.run_tests({"good": "true", name: FAILS_ONCE}, "--", "--parallel", "2")
        self.assertEqual(done.returncode, 0, done.stdout)
        code, lines = self.totals()
        self.assertEqual((code, lines[-1]), (0, "2 passed, 0 failed"))
        (line,) = [line for line in lines if line.startswith(f"unstable: {name} ")]
        self.assertIn("the first time", pathlib.Path(line.rpartition(" ")[2]).read_text())

    def test_what_fails_three_times_is_broken(self):
        self.assertEqual(self.run_tests({"bad": FAILS, "good": "true"}).returncode, 8)
        self.assertEqual(self.runs_of("bad"), 3)
        code, lines = self.totals()
        self.assertEqual((code, lines[-2:]), (1, ["failed tests: bad", "1 passed, 1 failed"]))
        self.assertIn("    always", lines)

    def test_a_failures_output_is_kept_though_a_later_test_lists_all_tests(self):
        labels = " ".join([*START, "tests.repo.house.labels", ".."])
        self.run_tests({"bad": "echo the reason; kill -ABRT $$", "labels": labels})
        self.assertIn("the reason", (self.build / self.verdicts()["outputs"]["bad"]).read_text())

    def test_lost_data_a_crash_and_a_sanitizers_report_are_never_repeated(self):
        final = {
            "lost": f"seq 100000; echo '{data_fault('an event is missing')}'; exit 1",
            "aborted": "kill -ABRT $$",
            "crashed": "kill -SEGV $$",
            "broken_invariant_of_a_child": "echo 'a.cc:1: invariant broken: x'; exit 1",
            "crashed_child": "echo 'service died with <Signals.SIGSEGV: 11>'; exit 1",
            "address": "echo '==1==ERROR: AddressSanitizer: heap-use-after-free'; exit 1",
            "thread": "echo 'WARNING: ThreadSanitizer: data race'; exit 66",
            "undefined": "echo 'a.cc:1: runtime error: signed integer overflow'; exit 1",
        }
        done = self.run_tests({name: "echo x >> runs\n" + command for name, command in final.items()})
        self.assertEqual(done.returncode, 8)
        for name in final:
            self.assertEqual(self.runs_of(name), 1, name)
        code, lines = self.totals()
        self.assertEqual((code, lines[-1]), (1, f"0 passed, {len(final)} failed"))
        self.assertTrue(any("not repeated: a data fault" in line for line in lines))
        self.assertIn("    DATA FAULT: an event is missing", lines)

    def test_lost_data_found_by_the_repetition_ends_it(self):
        self.run_tests({"bad": "echo x >> runs; test $(wc -l < runs) -lt 2 || echo 'DATA FAULT: x'; exit 1"})
        self.assertEqual(self.runs_of("bad"), 2)

    def test_a_killed_child_may_be_what_a_test_wants(self):
        self.run_tests({"bad": "echo x >> runs; echo 'died with <Signals.SIGKILL: 9>'; exit 1"})
        self.assertEqual(self.runs_of("bad"), 3)

    def test_of_many_failures_none_is_repeated(self):
        done = self.run_tests({f"bad{n}": FAILS for n in range(11)})
        self.assertEqual(done.returncode, 8)
        self.assertIn("11 tests failed, more than 10", done.stdout)
        self.assertEqual(self.runs_of("bad0"), 1)

    def test_what_has_no_time_left_is_named_and_no_failure(self):
        tests = {"slow": "sleep 600", "late": "true"}
        done = self.run_tests(tests, "--until", str(time.time() + 3), "--", "--parallel", "1")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertEqual(sorted(self.verdicts()["skipped"]), ["late", "slow"])
        self.assertEqual(self.totals()[1][-1], "0 passed, 0 failed")

    def test_no_executed_test_at_all_is_a_failure(self):
        self.assertEqual(self.run_tests({"good": "true"}, "--until", "1").returncode, 0)
        self.assertEqual(self.verdicts()["skipped"], ["good"])
        self.assertEqual(self.totals()[0], 1)
        self.assertNotEqual(self.run_tests({}).returncode, 0)


if __name__ == "__main__":
    sys.exit(unittest.main(verbosity=2))
