"""Shows which changes of the Python packages break their users, and which do not.

Run by ctest; by hand: packages_test.py
"""

import pathlib
import shutil
import tempfile
import unittest
from unittest import mock

from tests.repo.promise import packages, surface

FOLLOW = "daybook/_subscription.py"
LAKE = "daybook_lake/settings.py"


class PackagesTest(unittest.TestCase):
    def broken_by(self, file, before, after):
        """Compares today's packages with a copy that has one change."""
        package = file.partition("/")[0]
        with tempfile.TemporaryDirectory() as name:
            folder = pathlib.Path(name, "copy")
            shutil.copytree(packages.PACKAGES[package], folder, ignore=shutil.ignore_patterns("__pycache__"))
            text = (folder / file).read_text("utf-8")
            self.assertIn(before, text)
            (folder / file).write_text(text.replace(before, after), "utf-8")
            with mock.patch.dict(packages.PACKAGES, {package: folder}):
                changed = packages.today()
        return [name for name, _ in surface.contracts(packages.today(), changed)]

    def test_a_removed_name_or_method_is_reported(self):
        self.assertIn("daybook.to_json_value()", self.broken_by("daybook/__init__.py", '"to_json_value",', ""))
        self.assertEqual(self.broken_by(FOLLOW, "def pages(", "def batches("), ["daybook.Subscription.pages()"])

    def test_a_new_parameter_needs_a_default_and_defaults_stay(self):
        old = "silence_timeout: float = 15.0,"
        self.assertEqual(self.broken_by(FOLLOW, old, f"{old} more: int = 0,"), [])
        self.assertEqual(self.broken_by(FOLLOW, old, f"{old} more: int,"), ["daybook.follow()"])
        self.assertEqual(self.broken_by(FOLLOW, old, "silence_timeout: float = 5,"),
                         ["daybook.follow(silence_timeout)"])

    def test_flags_keep_their_names_and_defaults_and_stay_optional(self):
        self.assertEqual(self.broken_by(LAKE, '"--retain", "10m"', '"--retain", "1m"'), ["daybook_lake:--retain"])
        self.assertEqual(self.broken_by(LAKE, 'add("--name",', 'add("--label",'), ["daybook_lake:--name"])
        self.assertEqual(self.broken_by(LAKE, 'add("--name",', 'add("--name", required=True,'),
                         ["daybook_lake:arguments"])


if __name__ == "__main__":
    unittest.main()
