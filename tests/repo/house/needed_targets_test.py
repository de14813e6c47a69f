"""Tests of needed_targets.py and labels.py on a small build. Run by ctest; by hand: needed_targets_test.py"""

import contextlib
import io
import pathlib
import sys
import tempfile
import unittest
from unittest import mock

from tests.repo.house import labels, needed_targets

PLAIN = "TEST(PlainTest, OneIsOne) {}\nTEST_F(PlainTest,\n       TwoIsTwo) {}\n"
SETS = "INSTANTIATE_TEST_SUITE_P(Recorded, SetTest, Values(1));\nTEST_P(SetTest, IsRead) {}\n"
STORES = 'const bool memory = testing::RegisterStoreContract(\n    "MemoryContract", [] {});\n'

# CTest's own form: built_test was built once, and had a test that its source lacks.
TESTS = """
add_test(PlainTest.WasThere {build}/plain/plain_test --gtest_filter=PlainTest.WasThere)
set_tests_properties(PlainTest.WasThere PROPERTIES LABELS unit)
add_test(sets_test_NOT_BUILT sets_test_NOT_BUILT)
add_test(Process.Starts sh check.sh --program={build}/service/service)
set_tests_properties(Process.Starts PROPERTIES LABELS system)
add_test(Process.All sh check.sh {build}/service)
set_tests_properties(Process.All PROPERTIES LABELS "system;slow")
add_test(Package.Installs sh check.sh {build})
set_tests_properties(Package.Installs PROPERTIES LABELS stack)
add_test(broker_test {build}/bus/broker_test)
set_tests_properties(broker_test PROPERTIES LABELS stack)
add_test(lint.tree sh lint.sh)
set_tests_properties(lint.tree PROPERTIES LABELS unit)
"""
NINJA = """rule CXX_EXECUTABLE_LINKER
  command = true
build plain/plain_test: CXX_EXECUTABLE_LINKER
build service/service: CXX_EXECUTABLE_LINKER
build service/worker: CXX_EXECUTABLE_LINKER
build service/service_test: CXX_EXECUTABLE_LINKER
build broker_test: phony bus/broker_test
build bus/broker_test: CXX_EXECUTABLE_LINKER
build all: phony plain/plain_test service/service
"""


class NeededTargetsTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.build = pathlib.Path(folder.name).resolve()
        (self.build / "plain").mkdir()
        program = self.build / "plain/plain_test"
        program.write_text("#!/bin/sh\n")
        program.chmod(0o755)
        (self.build / "CTestTestfile.cmake").write_text(TESTS.replace("{build}", str(self.build)))
        (self.build / "build.ninja").write_text(NINJA)
        lines = []
        for name, text, prefix in (("plain", PLAIN, ""), ("sets", SETS, ""), ("stores", STORES, ""),
                                   ("tls", PLAIN, "Tls.")):
            (self.build / f"{name}.cc").write_text(text)
            lines.append(f"{name}_test|unit|{prefix}|{self.build}/{name}.cc\n")
        (self.build / "test_sources.txt").write_text("".join(lines))

    def needed(self, name="", quick=False, label_exclude=""):
        labels_selected = ("^unit$", "^slow$") if quick else ("", label_exclude)
        found, targets = needed_targets.needed(self.build, needed_targets.Selection(name, *labels_selected))
        return sorted(found), sorted(targets)

    def test_a_test_that_was_never_built_is_found_in_its_source(self):
        self.assertEqual(self.needed("TwoIsTwo"), (["unit"], ["plain_test", "tls_test"]))
        self.assertEqual(self.needed("^PlainTest.One"), (["unit"], ["plain_test"]))
        self.assertEqual(self.needed("Tls.PlainTest"), (["unit"], ["tls_test"]))

    def test_names_that_end_in_what_only_the_program_knows_are_found(self):
        for name in ("Recorded/SetTest", "SetTest.IsRead/bos-a", "IsRead/(bos-a|bos-b)$"):
            self.assertEqual(self.needed(name), (["unit"], ["sets_test"]), name)
        for name in ("Contract", "MemoryContract.KeepsOrder"):
            self.assertEqual(self.needed(name), (["unit"], ["stores_test"]), name)

    def test_of_a_name_that_is_nowhere_every_test_executable_may_have_it(self):
        self.assertEqual(self.needed("KeepsOrder"), (["unit"], ["plain_test", "sets_test", "stores_test", "tls_test"]))

    def test_what_was_built_before_is_built_again(self):
        self.assertEqual(self.needed("WasThere"), (["unit"], ["plain/plain_test"]))

    def test_a_script_needs_the_programs_in_its_arguments(self):
        self.assertEqual(self.needed("Process.Starts"), (["system"], ["service/service"]))
        self.assertEqual(self.needed("Process.All"), (["slow", "system"], ["service/service", "service/worker"]))
        self.assertEqual(self.needed("Package"), (["stack"], ["daybook_installable"]))
        self.assertEqual(self.needed("lint"), (["unit"], []))

    def test_a_script_needs_the_programs_in_its_environment(self):
        with (self.build / "CTestTestfile.cmake").open("a") as more:
            more.write('add_test(Pair sh a.sh)\nset_tests_properties(Pair PROPERTIES LABELS system ENVIRONMENT '
                       f'"SEED=1;PROGRAMS={self.build}/service/service:{self.build}/service/worker")\n')
        self.assertEqual(self.needed("^Pair$"), (["system"], ["service/service", "service/worker"]))

    def test_a_program_that_is_a_test_and_not_built_has_the_tests_name(self):
        self.assertEqual(self.needed("broker"), (["stack"], ["broker_test"]))

    def test_the_quick_ones_are_unit_tests_that_are_not_slow(self):
        with (self.build / "test_sources.txt").open("a") as more:
            more.write(f"slow_test|unit;slow||{self.build}/plain.cc\nservice_test|system||{self.build}/plain.cc\n")
        self.assertEqual(self.needed(quick=True)[1],
                         ["plain/plain_test", "plain_test", "sets_test", "stores_test", "tls_test"])
        self.assertEqual(self.needed("TwoIsTwo", quick=True), (["unit"], ["plain_test", "tls_test"]))

    def test_the_first_tier_needs_nothing_of_the_second(self):
        with (self.build / "test_sources.txt").open("a") as more:
            more.write(f"kafka_test|stack||{self.build}/plain.cc\n")
        self.assertEqual(self.needed(label_exclude="^(stack|browser)$"),
                         (["slow", "system", "unit"], ["plain/plain_test", "plain_test", "service/service",
                                                       "service/worker", "sets_test", "stores_test", "tls_test"]))

    def test_a_module_needs_only_what_its_own_tests_need(self):
        (self.build / "plain/CTestTestfile.cmake").write_text(
            f"add_test(Script sh a.sh {self.build}/service/worker)\n"
            "set_tests_properties(Script PROPERTIES LABELS system)\n")
        (self.build / "plain/own.cc").write_text(PLAIN)
        with (self.build / "test_sources.txt").open("a") as more:
            more.write(f"own_test|unit||{self.build}/plain/own.cc\n")
        with mock.patch.object(needed_targets, "ROOT", self.build):
            self.assertEqual(needed_targets.needed(self.build, needed_targets.Selection(folder="plain")),
                             ({"system", "unit"}, {"own_test", "service/worker"}))
        with contextlib.redirect_stderr(io.StringIO()) as printed:
            self.assertEqual(needed_targets.main([str(self.build), "--folder", "gone"]), 2)
        self.assertIn("has no tests in gone", printed.getvalue())

    def test_a_test_without_a_label_or_with_two_is_named(self):
        self.assertEqual(self.check_labels(), (0, ""))
        with (self.build / "CTestTestfile.cmake").open("a") as more:
            more.write('add_test(Bare sh a.sh)\nadd_test(Torn sh a.sh)\n'
                       'set_tests_properties(Torn PROPERTIES LABELS "unit;stack")\n')
        code, text = self.check_labels()
        self.assertEqual(code, 1)
        self.assertEqual(text.splitlines()[:2], ["Bare has no label", "Torn has stack and unit"])

    def test_a_costly_test_is_not_among_the_quick_ones(self):
        with (self.build / "CTestTestfile.cmake").open("a") as more:
            for name, given in (("Quick", "unit;costly"), ("Slow", "unit;slow;costly"), ("Process", "system;costly")):
                more.write(f'add_test({name} sh a.sh)\nset_tests_properties({name} PROPERTIES LABELS "{given}")\n')
        code, text = self.check_labels()
        self.assertEqual((code, text.splitlines()[:-1]), (1, ["Quick has unit and costly, but lacks slow"]))

    def check_labels(self):
        printed = io.StringIO()
        with contextlib.redirect_stdout(printed):
            code = labels.main(str(self.build))
        return code, printed.getvalue()


if __name__ == "__main__":
    sys.exit(unittest.main(verbosity=1))
