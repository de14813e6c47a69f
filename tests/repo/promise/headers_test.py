"""Shows which changes of a header break the source code of users, and which do not.

Run by ctest; by hand: headers_test.py
"""

import pathlib
import sys
import tempfile
import unittest
from unittest import mock

from tests.repo.promise import compatible, corrections, declarations, headers, skipping

OLD = """#include "daybook/b.h"
#define DAYBOOK_TWICE(x) (2 * (x))
namespace daybook {
enum class Mode : int { kOne = 1, kTwo };
struct Options {
  int size = 7;
  Mode mode = Mode::kOne;
};
class Store {
 public:
  explicit Store(Options options);
  virtual ~Store() = default;
  virtual int Read(const char* key, int limit = 10) = 0;
  virtual void Sync() {}
  long Count() const;
  template <class T>
  Store& Add(Options options = {});
  friend bool operator==(const Store& a, const Store& b);
 protected:
  void Note();
 private:
  int hidden_;
};
template <class T>
Store& Store::Add(Options options) { return *this; }
template <class T>
constexpr bool kIsBig = sizeof(T) > 8;
template <class T>
struct Box { T value; };
constexpr int kMax = 100;
using Name = const char*;
template <class T>
concept Small = sizeof(T) < 8;
namespace internal { void NotPromised(); }
}
"""


@unittest.skipUnless(declarations.compiler(), declarations.NO_COMPILER)
class RulesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.old = cls.read(OLD)

    @staticmethod
    def read(text, other=""):
        with tempfile.TemporaryDirectory() as folder:
            include = pathlib.Path(folder)
            (include / "daybook").mkdir()
            (include / "daybook/a.h").write_text(f"#pragma once\n{text}", "utf-8")
            (include / "daybook/b.h").write_text(f"#pragma once\n{other}", "utf-8")
            return declarations.read(include, ["daybook/a.h", "daybook/b.h"])

    def broken_by(self, *changes, other="", reaches=lambda header, name: True):
        text = OLD
        for before, after in changes:
            self.assertIn(before, text)
            text = text.replace(before, after)
        return [name for name, _ in compatible.breaks(self.old, self.read(text, other), reaches)]

    def test_the_same_header_breaks_nothing(self):
        self.assertEqual(self.broken_by(), [])
        self.assertIn("daybook::Store::Note", {entry["name"] for entry in self.old})

    def test_what_is_removed_or_renamed_is_missed(self):
        for before, after, name in [
            ("long Count() const;", "", "daybook::Store::Count"), ("kOne = 1, kTwo", "kOne = 1", "daybook::Mode::kTwo"),
            ("int size = 7;", "", "daybook::Options::size"), ("constexpr int kMax = 100;", "", "daybook::kMax"),
            ("using Name =", "using Title =", "daybook::Name"), ("concept Small", "concept Tiny", "daybook::Small"),
            ("DAYBOOK_TWICE(x)", "DAYBOOK_TWICE(x, y)", "DAYBOOK_TWICE(x)"),
            ("struct Box", "struct Bag", "daybook::Box"), ("kIsBig", "kIsLarge", "daybook::kIsBig"),
            ("operator==", "operator<", "daybook::Store::friend-operator=="),
        ]:
            self.assertIn(name, self.broken_by((before, after)), before)

    def test_a_variant_may_gain_only_internal_alternatives_after_an_internal_one(self):
        for old, new, fits in [("A, internal::B", "A, internal::B, internal::C", True), ("A", "A, internal::B", False),
                               ("A, internal::B", "A, internal::B, C", False), ("A", "A, B", False),
                               ("A, internal::B", "C, internal::B", False)]:
            aliases = ({"means": f"= std::variant<{types}>"} for types in (old, new))
            self.assertEqual(compatible.fits(*aliases), fits, new)

    def test_a_member_template_is_recorded_once(self):
        self.assertEqual(self.broken_by(("Add(", "Insert(")), ["daybook::Store::Add"])

    def test_types_are_spelled_the_same_by_every_clang(self):
        self.assertIn(["Options"], [entry.get("takes") for entry in self.old])
        self.assertEqual(self.broken_by(("Store(Options options)", "Store(::daybook::Options options)")), [])
        self.assertEqual(declarations.spelling("const std::vector<daybook::http::Router::Route> &"),
                         "const std::vector<Route> &")

    def test_recording_a_release_keeps_what_earlier_ones_promised(self):
        constant = "constexpr int kMax = 100;"
        moved = self.read(OLD.replace(constant, ""), f"namespace daybook {{ {constant} }}")
        with mock.patch.object(headers, "brought_by", lambda header: {"daybook/a.h", "daybook/b.h"}):
            both = headers.parse(headers.serialize(headers.merged(self.old, moved)))
        self.assertEqual(both[:-1], self.old)
        self.assertEqual((both[-1]["in"], both[-1]["name"]), ("daybook/b.h", "daybook::kMax"))

    def test_recording_a_release_replaces_what_was_corrected(self):
        corrected = self.read(OLD.replace("kMax = 100", "kMax = 99"))
        with mock.patch.object(headers, "brought_by", lambda header: {header}):
            self.assertCountEqual(headers.merged(self.old, corrected), corrected)

    def test_other_types_values_and_defaults_are_seen(self):
        for before, after, name in [
            ("long Count() const", "int Count() const", "daybook::Store::Count"),
            ("long Count() const", "long Count()", "daybook::Store::Count"),
            ("int size = 7", "int size = 8", "daybook::Options::size"), ("kMax = 100", "kMax = 99", "daybook::kMax"),
            ("kOne = 1", "kOne = 5", "daybook::Mode::kOne"), ("limit = 10", "limit = 11", "daybook::Store::Read"),
            ("class Store {", "class Store final {", "daybook::Store"),
            ("long Count()", "[[deprecated]] long Count()", "daybook::Store::Count"),
            ("long Count()", "[[nodiscard]] long Count()", "daybook::Store::Count"),
            ("class Store {", "class [[nodiscard]] Store {", "daybook::Store"),
        ]:
            self.assertIn(name, self.broken_by((before, after)), after)

    def test_new_fields_belong_at_the_end(self):
        self.assertEqual(self.broken_by(("int size = 7;", "int more = 0; int size = 7;")), ["daybook::Options"])
        self.assertEqual(self.broken_by(("Mode mode = Mode::kOne;", "Mode mode = Mode::kOne; int more = 0;")), [])

    def test_an_interface_gains_only_functions_with_a_body(self):
        self.assertEqual(self.broken_by(("virtual void Sync() {}", "virtual void Sync() {} virtual int More() = 0;")),
                         ["daybook::Store::More"])
        self.assertEqual(self.broken_by(("virtual void Sync() {}", "virtual void Sync() {} virtual int More();")), [])
        self.assertEqual(self.broken_by(("virtual void Sync() {}", "virtual void Sync() = 0;")),
                         ["daybook::Store::Sync"] * 2)

    def test_parameters_with_a_default_may_be_added_but_not_where_users_override(self):
        self.assertEqual(self.broken_by(("Store(Options options)", "Store(Options options, int more = 0)")), [])
        self.assertEqual(self.broken_by(("Store(Options options)", "Store(Options options, int more)")),
                         ["daybook::Store::Store"])
        self.assertIn("daybook::Store::Read", self.broken_by(("limit = 10)", "limit = 10, int more = 0)")))

    def test_a_name_may_move_if_its_header_includes_the_new_one(self):
        moved = [("constexpr int kMax = 100;", "")]
        other = "namespace daybook { constexpr int kMax = 100; }"
        self.assertEqual(self.broken_by(*moved, other=other), [])
        self.assertEqual(self.broken_by(*moved, other=other, reaches=lambda header, name: header == name),
                         ["daybook::kMax"])

    def test_headers_bring_what_they_include(self):
        self.assertIn("daybook/core/uuid.h", headers.brought_by("daybook/runtime/executor.h"))


class RecordingTest(unittest.TestCase):
    def test_removing_a_method_of_app_or_a_header_is_reported(self):
        recorded = headers.recorded()
        for name in ("daybook::App::Main", "daybook::App::Project", "daybook/cluster/replica.h",
                     "daybook/process/saga.h"):
            without = [entry for entry in recorded if entry["name"] != name]
            self.assertEqual([found for found, _ in compatible.breaks(recorded, without, lambda *_: True)], [name])


class CorrectionsTest(unittest.TestCase):
    def test_a_correction_explains_its_finding_and_no_other(self):
        text = "# why\nHEADERS daybook::kMax: it was one too few\nFLAGS daybook::kMin: another surface\n"
        found = [("daybook::kMax", "was 9"), ("daybook::kMin", "is gone")]
        self.assertEqual(corrections.broken("HEADERS", found, text), ["daybook::kMin: is gone"])

    def test_one_that_explains_nothing_is_reported(self):
        self.assertRegex(corrections.broken("HEADERS", [], "HEADERS daybook::kMax: wrong\n")[0], "remove the line")

    def test_one_without_a_reason_is_refused(self):
        with self.assertRaisesRegex(ValueError, "SURFACE NAME: REASON"):
            corrections.read("HEADERS", "HEADERS daybook::kMax\n")


class BasesTest(unittest.TestCase):
    def test_a_base_may_become_indirect_but_must_not_go(self):
        def derived(name, *bases):
            return {"in": "a.h", "kind": "type", "name": f"daybook::{name}", "bases": list(bases)}

        def broken(*today):
            return [name for name, _ in compatible.breaks([derived("A", "Base")], list(today), lambda *_: True)]

        self.assertEqual(broken(derived("A", "Middle"), derived("Middle", "Base")), [])
        self.assertEqual(broken(derived("A", "Middle"), derived("Middle")), ["daybook::A"])


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    skipping.skip_if(result.skipped[0][1] if result.skipped and result.wasSuccessful() else "")
    sys.exit(not result.wasSuccessful())
