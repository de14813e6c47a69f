"""find_package(Daybook VERSION) accepts this release for the version of every release so far, and for no later one.

Run by ctest; by hand: version_test.py DaybookConfigVersion.cmake
"""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

VERSION_FILE = pathlib.Path()
RELEASES = ("0.1", "0.1.0", "0.2", "0.2.0", "0.3", "0.3.0", "0.4", "0.4.0", "0.5", "0.5.0")


class VersionTest(unittest.TestCase):
    def accepts(self, version):
        """Calls find_package on the version file with an empty package next to it."""
        with tempfile.TemporaryDirectory() as name:
            folder = pathlib.Path(name)
            shutil.copy(VERSION_FILE, folder)
            (folder / "DaybookConfig.cmake").touch()
            (folder / "find.cmake").write_text(
                f'find_package(Daybook {version} QUIET CONFIG PATHS "{folder}" NO_DEFAULT_PATH)\n'
                'message(STATUS "${Daybook_FOUND}")\n', "utf-8")
            done = subprocess.run(["cmake", "-P", folder / "find.cmake"], capture_output=True, text=True, check=True)
        return {"-- 1": True, "-- 0": False}[done.stdout.strip()]

    def test_every_release_so_far_is_accepted(self):
        self.assertEqual([version for version in RELEASES if not self.accepts(version)], [],
                         "see COMPATIBILITY in cmake/DaybookInstall.cmake")

    def test_later_releases_are_refused(self):
        found = re.search(r'set\(PACKAGE_VERSION "(\d+)\.(\d+)\.(\d+)"\)', VERSION_FILE.read_text("utf-8"))
        major, minor, patch = map(int, found.groups())
        later = (f"{major}.{minor}.{patch + 1}", f"{major}.{minor + 1}", f"{major + 1}.0")
        self.assertEqual([version for version in later if self.accepts(version)], [])


if __name__ == "__main__":
    VERSION_FILE = pathlib.Path(sys.argv.pop(1))
    unittest.main()
