"""Checks the GitHub Actions workflow with actionlint, which also runs ShellCheck on its scripts."""

import os
import subprocess
import unittest

from stack import conda
from tests import ROOT
from tests.needs import need_programs

WORKFLOW = ROOT / ".github/workflows/ci.yml"


def actionlint(text):
    programs = conda.programs("actionlint", "actionlint", "shellcheck")
    return subprocess.run([programs / "actionlint", f"-shellcheck={programs / 'shellcheck'}", "-"], input=text,
                          capture_output=True, text=True, check=False)


class WorkflowTest(unittest.TestCase):
    def test_it_is_valid_and_calls_the_script_of_ci(self):
        text = WORKFLOW.read_text("utf-8")
        done = actionlint(text)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "", ""))
        self.assertIn("\n        run: .ci/run\n", text)
        self.assertTrue(os.access(ROOT / ".ci/run", os.X_OK))

    def test_a_misspelt_input_is_found(self):
        done = actionlint(WORKFLOW.read_text("utf-8").replace("fetch-depth", "fetch_depth"))
        self.assertIn('input "fetch_depth" is not defined', done.stdout)


if __name__ == "__main__":
    need_programs("micromamba")
    unittest.main(verbosity=2)
