"""What the end-to-end tests share."""

import argparse
import pathlib
import tempfile
import unittest

from stack.base import wait_until
from stack.tables import Tables


class TablesCase(unittest.TestCase):
    given: argparse.Namespace
    maxDiff = None

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-tables-")))
        self.tables = Tables(self.folder / "tables", self.given.program)
        self.addCleanup(self.tables.remove)

    def eventually(self, condition, explain=str, seconds=120):
        if not wait_until(condition, seconds, step=0.2):
            self.fail(f"timed out: {explain()}\n{self.tables.readiness()}\n{self.tables.last_words()}")

    def assert_refused(self, arguments, *causes):
        done = self.tables.attempt(*arguments)
        self.assertIn(done.returncode, (1, 2), done.stdout)
        for cause in causes:
            self.assertIn(cause, done.stdout + done.stderr)
