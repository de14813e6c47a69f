"""A tiny git repository for the tests of ./dev check. It has this package, and stand-ins for ./dev and the linters."""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from tests import ROOT

COPIED = (".ci/run", ".clang-tidy", "stack/[_bp]*.py", "tests/__init__.py", "tests/repo/check/*.*",
          "tests/repo/house/*.py", "tests/repo/lint/*.py")
# Notes each call, and passes one test for each run of tests. BROKEN, SLOW and FAILING are patterns of calls.
FAKE_DEV = r"""#!/bin/bash
readonly second_tier='^(stack|browser|rebuild)$'
if [[ $1 == check ]]; then exec "$PYTHON" -m tests.repo.check "${@:2}"; fi
if [[ $1 == exec ]]; then DAYBOOK_BUILDS=build/$DAYBOOK_DEPS exec "${@:2}"; fi
if [[ $* == *build.ninja ]]; then [[ $* != $BROKEN ]]; exit; fi
echo "$*" >> build/calls
echo "$DAYBOOK_WERROR$DAYBOOK_TEST_UNTIL" >> build/environments
if [[ $* == $SLOW ]]; then
  sleep 600 &
  echo $! > build/sleeper
  wait
fi
if [[ $* == $BROKEN ]]; then exit 1; fi
if [[ $1 != test ]]; then exit 0; fi
results=${DAYBOOK_BUILDS:-build}/dev
if [[ $2 == --?san-core || $2 == --release ]]; then results=${DAYBOOK_BUILDS:-build}/${2#--}; fi
if [[ $2 == --rest ]]; then results+=/rest; fi
mkdir -p $results/failures
failed='' outputs='' failure=''
if [[ $* == $FAILING ]]; then
  failed='"bad": "it failed 3 times"' outputs='"bad": "failures/bad.txt"'
  failure="<testcase name='bad' status='fail'><failure/></testcase>"
  echo "the reason" > $results/failures/bad.txt
fi
echo "<testsuite><testcase name='$$' status='run'/>$failure</testsuite>" > $results/test-results.xml
echo "{\"unstable\": [], \"failed\": {$failed}, \"skipped\": [], \"outputs\": {$outputs}}" > $results/verdicts.json
[[ ! $failed ]]
"""
# RocksDB 9.10 has dropped the parameter.
FAKE_MICROMAMBA = """#!/bin/bash
while [[ $1 != --prefix ]]; do shift; done
mkdir -p "$2/include/rocksdb" && echo 'void EnableFileDeletions();' > "$2/include/rocksdb/db.h"
"""
# The real modules can still be imported. As programs, they only note the call.
FAKE_PROGRAM = """import sys
if __name__ == "__main__":
    print(__file__.rpartition("/")[2], *sys.argv[1:], file=open("build/calls", "a"))
    sys.exit(0)
"""
SECOND_TIER = "".join(f"add_test({name} true)\nset_tests_properties({name} PROPERTIES LABELS {label})\n" for name, label
                      in (("a.kafka", "stack"), ("b.page", "browser"), ("promise.old", "stack"), ("c.first", "unit")))
COVERED = '"a.kafka" = ["store", "app", "bus"]\n"b.page" = ["http", "tool"]\n'
MODULES = ("store", "app", "bus", "http", "tool")
TOOLS = ("bash", "sh", "env", "git", "date", "dirname", "mkdir", "sleep", "ctest", "ninja", "g++")


class SampleProjectTest(unittest.TestCase):
    """Each module has a library and a test. The commits change the modules in the order of MODULES."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name).resolve()
        for file in (file for pattern in COPIED for file in ROOT.glob(pattern) if file.is_file()):
            self.write(file.relative_to(ROOT), file.read_text("utf-8"))
        for name in ("lint", "new_files"):
            text = (ROOT / f"tests/repo/lint/{name}.py").read_text("utf-8")
            self.write(f"tests/repo/lint/{name}.py", FAKE_PROGRAM + text)
        self.write("tests/repo/lint/existing_files.txt", "framework/daybook/app/old.h\n")
        self.write("tests/repo/check/covered.toml", COVERED)
        self.write("cmake/environment.yml", "")
        self.write(".gitignore", "build/\n__pycache__/\n")
        self.write("dev", FAKE_DEV).chmod(0o755)
        self.add_tools()
        self.add_modules()
        for build, call in (("build", "void EnableFileDeletions(bool = true);"),
                            ("build/conda", "void EnableFileDeletions();")):
            self.add_build(build, call)

    def write(self, path, text):
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, "utf-8")
        return file

    def add_tools(self):
        self.write("build/bin/micromamba", FAKE_MICROMAMBA).chmod(0o755)
        for name in ("clang-format-22", "clang-tidy-22"):
            self.write(f"build/bin/{name}", "#!/bin/sh\n").chmod(0o755)
        for name in TOOLS:
            (self.root / "build/bin" / name).symlink_to(shutil.which(name))

    def git(self, *arguments):
        subprocess.run(["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", "-c",
                        "commit.gpgsign=false", *arguments], cwd=self.root, check=True, capture_output=True)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--message=Change")

    def add_modules(self):
        self.git("init", "--initial-branch=main")
        self.commit()
        for module in MODULES:
            self.write(f"framework/daybook/{module}/CMakeLists.txt", "")
            self.write(f"framework/daybook/{module}/code.cc", "#include <rocksdb/db.h>\n" if module == "store" else "")
            self.write(f"framework/daybook/{module}/tests/code_test.cc", "")
            self.commit()

    def add_build(self, builds, rocksdb):
        """What CMake leaves in the build folders."""
        build, entries, executables = self.root / builds / "release", [], ""
        include = self.write(f"{builds}/include/rocksdb/db.h", rocksdb).parents[1]
        for module in MODULES:
            folder = self.root / "framework/daybook" / module
            executables += f"{module}_test|unit||{folder}/tests/code_test.cc\n"
            for target, source in ((module, "code.cc"), (f"{module}_test", "tests/code_test.cc")):
                unity = self.write(build / f"CMakeFiles/{target}.dir/Unity/0.cxx", f'#include "{folder / source}"\n')
                command = f"g++ -I{self.root}/framework -isystem {include} -std=c++23 -o {unity}.o -c {unity}"
                entries.append({"command": command, "file": str(unity)})
        self.write(build / "compile_commands.json", json.dumps(entries))
        self.write(build / "build.ninja", "")
        self.write(build.parent / "dev/CTestTestfile.cmake", SECOND_TIER)
        for preset in ("dev", "tsan-core", "asan-core"):
            self.write(f"{builds}/{preset}/test_sources.txt", executables)

    def start(self, *argv, **settings):
        self.write("build/calls", "")
        environment = {"PATH": str(self.root / "build/bin"), "PYTHON": sys.executable,
                       "XDG_CACHE_HOME": str(self.root / "build/cache"), "HOME": str(self.root / "build")}
        return subprocess.Popen(argv, cwd=self.root, env=environment | settings, text=True, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def run_program(self, *argv, **settings):
        """The exit code and the output."""
        with self.start(*argv, **settings) as process:
            output = process.communicate(timeout=120)[0]
        return process.returncode, output

    def check(self, *options, **settings):
        return self.run_program("./dev", "check", *options, **settings)

    def calls(self):
        return (self.root / "build/calls").read_text("utf-8").splitlines()
