"""The generators of the reference pages report what is missing, and the Doxygen filter translates our comments."""

import pathlib
import tempfile
import unittest

from docs.doxygen import comment_filter
from tests.repo.docs import generate, metrics, reasons, settings
from tests.repo.docs.pages import EXAMPLE, FRAMEWORK, Mismatch


class GeneratorsTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write("framework/reasons.toml", '[Commands]\nQUEUE_FULL = ["kUnavailable", "It is full."]\n')
        self.write(f"{EXAMPLE}/reasons.toml", "")

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)
        return self.root / path

    def test_a_page_is_stale_until_the_update_which_keeps_its_introduction(self):
        page = self.write("page.md", f"Mine.\n{generate.MARKER}old\n")
        self.assertIn("-old\n+new", generate.renew(page, "new\n", update=False)[0])
        self.assertEqual(generate.renew(page, "new\n", update=True), [])
        self.assertEqual(page.read_text(), f"Mine.\n{generate.MARKER}new\n")

    def test_reasons_and_their_entries_correspond(self):
        self.write(f"{FRAMEWORK}/app/a.cc", 'WithReason(s, "QUEUE_FULL");  // "NO_REASON"')
        self.assertIn("| `QUEUE_FULL` | `kUnavailable` | It is full. |", reasons.tables(self.root)[FRAMEWORK])
        self.write(f"{FRAMEWORK}/app/a.cc", '// "QUEUE_FULL"\nF("http://x", "TOO_LATE"); WithReason(s, "GONE");')
        for problem in ("QUEUE_FULL is not in the code", "TOO_LATE has no entry", "GONE has no entry"):
            self.assertRaisesRegex(Mismatch, problem, reasons.tables, self.root)

    def test_the_example_lists_only_the_settings_that_it_adds_or_changes(self):
        def help_of(**defaults):
            return "Data:\n" + "".join(f'  --{name}  (default "{v}")\n      a|b\n' for name, v in defaults.items())

        helps = {"payee": help_of(data_dir="payee-data", port=1, same=1),
                 "beneficiary": help_of(port=2, same=1, bos="", own=3)}
        pages = settings.split(helps, {"data_dir", "port", "same", "sources"}, set())
        for row in ("`--data_dir` | `NAME-data` | App | a\\|b", "`--port` | `1` | App", "`--sources` |  | Capture"):
            self.assertIn(row, pages[FRAMEWORK])
        self.assertNotRegex(pages[FRAMEWORK], "--own|--bos")
        self.assertEqual([line.split("`")[1] for line in pages[EXAMPLE].splitlines() if "`" in line],
                         ["--bos", "--own", "--port"])

    def test_the_settings_of_listeners_and_of_the_sweep_name_their_extension(self):
        self.write(f"{FRAMEWORK}/app/a.cc", 'DAYBOOK_FLAG(List, listen, "Listeners", {},\n "a, "\n "b");')
        helps = {"beneficiary": 'Erasure:\n  --erasure_sweep  (default "")\n      c\n'}
        page = settings.split(helps, {"erasure_sweep"}, set(), settings.of_other_extensions(self.root))[FRAMEWORK]
        self.assertIn("| `--listen` |  | Listen | a, b |", page)
        self.assertIn("| `--erasure_sweep` |  | Sweep | c |", page)

    def test_a_metric_has_its_labels_from_a_program_or_from_its_call(self):
        self.write(f"{FRAMEWORK}/app/a.cc", 'm.GetHistogram("wait", "Time to " "wait", bounds, {{"side", s}});\n'
                                            'add("held", "Held commands", &Stats::held);')
        self.assertRaisesRegex(Mismatch, "add the labels of held", metrics.render, self.root, {})
        served = metrics.parse('# TYPE held gauge\nheld{bos="uk",kind="a"} 1\n')
        self.assertIn("| `held` | gauge | `SOURCE`, `kind` | Held commands |\n"
                      "| `wait` | histogram | `side` | Time to wait |", metrics.render(self.root, served)[FRAMEWORK])

    def test_a_metric_that_the_search_misses_is_reported(self):
        self.write(f"{FRAMEWORK}/app/a.cc", 'm.GetGauge("hidden", kHelp);')
        served = metrics.parse("# TYPE composed gauge\ncomposed 1\n")
        self.assertRaisesRegex(Mismatch, "(?s)metric composed.*metric hidden", metrics.render, self.root, served)


class CommentFilterTest(unittest.TestCase):
    def assert_filtered(self, text, expected):
        self.assertEqual(comment_filter.header(text), f"{expected}\n/// @file\n")

    def test_an_example_becomes_code_on_the_same_lines(self):
        self.assert_filtered("// A <b>.\n//\n//   F<T>();\n//\n//   G();\n//\n// Thread safety: none.\nclass A;",
                             "/// A \\<b\\>.\n/// @code{.cpp}\n/// F<T>();\n///\n/// G();\n/// @endcode\n"
                             "/// @label{Thread safety} none.\nclass A;")

    def test_a_table_keeps_its_layout_and_a_list_stays_a_list(self):
        self.assert_filtered("// Or:\n//   kAborted  no\nvoid F();",
                             "/// Or: @code{.unparsed}\n/// kAborted  no @endcode\nvoid F();")
        self.assert_filtered("// So:\n//   1. a\n//      b\nvoid F();", "/// So:\n///   1. a\n///      b\nvoid F();")

    def test_markup_is_escaped_except_between_backticks(self):
        self.assertEqual(comment_filter.prose("--x @y a::b `--z<T>`"), "\\--x \\@y a::b `--z<T>`")

    def test_a_trailing_comment_describes_its_member(self):
        self.assert_filtered('auto url = "http://a";  // where\n}  // namespace a',
                             'auto url = "http://a";  ///< where\n}  // namespace a')

    def test_a_comment_on_its_own_describes_no_declaration(self):
        self.assert_filtered("// About.\n\n  // Heading.\n\n// [snippet]\nint a;",
                             "/// @overview About.\n\n  // Heading.\n\n\nint a;")

    def test_the_main_page_links_to_headers_and_names(self):
        self.assertEqual(comment_filter.main_page("| [a/b.h](../a/b.h) | `Log()`, `MACRO` | `x` |"),
                         '| @ref daybook/a/b.h "a/b.h" | @ref daybook::Log "Log", @ref MACRO "MACRO" | `x` |')


if __name__ == "__main__":
    unittest.main()
