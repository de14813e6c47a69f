"""Tests of .ci/run and ./dev check on a sample project. Run by ctest; by hand: python3 -m tests.repo.house.ci_test"""

import pathlib
import re
import shutil
import sys
import time
import unittest

from stack.base import wait_until
from stack.process import started_at
from tests.repo.check.sample_project import COVERED, MODULES, SECOND_TIER, SampleProjectTest

FIRST_TIER = ["test --retry", "test --first --retry -- -LE ^starter$"]
REQUIRED = ["fmt --check", "lint.py", "new_files.py --python", *FIRST_TIER, r"test --rest -R ^promise\. --retry",
            r"test --rest -R ^deployments\.with_copies$ --retry", r"test --rest -R ^random\. --retry"]
AFFECTED = ["build", r"test --rest -R ^(b\.page)$ --retry", "build", r"test --rest -R ^(a\.kafka)$ --retry"]
SANITIZERS = [call for preset in ("--tsan-core", "--asan-core") for module in ("tool", "http", "bus") for call in
              (f"build {preset} {module}_test", f"test {preset} --quick --in framework/daybook/{module} --retry")]
ROTATION = ["build --release daybook_installable",
            "build", r"test --rest --retry -- -R ^(a\.kafka)$", "build", r"test --rest --retry -- -R ^(b\.page)$",
            "build --tsan-core", "test --tsan-core --all --retry -- -LE ^slow$",
            "build --asan-core", "test --asan-core --all --retry -- -LE ^slow$",
            "build --release", "test --release --first --retry", "build --clang"]
IMPLICIT = "class {0} {{\n public:\n  {0}(int value);\n}};\n"
NULL_READ = "inline int {0}() {{\n  int* value = nullptr;\n  return *value;\n}}\n"


class StagesTest(SampleProjectTest):
    def ci(self, *options, **settings):
        return self.run_program("bash", ".ci/run", *options, **settings)

    def test_required_stages_come_first_and_only_they_run_again_on_the_same_content(self):
        code, output = self.ci()
        self.assertEqual((code, self.calls()), (0, REQUIRED + AFFECTED + SANITIZERS + ROTATION), output)
        self.assertEqual(output.splitlines()[-1], "32 passed, 0 failed")
        self.assertEqual(re.findall(r"\[1/1\] framework/daybook/(\w+)/code.cc: passed", output), sorted(MODULES))
        environments = (self.root / "build/environments").read_text().splitlines()
        self.assertEqual(environments[:6], [""] * 6, "required stages change no option, and have no cut-off")
        self.assertTrue(all(environments[6:]))
        code, output = self.ci()
        self.assertEqual((code, self.calls()), (0, REQUIRED), output)
        self.assertIn("store with debian13 libraries: passed", output)
        self.assertNotIn("app with current libraries", output)

    def test_after_a_failed_test_only_required_stages_run(self):
        code, output = self.ci(FAILING="test --retry")
        self.assertEqual((code, self.calls()), (1, REQUIRED))
        self.assertIn("    the reason\n", output)
        self.assertIn("rotation: skipped, because an earlier stage failed", output)
        self.assertEqual(output.splitlines()[-2:], ["failed tests: bad", "11 passed, 1 failed"])

    def test_a_failure_without_a_test_counts_in_the_last_line(self):
        code, output = self.ci("--stage=tests", BROKEN="test *")
        self.assertEqual((code, output.splitlines()[-1]), (1, "0 passed, 2 failed"))
        self.assertIn("Again by hand: ./dev test --retry", output)
        code, output = self.ci("--stage=compile", BROKEN="*build.ninja")
        self.assertEqual((code, output.splitlines()[-1]), (1, "0 passed, 1 failed"))

    def test_a_failure_in_the_rotation_fails_the_run_and_comes_first_next_time(self):
        self.assertEqual(self.ci("--stage=rotation", BROKEN="build --clang")[0], 1)
        self.write("README.md", "")
        self.assertEqual(self.ci("--stage=rotation")[0], 0)
        self.assertEqual(self.calls(), ["build --clang", *ROTATION[:11]])

    def test_required_stages_ignore_the_cut_off_which_counts_from_the_start_of_ci(self):
        code, output = self.check("--ci", "--stage=tests", "--stage=affected", "--stage=sanitizers",
                                  DAYBOOK_CI_STARTED=str(time.time() - 76 * 60))
        self.assertEqual((code, self.calls()), (0, FIRST_TIER), output)
        for stage in ("affected", "sanitizers"):
            self.assertIn(f"{stage}: skipped, because no time was left", output)

    def test_the_rotation_gets_fifteen_minutes_from_its_own_start(self):
        before = time.time()
        self.check("--ci", "--stage=rotation", DAYBOOK_CI_STARTED=str(before - 30 * 60))
        (until,) = set((self.root / "build/environments").read_text().split())
        self.assertTrue(before <= float(until) - 15 * 60 <= time.time(), until)

    def test_required_stages_fail_at_the_limit(self):
        code, output = self.check("--ci", "--stage=tests", "--stage=promise", "--limit=0.02", SLOW="test *")
        self.assertEqual((code, output.splitlines()[-1]), (1, "0 passed, 3 failed"))
        self.assertIn("first tier failed. It is required, but did not finish", output)

    def test_what_is_cut_off_is_named_and_is_no_failure(self):
        sleeper = self.write("build/sleeper", "")
        for minute in (0.04, 0.2, 1):  # on a busy machine, the time may be over before the build starts
            shutil.rmtree(self.root / "build/cache", ignore_errors=True)
            code, output = self.check("--ci", "--stage=rotation", f"--cut-off={minute}", SLOW="build")
            if sleeper.read_text():
                break
        self.assertEqual((code, self.calls()), (0, ROTATION[:2]), output)
        self.assertIn("second tier, piece 1: cut off, because the time was over. By hand: ./dev build &&", output)
        self.assertRegex(output, r"(?s)No time was left for: second tier, piece 2, .*source\s+alone")
        self.assertIsNone(started_at(int(sleeper.read_text())))

    def test_a_piece_that_is_cut_off_twice_goes_to_the_end_of_the_rotation(self):
        cut_off = "from tests.repo.check import ledger; ledger.record_cut_off('optimised build')"
        for place in (0, -1):
            self.run_program(sys.executable, "-c", cut_off)
            pieces = re.findall(r"(?m)^  (.+?): ", self.ci("--plan", "--stage=rotation")[1])
            self.assertEqual(pieces[place], "optimised build")

    def test_an_interrupted_check_ends_its_processes_and_fails(self):
        sleeper = self.write("build/sleeper", "")
        with self.start("./dev", "check", "--stage=tests", SLOW="test *") as process:
            self.assertTrue(wait_until(sleeper.read_text, 60))
            process.terminate()
            self.assertEqual(process.communicate(timeout=60)[0].splitlines()[-1], "0 passed, 1 failed")
        self.assertIsNone(started_at(int(sleeper.read_text())))

    def slow_tidy(self, script):
        """Makes clang-tidy execute this script, and returns the file in which it may note a process id."""
        self.write("build/bin/clang-tidy-22", f"#!/bin/bash\ncd {self.root}\n{script}\n")
        return self.write("build/tidy", "")

    def test_clang_tidy_runs_beside_the_tests_at_the_lowest_priority_and_its_failure_counts(self):
        tidy = self.slow_tidy('echo $$ > build/tidy\nuntil [[ $(<build/calls) == *random* ]]; do sleep 0.1; done\n'
                              '"$PYTHON" -c "import os; print(\'priority\', os.nice(0))"; exit 1')
        code, output = self.ci()
        self.assertEqual((code, self.calls()), (1, REQUIRED), output)
        self.assertIn("priority 19\n", output)
        self.assertIn("affected: skipped, because an earlier stage failed", output)
        self.assertEqual(output.splitlines()[-2:], ["failed tests: clang-tidy", "10 passed, 1 failed"])
        self.assertIsNone(started_at(int(tidy.read_text())))

    def test_a_background_task_fails_at_the_limit(self):
        self.slow_tidy("sleep 600")
        for minute in (0.05, 0.2, 1):  # on a busy machine, the time may be over before the task starts
            code, output = self.check("--ci", "--stage=lint", f"--limit={minute}")
            if "clang-tidy: cut off" in output:
                break
        self.assertEqual(code, 1, output)
        self.assertIn("clang-tidy failed. It is required, but did not finish", output)

    def test_an_interrupted_check_ends_its_background_tasks(self):
        tidy = self.slow_tidy("echo $$ > build/tidy; sleep 600")
        with self.start("./dev", "check", "--ci", "--stage=lint", "--stage=compile") as process:
            self.assertTrue(wait_until(tidy.read_text, 60))
            process.terminate()
            output = process.communicate(timeout=60)[0]
        self.assertEqual(output.splitlines()[-2:], ["failed tests: The check", "3 passed, 1 failed"])
        self.assertIsNone(started_at(int(tidy.read_text())))

    def test_a_missing_tool_fails_ci_but_is_only_named_for_a_developer(self):
        (self.root / "build/bin/micromamba").unlink()
        code, output = self.ci("--stage=compile")
        self.assertEqual((code, output.splitlines()[-1]), (1, "0 passed, 2 failed"))
        code, output = self.check("--since=HEAD~1", DAYBOOK_BUILDS="build/conda")
        self.assertEqual(code, 0, output)
        for name in ("clang-tidy", "TSan and ASan"):
            self.assertIn(f"{name}: not run, because it needs Debian's libraries", output)
        self.assertIn("current libraries: not run, because micromamba is not installed", output)

    def test_a_few_tests_can_be_run_alone(self):
        code, _ = self.ci(DAYBOOK_CI_TESTS="Store|Kill")
        self.assertEqual((code, self.calls()), (0, ["test -R Store|Kill --retry"]))

    def test_the_googletest_cases_of_the_second_tier_are_a_piece_even_before_they_are_built(self):
        self.write("build/dev/test_sources.txt", f"kafka_test|stack||{self.root}/framework/daybook/bus/code.cc\n")
        self.assertIn(r"--rest --retry -- -E '^promise\.|^deployments\.with_copies$|^random\.|^(a\.kafka|b\.page)$'",
                      self.ci("--plan", "--stage=rotation")[1])


class SelectionTest(SampleProjectTest):
    def sanitized(self, *options):
        code, output = self.check("--plan", "--stage=sanitizers", *options)
        self.assertEqual((code, self.calls()), (0, []), output)
        return re.findall(r"TSan on framework/daybook/(\w+)", output)

    def test_ci_takes_the_newest_modules_and_names_the_others(self):
        self.assertEqual(self.sanitized("--ci"), ["tool", "http", "bus"])
        self.assertIn("TSan: 2 more have changed, and are left for later: framework/daybook/app, framework/daybook/sto",
                      self.check("--ci", "--plan", "--stage=sanitizers")[1])

    def test_ci_takes_a_module_again_when_a_header_that_it_includes_differs_from_what_passed(self):
        self.write("framework/daybook/tool/code.cc", '#include "daybook/base/one.h"\n')
        self.write("framework/daybook/base/one.h", "")
        self.commit()
        self.check("--ci", "--stage=sanitizers")
        self.assertEqual(self.sanitized("--ci"), [])
        self.write("framework/daybook/base/one.h", "int One();\n")
        self.assertEqual(self.sanitized("--ci"), ["tool"])
        self.assertEqual(self.sanitized("--complete"), list(MODULES))

    def test_within_a_commit_the_larger_change_comes_first(self):
        for path in ("store/one.h", "http/one.h", "http/two.h"):
            self.write(f"framework/daybook/{path}", "")
        self.commit()
        self.assertEqual(self.sanitized("--ci"), ["http", "store", "tool"])

    def test_new_pins_recompile_every_target_up_to_the_limit(self):
        self.write("cmake/environment.yml", "dependencies: []\n")
        self.write("framework/daybook/tool/tests/code_test.cc", "\n")
        self.assertIn("libraries current store tool_test app bus http tool store_test app_test bus_test http_test\n",
                      self.check("--plan", "--stage=compile")[1])

    def test_the_rotation_runs_clang_tidy_on_the_targets_that_have_not_passed_it(self):
        self.run_program(sys.executable, "-m", "tests.repo.check.tidy", *MODULES, "app_test", "bus_test")
        self.assertIn("check.tidy store_test http_test tool_test\n",
                      self.check("--ci", "--plan", "--stage=rotation")[1])

    def test_a_shallow_clone_uses_the_commits_that_it_has(self):
        for depth, expected in ((2, ["tool"]), (1, ["store", "app", "bus"])):
            self.git("clone", f"--depth={depth}", f"file://{self.root}", "build/shallow")
            shutil.rmtree(self.root / ".git")
            (self.root / "build/shallow/.git").rename(self.root / ".git")
            shutil.rmtree(self.root / "build/shallow")
            self.assertEqual(self.sanitized("--ci"), expected)

    def test_a_developers_change_is_what_is_not_upstream(self):
        self.write("framework/daybook/app/untracked.h", "")
        self.assertEqual(self.sanitized(), ["app"])
        self.git("branch", "upstream", "HEAD~1")
        self.git("branch", "--set-upstream-to=upstream")
        self.assertEqual(self.sanitized(), ["app", "tool"])
        self.assertEqual(self.sanitized("--since=HEAD~2"), ["app", "tool", "http"])
        code, output = self.check("--since=nowhere")
        self.assertEqual(code, 2)
        self.assertIn("--since nowhere: this clone has no such commit", output)


class AffectedTest(SampleProjectTest):
    def affected(self, *options):
        code, output = self.check("--plan", "--stage=affected", *options)
        self.assertEqual((code, self.calls()), (0, []), output)
        return re.findall(r"(?m)^  test (\S+): ", output)

    def run_stage(self, *options, **settings):
        return self.check("--ci", "--stage=affected", *options, **settings)

    def add_test(self, name, command="true", label="stack", covers='["app"]'):
        self.write("build/dev/CTestTestfile.cmake",
                   f"add_test({name} {command})\nset_tests_properties({name} PROPERTIES LABELS {label})\n{SECOND_TIER}")
        self.write("tests/repo/check/covered.toml", f'{COVERED}"{name}" = {covers}\n')

    def test_a_developers_change_selects_the_tests_that_cover_it(self):
        self.write("framework/daybook/bus/README.md", "")
        self.write("framework/daybook/bus/tests/code_test.cc", "\n")
        self.assertEqual(self.affected(), [])
        self.write("framework/daybook/bus/internal/new.h", "")
        self.assertEqual(self.affected(), ["a.kafka"])
        self.assertEqual(self.affected("--since=HEAD~1"), ["a.kafka", "b.page"])
        self.assertEqual(self.check()[0], 0)
        self.assertEqual(self.calls()[:len(REQUIRED) + 2], REQUIRED + AFFECTED[2:])
        self.assertEqual(self.affected(), [])

    def test_the_test_that_passed_least_recently_comes_first_even_before_a_newer_change(self):
        self.run_stage()
        self.assertEqual((self.calls(), self.affected("--ci")), (AFFECTED, []))
        for module in ("http", "store"):
            self.write(f"framework/daybook/{module}/new.h", "")
            self.commit()
        self.assertEqual(self.affected("--ci"), ["b.page", "a.kafka"])

    def test_a_rebuild_comes_last_among_the_tests_that_have_never_passed(self):
        self.add_test("d.git", label="rebuild", covers='["tool"]')
        self.assertEqual(self.affected("--ci"), ["b.page", "a.kafka", "d.git"])

    def test_a_failure_fails_the_run_and_the_test_stays_due(self):
        code, output = self.run_stage(FAILING="*page*")
        self.assertEqual((code, self.calls(), output.splitlines()[-1]), (1, AFFECTED, "2 passed, 1 failed"))
        self.assertEqual(self.affected("--ci"), ["b.page"])

    def test_it_gets_twenty_minutes_but_ends_at_the_cut_off(self):
        for minute, left in ((30, 20), (70, 5)):
            shutil.rmtree(self.root / "build/cache", ignore_errors=True)
            environments, before = self.write("build/environments", ""), time.time()
            self.run_stage(DAYBOOK_CI_STARTED=str(before - minute * 60))
            (until,) = set(environments.read_text().split())
            self.assertTrue(before - 1 <= float(until) - left * 60 <= time.time(), until)

    def test_a_build_or_a_test_that_is_cut_off_is_no_failure_and_stays_due(self):
        for slow, limit, calls in (("build", "--affected", 1), ("test *", "--limit", 2)):
            sleeper = self.write("build/sleeper", "")
            for minutes in (0.04, 0.2, 1):  # on a busy machine, the time may be over before the step starts
                shutil.rmtree(self.root / "build/cache", ignore_errors=True)
                code, output = self.run_stage(f"{limit}={minutes}", SLOW=slow)
                if sleeper.read_text():
                    break
            self.assertEqual((code, self.calls()), (0, AFFECTED[:calls]), output)
            self.assertIn("test b.page: cut off, because the time was over", output)
            self.assertIn("No time was left for: test a.kafka", output)
            self.assertEqual(self.affected("--ci"), ["b.page", "a.kafka"])

    def test_a_test_covers_its_script_with_its_imports_and_programs(self):
        self.add_test("d.script", "env tests.system.one.run_test")
        for name in ("one/main.cc", "one/other_test.py", "deep.py"):
            self.write(f"tests/system/{name}", "")
        self.write("tests/system/one/run_test.py", "from tests.system import helper\n")
        self.write("tests/system/helper.py", "from . import deep\n")
        self.commit()
        for name, expected in (("one/other_test.py", []), ("one/main.cc", ["d.script"]), ("deep.py", ["d.script"])):
            self.write(f"tests/system/{name}", "\n")
            self.assertEqual(self.affected(), expected, name)
            self.commit()

    def test_a_googletest_executable_is_selected_by_its_suites_before_it_is_built(self):
        source = self.write("framework/daybook/bus/tests/kafka_test.cc", "TEST(Log, A) {}\nTEST_F(Group, B) {}\n")
        self.write("build/dev/test_sources.txt", f"kafka_test|stack||{source}\n")
        self.write("tests/repo/check/covered.toml", f'{COVERED}kafka_test = ["bus"]\n')
        self.check("--stage=affected")
        self.assertEqual(self.calls(), ["build", "test --rest -R ^(Group|Log)[./] --retry"])

    def test_a_missing_test_a_missing_module_and_a_stale_path_fail(self):
        verify = (sys.executable, "-m", "tests.repo.check.affected", "build/dev")
        self.assertEqual(self.run_program(*verify)[0], 0)
        self.write("tests/repo/check/covered.toml", '"a.kafka" = ["store", "app", "bus", "http", "gone"]\n')
        for code, output in (self.run_program(*verify), self.run_stage()):
            self.assertEqual(code, 1, output)
            for fault in ("b.page covers no module", "a.kafka covers gone, which has no code",
                          "No test covers framework/daybook/tool"):
                self.assertIn(fault, output)


class ChecksTest(SampleProjectTest):
    def test_a_call_that_newer_rocksdb_lacks_fails_though_the_store_is_not_among_the_changes(self):
        self.write("framework/daybook/store/code.cc", "#include <rocksdb/db.h>\n"
                                                      "void Purge() { EnableFileDeletions(false); }\n")
        self.commit()
        code, output = self.check("--stage=compile")
        self.assertEqual(code, 1)
        self.assertRegex(output, r"store/code.cc:2:\d+: error: too many arguments")
        self.assertIn("failed tests: Debian 13's RocksDB, current libraries", output)

    @unittest.skipUnless(shutil.which("clang-tidy-22"), "clang-tidy-22 is not installed")
    def test_clang_tidy_reports_new_files_and_every_compiler_error(self):
        self.write("build/bin/clang-tidy-22", f'#!/bin/sh\nexec {shutil.which("clang-tidy-22")} "$@"\n')
        self.write("framework/daybook/app/code.cc", '#include "daybook/app/new.h"\n#include "daybook/app/old.h"\n')
        for old, new, found in ((IMPLICIT.format("Old"), IMPLICIT.format("New"), ["new.h"]),
                                ("Unknown value;\n", IMPLICIT.format("New"), ["old.h"]),
                                (IMPLICIT.format("Old"), "", [])):
            self.write("framework/daybook/app/old.h", old)
            self.write("framework/daybook/app/new.h", new)
            code, output = self.check("--stage=lint")
            self.assertEqual((code, re.findall(r"app/(\w+\.h):\d+:\d+: ", output)), (len(found), found), output)
            self.assertIn("[1/1] clang-tidy of app: ", output)

    @unittest.skipUnless(shutil.which("clang-tidy-22"), "clang-tidy-22 is not installed")
    def test_the_analyzer_follows_paths_in_each_new_source_and_header(self):
        self.write("build/bin/clang-tidy-22", f'#!/bin/sh\nexec {shutil.which("clang-tidy-22")} "$@"\n')
        analyze = (sys.executable, "-m", "tests.repo.check.analyzer", "framework/daybook/app")
        self.assertEqual(self.run_program(*analyze)[0], 0)
        for name, included in (("code.cc", "first.h"), ("first.h", "old.h"), ("old.h", "second.h"), ("second.h", ""),
                               ("unused.h", ""), ("tests/code_test.cc", "")):
            stem, include = pathlib.Path(name).stem, f'#include "daybook/app/{included}"' if included else ""
            self.write(f"framework/daybook/app/{name}",
                       f"#ifndef {stem}_\n#define {stem}_\n{include}\n{NULL_READ.format(stem)}#endif\n")
        for _ in range(2):  # a failure is not recorded as a pass
            code, output = self.run_program(*analyze)
            found = re.findall(r"(?m)^framework/daybook/app/(\S+):6:10: error: Dereference", output)
            self.assertEqual((code, sorted(found)), (1, ["code.cc", "first.h", "second.h", "unused.h"]), output)


if __name__ == "__main__":
    sys.exit(unittest.main(verbosity=1))
