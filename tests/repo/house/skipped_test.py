"""The reason of each skipped test reaches the report, through a real run of CTest."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

from tests import ROOT
from tests.repo.house.skipped import reasons

SCRIPTS = {
    "runs": "needs.need_programs('sh')",
    "program": "needs.need_programs('sh', 'no-such-program')",
    "debian": "os.environ['DAYBOOK_DEPS'] = 'conda'; needs.need_debian_libraries()",
    "gtest": r"print('a_test.cc:7: Skipped\nonly root can do this\n[  SKIPPED ] A.B'); sys.exit(77)",
    "unittest": r"""print("test_a (A.test_a) ... skipped 'needs a linter'"); sys.exit(77)""",
    "silent": "sys.exit(77)",
}


class SkippedTest(unittest.TestCase):
    def test_each_skipped_test_is_listed_with_its_reason(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "CTestTestfile.cmake").write_text("".join(
            f'add_test({name} "{sys.executable}" -c [=[import os, sys; from tests import needs; {script}]=])\n'
            f'set_tests_properties({name} PROPERTIES SKIP_RETURN_CODE 77 WORKING_DIRECTORY "{ROOT}")\n'
            for name, script in SCRIPTS.items()), "utf-8")
        subprocess.run(["ctest", "--output-junit", "results.xml"], cwd=folder, check=True, capture_output=True)
        self.assertEqual(list(reasons((folder / "results.xml").read_text("utf-8"))), [
            "program: no-such-program is not on the PATH",
            "debian: Debian packages need Debian's libraries, and this build uses those of conda-forge",
            "gtest: only root can do this",
            "unittest: needs a linter",
            "silent: see its output, with ./dev test -R NAME -- -V"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
