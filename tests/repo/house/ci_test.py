"""Tests of .ci/run with a stand-in for ./dev. Run by ctest; by hand: python3 tests/repo/house/ci_test.py"""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
from tests import ROOT

# Notes how it was called, and leaves CTest's results as told.
FAKE_DEV = """#!/bin/bash
echo "$*" >> calls
[[ $DAYBOOK_TEST_UNTIL -ge $EPOCHSECONDS || $1 != test ]] || exit 9
build=release
if [[ $* == *--rest* ]]; then build=release/rest; fi
if [[ $* == *--asan* ]]; then build=asan-core; fi
if [[ $* == *--tsan* ]]; then build=tsan-core; fi
mkdir -p build/$build
if [[ $1$2 == "$SLOW" ]]; then sleep 60; fi
if [[ $1 == test ]]; then
  echo "<testsuite><testcase name='${build#*/}' status='run'/>$EXTRA</testsuite>" > build/$build/test-results.xml
fi
if [[ $1$2 == "$BROKEN" ]]; then exit 8; fi
"""
FAKE_NEW_FILES = """import os, sys
print("new_files", *sys.argv[1:], file=open("calls", "a"))
sys.exit(os.environ.get("BROKEN") == "new_files")
"""
FAILED = "<testcase name='b' status='fail'><failure message=''/></testcase>"
EVERYTHING = ["test --retry", "test --rest --retry",
              "build --asan-core", "test --all --asan-core --retry -- --label-exclude ^slow$",
              "build --tsan-core", "test --all --tsan-core --retry -- --label-exclude ^slow$",
              "build --clang", "new_files"]


class CiTest(unittest.TestCase):
    def run_ci(self, **settings):
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            for name in (".ci", "tests/repo/house", "tests/repo/lint"):
                (root / name).mkdir(parents=True)
            for name in (".ci/run", "tests/repo/house/totals.py"):
                (root / name).write_text((ROOT / name).read_text())
            (root / "tests/repo/lint/new_files.py").write_text(FAKE_NEW_FILES)
            (root / "dev").write_text(FAKE_DEV)
            (root / "dev").chmod(0o755)
            (root / "calls").touch()
            env = {name: value for name, value in os.environ.items() if not name.startswith("DAYBOOK_CI_")}
            result = subprocess.run(["bash", str(root / ".ci/run")], env=env | settings, capture_output=True, text=True,
                                    stdin=subprocess.DEVNULL, timeout=60)
            return result, (root / "calls").read_text().splitlines()

    def test_it_runs_both_tiers_the_sanitizers_the_second_compiler_and_the_checks_of_new_files(self):
        result, calls = self.run_ci()
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        self.assertEqual(calls, EVERYTHING)
        self.assertEqual(result.stdout.splitlines()[-1], "4 passed, 0 failed")
        for stage in ("tests", "remaining tests", "AddressSanitizer", "ThreadSanitizer", "second compiler",
                      "new files"):
            self.assertRegex(result.stdout, rf"(?m)^{stage}: \d+ s; compiled \d+, found in the compiler's cache \d+$")

    def test_failed_tests_end_it_and_the_last_line_counts_them(self):
        result, calls = self.run_ci(BROKEN="test--retry", EXTRA=FAILED)
        self.assertEqual(result.returncode, 1)
        self.assertEqual(calls, EVERYTHING[:1])
        self.assertIn("tests failed with exit code 8", result.stdout)
        self.assertEqual(result.stdout.splitlines()[-1], "1 passed, 1 failed")

    def test_a_failure_in_the_second_tier_ends_it_too(self):
        result, calls = self.run_ci(BROKEN="test--rest")
        self.assertEqual((result.returncode, calls), (1, EVERYTHING[:2]))

    def test_a_build_or_a_check_that_fails_fails_it_though_all_tests_passed(self):
        for broken, by_hand in (("build--clang", "./dev build --clang"),
                                ("new_files", "python3 tests/repo/lint/new_files.py")):
            result, calls = self.run_ci(BROKEN=broken)
            self.assertEqual(result.returncode, 1)
            self.assertEqual(calls, EVERYTHING)
            self.assertIn(f"Again by hand: {by_hand}", result.stdout)

    def test_what_does_not_fit_is_named_and_is_no_failure(self):
        result, calls = self.run_ci(DAYBOOK_CI_SECONDS="20", SLOW="build--asan-core")
        self.assertEqual(result.returncode, 0, result.stdout)
        self.assertEqual(calls, EVERYTHING[:3])
        self.assertIn("AddressSanitizer: build: cut off, the time was over. By hand: ./dev build --asan-core",
                      result.stdout)
        self.assertIn("ThreadSanitizer: build: skipped, no time was left", result.stdout)

    def test_a_run_without_a_single_test_fails(self):
        result, calls = self.run_ci(DAYBOOK_CI_SECONDS="0")
        self.assertEqual((result.returncode, calls), (1, []))
        self.assertIn("remaining tests: skipped, no time was left", result.stdout)
        self.assertEqual(result.stdout.splitlines()[-1], "0 passed, 0 failed")

    def test_a_few_tests_can_be_run_alone(self):
        result, calls = self.run_ci(DAYBOOK_CI_TESTS="Store|Kill")
        self.assertEqual((result.returncode, calls), (0, ["test --retry -R Store|Kill"]))


if __name__ == "__main__":
    sys.exit(unittest.main(verbosity=1))
