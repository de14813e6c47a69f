"""Shows the checks of the documents going red. Run by ctest; by hand: python3 -m tests.repo.docs.check_snippets_test"""

import contextlib
import io
import pathlib
import sys
import tempfile
import unittest

from tests.repo.docs import check_modules, check_snippets

CODE = "int a;\n  // [body]\n  int b;\n    int c;\n  // [body]\n"
GOOD = "# T\n\n<!-- snippet x.cc body -->\n```cpp\nint b;\n  int c;\n```\n"


class SnippetsTest(unittest.TestCase):
    def run_on(self, document, *arguments):
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            (root / "docs").mkdir()
            (root / "x.cc").write_text(CODE)
            (root / "docs/d.md").write_text(document)
            printed = io.StringIO()
            with contextlib.redirect_stdout(printed):
                code = check_snippets.main(list(arguments), root)
            return code, printed.getvalue(), (root / "docs/d.md").read_text()

    def test_a_snippet_that_equals_its_region_is_good(self):
        self.assertEqual(self.run_on(GOOD)[0], 0)

    def test_one_that_differs_is_named_and_update_copies_the_code(self):
        bad = GOOD.replace("int c", "int d")
        code, text, _ = self.run_on(bad)
        self.assertEqual(code, 1)
        self.assertIn("docs/d.md: a snippet differs", text)
        code, _, renewed = self.run_on(bad, "--update")
        self.assertEqual((code, renewed), (0, GOOD))

    def test_a_missing_file_region_or_block_is_named(self):
        other_file, other_region = GOOD.replace("x.cc", "y.cc"), GOOD.replace(" body -->", " tail -->")
        for bad in [other_file, other_region, "<!-- snippet x.cc body -->\n"]:
            self.assertEqual(self.run_on(bad)[0], 1, bad)

    def test_a_definition_is_selected_by_a_word_that_only_its_first_line_has(self):
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            (root / "x").write_text("struct A {\n  A() {\n  }\n};\nstruct AB {\n};\nstruct Open {\n")
            self.assertEqual(check_snippets.region("x", "@AB,A", root),
                             "struct AB {\n};\n\nstruct A {\n  A() {\n  }\n};\n")
            for bad in ("@struct", "@Missing", "@Open"):
                self.assertRaises(check_snippets.DocError, check_snippets.region, "x", bad, root)

    def test_regions_are_marked_in_the_comments_of_each_language(self):
        with tempfile.TemporaryDirectory() as folder:
            for mark in ("//", "#", "--"):
                (pathlib.Path(folder) / "x").write_text(f"{mark} [a]\nbody\n{mark} [a]\n")
                self.assertEqual(check_snippets.region("x", "a", pathlib.Path(folder)), "body\n")

    def test_links_lead_somewhere(self):
        self.assertEqual(self.run_on("# A b\n[up](../x.cc) [here](#a-b) [web](https://example.org) `[c](d)`\n")[0], 0)
        for bad in ["[gone](gone.md)\n", "# A\n[here](#b)\n", "![picture](gone.svg)\n"]:
            self.assertEqual(self.run_on(bad)[0], 1, bad)

    def test_only_the_upgrade_page_speaks_of_older_releases(self):
        self.assertEqual(self.run_on("Each release takes from 0.3 seconds, at 127.0.0.1, with tephra 0.4.1.\n")[0], 0)
        for bad in ["Before 0.3.0, it failed.", "It works since\n0.4.0.", "Release 0.4 waits.", "Older releases did."]:
            self.assertEqual(self.run_on(bad)[0], 1, bad)
            self.assertEqual(list(check_snippets.history("docs/operate/upgrade.md", bad)), [])

    def test_a_test_that_is_named_exists(self):
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            (root / "tests").mkdir()
            (root / "tests/a.cc").write_text("TEST_F(LogTest, ATornTailIsIgnored) {\n")
            (root / "tests/CMakeLists.txt").write_text("add_test(NAME KillTest.NothingIsLost\n")
            good = "`LogTest.ATornTailIsIgnored` `LogTest.ATorn*` `LogTest.*` `KillTest.NothingIsLost` `status.code`"
            self.assertEqual(list(check_snippets.missing_tests(good, root)), [])
            for bad in ["`LogTest.ATorn`", "`LogTest.ALost*`", "`OrderTest.*`"]:
                self.assertEqual(len(list(check_snippets.missing_tests(bad, root))), 1, bad)

    def test_every_page_is_in_the_index(self):
        with tempfile.TemporaryDirectory() as folder:
            docs = pathlib.Path(folder) / "docs"
            (docs / "guides").mkdir(parents=True)
            (docs / "guides/a.md").write_text("# A\n")
            (docs / "README.md").write_text("# D\n")
            self.assertEqual(len(list(check_snippets.missing_in_index(pathlib.Path(folder)))), 1)
            (docs / "README.md").write_text("# D\n\n[A](guides/a.md)\n")
            self.assertEqual(list(check_snippets.missing_in_index(pathlib.Path(folder))), [])


class ModulesTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        self.write("framework/daybook/core/CMakeLists.txt", "daybook_module(core HEADERS log.h)")
        self.write("framework/README.md", "| [`core`](daybook/core) | |\n")
        self.write("docs/install.md", "| `core` | |\n| `proto` | |\n")

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def run_check(self):
        printed = io.StringIO()
        with contextlib.redirect_stdout(printed):
            code = check_modules.main(self.root)
        return code, printed.getvalue()

    def test_every_module_is_in_the_readme_of_the_framework(self):
        self.assertEqual(self.run_check()[0], 0)
        self.write("framework/daybook/sql/CMakeLists.txt", "")
        self.assertIn("README.md does not list the module sql", self.run_check()[1])

    def test_every_component_is_on_the_page_about_installing(self):
        self.write("docs/install.md", "| `core` | |\n| `sql` | |\n")
        code, text = self.run_check()
        self.assertEqual(code, 1)
        self.assertIn("does not list the component proto", text)
        self.assertIn("lists sql, which is not a component", text)


if __name__ == "__main__":
    sys.exit(unittest.main(verbosity=1))
