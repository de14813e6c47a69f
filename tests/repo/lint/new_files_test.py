"""Shows that new_files.py goes red over new files that are wrong, and leaves the older ones alone.

Run by ctest; by hand: new_files_test.py
"""

import contextlib
import io
import pathlib
import shutil
import tempfile
import unittest
from unittest import mock

from tests.repo.lint import new_files

needs_clang_tidy = unittest.skipUnless(shutil.which("clang-tidy-22"), "clang-tidy-22 is not installed")

USE_AFTER_MOVE = """#include <string>
#include <utility>
std::string Twice(std::string text) {
  std::string moved = std::move(text);
  return moved + text;
}
"""


class FolderTest(unittest.TestCase):
    """With a folder of its own that git ignores, below the project's settings of the linters."""

    def setUp(self):
        build = new_files.ROOT / "build"
        build.mkdir(exist_ok=True)
        folder = tempfile.TemporaryDirectory(prefix="new-files-test-", dir=build)
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)

    def write(self, name, text):
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text, "utf-8")
        return str(path.relative_to(new_files.ROOT))


@needs_clang_tidy
class CppTest(FolderTest):
    def setUp(self):
        super().setUp()
        cache = mock.patch.object(new_files, "CACHE", self.folder / "cache")
        cache.start()
        self.addCleanup(cache.stop)

    def tidy(self, name, text):
        return new_files.tidy(self.write(name, text), ["-std=c++23", "-Wall"])

    def test_a_wrong_source_is_found_by_the_name_of_the_check(self):
        self.assertRegex(self.tidy("a.cc", USE_AFTER_MOVE), r"^build/.*a\.cc:5:18: error: .*use-after-move")

    def test_a_wrong_header_is_found_too(self):
        self.assertIn("google-explicit-constructor", self.tidy("b.h", "class B {\n public:\n  B(int b);\n};\n"))

    def test_what_a_right_file_includes_is_not_its_fault(self):
        self.write("old.h", "class B {\n public:\n  B(int b);\n};\n")
        self.assertEqual(self.tidy("a.cc", '#include "old.h"\nint Seven() { return 7; }\n'), "")

    def test_a_header_that_is_missing_is_a_finding(self):
        self.assertIn("'gone.h' file not found", self.tidy("a.cc", '#include "gone.h"\n'))

    def test_what_was_clean_is_asked_again_only_after_a_change_of_it_or_its_headers(self):
        self.write("one.h", "int One();\n")
        asked = []
        run = new_files.run
        with mock.patch.object(new_files, "run", lambda argv: (asked.append(argv), run(argv))[1]):
            for times, header, text in [(1, "int One();", "a"), (1, "int One();  // a comment", "a"),
                                        (2, "long One();", "a"), (3, "long One();", "b"), (3, "int One();", "a")]:
                self.write("one.h", f"{header}\n")
                self.assertEqual(self.tidy("a.cc", f'#include "one.h"\n// {text}\n'), "")
                self.assertEqual(len(asked), times, (header, text))

    def test_a_file_that_the_build_does_not_name_has_the_options_of_its_neighbour(self):
        command = "clang++-14 -Da -Xclang -include-pch -Xclang p.pch -Xclang -include -Xclang p.hxx -o a.o -c a.cc"
        options = new_files.options_in(command)
        self.assertEqual(options, ["-Da", "-Xclang", "-include", "-Xclang", "p.hxx"])
        self.assertEqual(new_files.options_for("x/b.h", {"a/b.cc": ["-Db"], "x/a.cc": options}), options)


class UnityTest(FolderTest):
    def test_each_source_of_a_unity_file_has_its_options(self):
        unity = new_files.ROOT / self.write("Unity/unity_0_cxx.cxx", '#include "/a.cc"\n#include "/b.cc"\n')
        self.assertEqual(new_files.sources_in(str(unity)), ["/a.cc", "/b.cc"])
        self.assertEqual(new_files.sources_in("/c.cc"), ["/c.cc"])


class HeadersTest(FolderTest):
    def generate(self, command):
        self.write("build.ninja", f"rule CUSTOM_COMMAND\n  command = cd {self.folder} && {command}\n"
                                  "rule CXX\n  command = touch $out\nbuild library.a: CXX\n"
                                  "build made/page.h: CUSTOM_COMMAND || library.a\n")
        new_files.generate_sources(self.folder)

    def test_a_header_is_generated_without_the_libraries_of_its_target(self):
        self.generate("touch made/page.h")
        self.assertEqual([(self.folder / name).exists() for name in ("made/page.h", "library.a")], [True, False])

    def test_a_header_that_is_up_to_date_is_left_alone(self):
        self.generate("echo x >> made/page.h")
        new_files.run(["ninja", "-C", str(self.folder)])
        before = (self.folder / "made/page.h").read_text()
        new_files.generate_sources(self.folder)
        self.assertEqual((self.folder / "made/page.h").read_text(), before)

    def test_a_generator_that_fails_is_reported(self):
        with self.assertRaisesRegex(new_files.Problem, "^bad syntax"):
            self.generate("echo bad syntax && false")


class PythonTest(FolderTest):
    def test_wrong_names_and_types_and_missing_annotations_are_found(self):
        wrong = [self.write("name.py", "print(unknown)\n"), self.write("type.py", 'x: int = "one"\n'),
                 self.write("bare.py", "def one():\n    return 1\n")]
        found = "\n".join(new_files.check_python(wrong))
        for expected in ("name.py:1:7: F821", "type.py:1: error: Incompatible types", "bare.py:1: error: Function is"):
            self.assertIn(expected, found)

    def test_tests_need_no_annotations_and_right_files_give_nothing(self):
        right = [self.write("one_test.py", "def one():\n    return 1\n"),
                 self.write("tests/helper.py", "def one():\n    return 1\n"),
                 self.write("one.py", "def one() -> int:\n    return 1\n")]
        self.assertEqual(list(new_files.check_python(right)), [])


class OrderTest(unittest.TestCase):
    def test_the_files_changed_last_come_first(self):
        said = [mock.Mock(stdout="edited.cc\n"), mock.Mock(stdout="recent.cc\nold.cc\nrecent.cc\nedited.cc\n")]
        with mock.patch.object(new_files, "run", side_effect=said):
            self.assertEqual(new_files.newest_first(["old.cc", "recent.cc", "edited.cc", "untracked.cc"]),
                             ["untracked.cc", "edited.cc", "recent.cc", "old.cc"])

    def test_without_the_linter_the_report_says_that_files_were_skipped(self):
        output = io.StringIO()
        with (mock.patch.object(new_files, "files_named", lambda _: ["new.cc"]),
              mock.patch("shutil.which", lambda _: None), contextlib.redirect_stdout(output)):
            self.assertEqual(new_files.main([]), 0)
        self.assertIn("0 checked, 1 skipped because clang-tidy-22 is not installed", output.getvalue())


class ExemptTest(unittest.TestCase):
    def test_the_list_names_older_files_only(self):
        exempt = new_files.read_exempt()
        self.assertIn("framework/daybook/core/decision.h", exempt)
        self.assertNotIn("tests/repo/lint/new_files.py", exempt)

    def test_every_listed_file_exists(self):
        missing = sorted(path for path in new_files.read_exempt() if not (new_files.ROOT / path).is_file())
        self.assertEqual(missing, [], "update or remove these paths in existing_files.txt")


@needs_clang_tidy
class TimeTest(FolderTest):
    """The time is over as soon as the first C++ file has been checked."""

    def check(self, found_in_first):
        paths = [self.write(f"{name}.cc", "") for name in "abc"]
        asked = []

        def tidy(path, _):
            asked.append(path)
            return found_in_first

        output = io.StringIO()
        with (mock.patch.multiple(new_files, files_named=lambda _: paths, prepare_build=lambda: None, tidy=tidy,
                                  read_options=lambda: {"a.cc": []}),
              mock.patch.dict("os.environ", DAYBOOK_TEST_UNTIL="100"), mock.patch("os.cpu_count", lambda: 1),
              mock.patch("time.time", lambda: 100 if asked else 99), contextlib.redirect_stdout(output)):
            code = new_files.main([])
        self.assertEqual(asked, paths[:1])
        self.assertIn("1 checked, 2 skipped because the time was over", output.getvalue())
        return code, output.getvalue()

    def test_what_was_found_in_time_is_reported_and_fails_the_check(self):
        code, output = self.check("a.cc:1: error: wrong")
        self.assertEqual(code, 1)
        self.assertIn("a.cc:1: error: wrong", output)

    def test_skipped_files_are_not_a_failure(self):
        self.assertEqual(self.check("")[0], 0)


class ArgumentsTest(unittest.TestCase):
    def test_files_that_are_missing_or_ignored_are_refused(self):
        with mock.patch("sys.stderr"):
            self.assertEqual(new_files.main(["no/such/file.py"]), 2)
            self.assertEqual(new_files.main(["--fix"]), 2)
            self.assertEqual(new_files.main(["--cpp", "docs"]), 2)

    def test_one_language_or_one_module_can_be_selected(self):
        self.assertEqual({pathlib.Path(path).suffix for path in new_files.files_named(["--python"])}, {".py"})
        paths = new_files.files_named(["--cpp", "examples/consolidation"])
        self.assertEqual({pathlib.Path(path).suffix for path in paths}, {".cc", ".h"})
        self.assertFalse([path for path in paths if "/apply/" in path], "that is a module of its own")

    def test_an_older_file_is_exempt(self):
        with mock.patch("builtins.print") as printed:
            self.assertEqual(new_files.main([str(new_files.ROOT / "tests/repo/lint/lint.py")]), 0)
        self.assertIn("0 checked, 1 older ones exempt", printed.call_args[0][0])


if __name__ == "__main__":
    unittest.main(verbosity=2)
