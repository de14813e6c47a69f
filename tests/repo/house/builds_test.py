"""Tests what ./dev build compiles again, with the project's CMake modules on a library of three sources."""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from tests import ROOT

PROJECT = """cmake_minimum_required(VERSION 4.4)
project(Sample LANGUAGES CXX)
include(cmake/DaybookToolchain.cmake)
include(cmake/DaybookHeaders.cmake)
function(daybook_precompile)  # the real one needs the libraries
endfunction()
add_library(daybook_app STATIC app/one.cc app/two.cc app/lists/three.cc)
target_link_libraries(daybook_app PRIVATE daybook_warnings)
include(cmake/DaybookDevelopment.cmake)
"""
APP, LISTS = "unity_app_cxx.cxx", "unity_app_lists_cxx.cxx"


class BuildsTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="a clone ")))
        shutil.copytree(ROOT / "cmake", self.root / "cmake")
        for name in ("dev", "CMakePresets.json", ".gitignore"):
            shutil.copy(ROOT / name, self.root)
        (self.root / "cmake/packages.txt").write_text("")
        (self.root / "CMakeLists.txt").write_text(PROJECT)
        (self.root / "app/lists").mkdir(parents=True)
        for source in ("one", "two", "lists/three"):
            self.edit(source, "")

    def edit(self, source, text):
        (self.root / f"app/{source}.cc").write_text(text)

    def commit(self):
        git = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"]
        for words in (["init"], ["add", "."], ["commit", "--message=Change"]):
            subprocess.run([*git, *words], cwd=self.root, check=True, capture_output=True)

    def compiled(self, code=0, **settings):
        done = subprocess.run([self.root / "dev", "build"], env=os.environ | {"CCACHE_DISABLE": "1"} | settings,
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return sorted(re.findall(r"Building CXX object .*/(.+)\.o", done.stderr))

    def test_an_edited_source_is_compiled_alone_until_it_is_committed(self):
        self.commit()
        self.assertEqual(self.compiled(), [APP, LISTS])
        self.edit("one", "int first;\n")
        self.assertEqual(self.compiled(), ["one.cc", APP])
        self.edit("one", "int second;\n")
        self.assertEqual(self.compiled(), ["one.cc"])
        self.assertEqual(self.compiled(), [])
        self.commit()
        self.assertEqual(self.compiled(), [APP])

    @unittest.skipUnless(shutil.which("ccache"), "ccache is not installed")
    def test_a_clone_in_another_folder_finds_the_unity_files_in_the_compiler_cache(self):
        cache = {"CCACHE_DIR": self.enterContext(tempfile.TemporaryDirectory())}
        clone = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "clone")
        self.edit("one", "int first;\n")
        shutil.copytree(self.root, clone)
        for root in (self.root, clone):
            subprocess.run(["ccache", "--zero-stats"], env=os.environ | cache, check=True, capture_output=True)
            subprocess.run([root / "dev", "build"], env=os.environ | cache, check=True, capture_output=True)
        counts = subprocess.check_output(["ccache", "--print-stats"], env=os.environ | cache, text=True)
        self.assertRegex(counts, r"(?m)^cache_miss\t0$")
        self.assertRegex(counts, r"(?m)^(direct|preprocessed)_cache_hit\t[12]$")

    def test_options_that_were_configured_by_hand_stay(self):
        folder = self.root / os.environ.get("DAYBOOK_BUILDS", "build") / "release"
        subprocess.run(["cmake", "--preset=release", f"-B{folder}", "-DOWN_OPTION:BOOL=ON"], cwd=self.root, check=True,
                       capture_output=True)
        subprocess.run([self.root / "dev", "build", "--release", "build.ninja"], check=True, capture_output=True)
        self.assertTrue("OWN_OPTION:BOOL=ON" in (folder / "CMakeCache.txt").read_text())

    def test_sources_without_git_build_and_the_variable_decides_whether_warnings_are_errors(self):
        self.edit("one", "void Unused(int parameter) {}\n")
        self.assertEqual(self.compiled(DAYBOOK_WERROR="OFF"), [APP, LISTS])
        self.assertIn(APP, self.compiled(code=1, DAYBOOK_WERROR="ON"))


if __name__ == "__main__":
    unittest.main()
