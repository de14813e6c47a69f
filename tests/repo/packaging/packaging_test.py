"""Installs Daybook into a prefix of the build folder, and builds and runs projects that use it as users do.

Run by ctest, which passes --source, --build and the compiler: see CMakeLists.txt.
"""

import argparse
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import unittest

ARGS = None
# What the kernel alone must not need.
PACKAGES = ["absl", "Protobuf", "gRPC", "RocksDB", "Boost", "simdjson", "prometheus-cpp", "spdlog", "OpenSSL", "ICU",
            "ZLIB", "GTest", "xxhash", "isal", "re2", "utf8proc", "RdKafka"]
QUICK_TO_COMPILE = ["-DCMAKE_BUILD_TYPE=", "-DCMAKE_UNITY_BUILD=ON"]


def cache_settings(base):
    """Lets ccache reuse what another clone has compiled."""
    return {"CCACHE_BASEDIR": str(base), "CCACHE_NOHASHDIR": "1", "CCACHE_SLOPPINESS": "time_macros,pch_defines"}


def run(*command, check=True, **options):
    result = subprocess.run([str(c) for c in command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                            **options)
    if check and result.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))}: exit code {result.returncode}\n{result.stdout}")
    return result


class NewProject:
    """A project that `daybook new` writes, and what its author does with it."""

    def __init__(self, tool, folder):
        shutil.rmtree(folder, ignore_errors=True)
        self.folder = folder
        said = run(tool, "new", folder).stdout
        self.commands = re.findall(r"^  (\w.*)$", said, re.MULTILINE)
        self.program = folder / re.search(r"start it with (\S+)\.", said)[1]

    def build_and_test(self, *options):
        """Runs the commands that `daybook new` printed. `options` are for the first cmake."""
        *before, configure, build, test = self.commands
        environment = {**os.environ, "CXX": ARGS.compiler, "CMAKE_CXX_COMPILER_LAUNCHER": ARGS.launcher,
                       **cache_settings(self.folder.parent)}
        script = "\n".join(["set -e", *before, " ".join([configure, *options]), build, test])
        return run("bash", "-c", script, env=environment).stdout

    def serve_and_try(self):
        """Starts the program, and runs the requests in the README. Returns the answers."""
        ports = [f"--{name}_address=127.0.0.1:0" for name in ("http", "grpc", "admin")]
        with subprocess.Popen([self.program, *ports], cwd=self.folder, stdout=subprocess.DEVNULL,
                              stderr=subprocess.PIPE, text=True) as service:
            try:
                told = (json.loads(line) for line in service.stderr)
                serving = next(line for line in told if line["message"] == "serving")
                requests = re.findall(r"^curl .*$", (self.folder / "README.md").read_text("utf-8"), re.MULTILINE)
                script = "\n".join(["set -e", *requests]).replace("curl ", "curl -sS --fail-with-body --max-time 30 ")
                script = script.replace("127.0.0.1:8080", serving["rest"]).replace("127.0.0.1:9091", serving["admin"])
                return run("bash", "-c", script).stdout
            finally:
                service.send_signal(signal.SIGTERM)


class ProjectTest(unittest.TestCase):
    """Builds the projects next to this file in `work`, against what is installed in `prefix`."""

    prefix = ""

    def configure(self, project, *options, check=True):
        build = self.work / project
        shutil.rmtree(build, ignore_errors=True)
        common = [f"-DCMAKE_CXX_COMPILER={ARGS.compiler}", f"-DCMAKE_CXX_COMPILER_LAUNCHER={ARGS.launcher}",
                  *QUICK_TO_COMPILE, f"-DCMAKE_PREFIX_PATH={self.prefix}"]
        source = pathlib.Path(__file__).resolve().parent / project
        return build, run("cmake", "-G", "Ninja", "-S", source, "-B", build, *common, *options, check=check)

    def build(self, project, *options):
        build, _ = self.configure(project, *options)
        run("cmake", "--build", build, "--parallel", "2",
            env={**os.environ, **cache_settings(ARGS.source)})
        return build


class PackagingTest(ProjectTest):
    @classmethod
    def setUpClass(cls):
        cls.work = pathlib.Path(ARGS.build) / "packaging"
        cls.prefix = cls.work / "prefix"
        shutil.rmtree(cls.prefix, ignore_errors=True)
        run("cmake", "--install", ARGS.build, "--prefix", cls.prefix)
        cls.package = next(cls.prefix.glob("lib*/**/DaybookConfig.cmake")).parent

    def test_an_installed_package_serves_an_aggregate_with_its_own_messages(self):
        build = self.build("consumer")
        data = self.work / "consumer-data"
        shutil.rmtree(data, ignore_errors=True)
        first = run(build / "consumer", data).stdout.splitlines()
        self.assertEqual(first, ["install: committed revision=1", "read: committed revision=2",
                                 "read: committed revision=2 duplicate", "state: 42 kWh in the cellar"])
        again = run(build / "consumer", data).stdout.splitlines()
        self.assertEqual(again, ["install: unchanged revision=2", "read: committed revision=2 duplicate",
                                 "read: committed revision=2 duplicate", "state: 42 kWh in the cellar"])
        self.assertIn("[  PASSED  ] 1 test", run(build / "meter_test").stdout)
        run("cmake", "--install", build, "--prefix", build / "installed", "--strip")
        moved = (build / "installed").rename(build / "moved")
        self.assertEqual(run(moved / "bin/consumer", data).stdout.splitlines(), again)
        for library in re.findall(r"(?:libstdc\+\+|libgcc_s)\S+ => (\S+)", run("ldd", moved / "bin/consumer").stdout):
            self.assertTrue(library.startswith((f"{moved}/", "/lib", "/usr/lib")), f"{library} is the toolchain's")

    def test_a_service_of_two_aggregates_runs_on_the_host(self):
        """Written from the package and the manual alone: REST, gRPC, lists, an event that was renamed."""
        build = self.build("billing")
        self.assertIn("[  PASSED  ] 12 tests", run(build / "billing_test").stdout)

    def test_a_new_project_is_a_service_with_its_own_name(self):
        project = NewProject(self.prefix / "bin/daybook", self.work / "order-desk")
        self.assertIn("100% tests passed", project.build_and_test())
        answers = project.serve_and_try()
        self.assertIn('{"items":[{"id":"desk","name":"Desk","status":"STATUS_CLOSED","version":2}]', answers)
        self.assertTrue(answers.endswith("ok\n"), answers)
        self.assertTrue((project.folder / "order-desk-data").is_dir())
        self.assertIn("libjemalloc", run("ldd", project.program).stdout)
        wrong = run(project.program, check=False, env={"ORDER_DESK_HTTP_THREADS": "many"}).stdout
        self.assertIn("environment variable ORDER_DESK_HTTP_THREADS", wrong)

    def test_the_services_are_installed_too_and_can_be_installed_alone(self):
        services = ["beneficiary", "beneficiary-switch"]
        for program in ["daybook", *services]:
            self.assertTrue(run(self.prefix / "bin" / program, "--version").stdout.startswith(program))
        for component, programs in (("services", services), ("tool", ["daybook"])):
            alone = self.work / component
            shutil.rmtree(alone, ignore_errors=True)
            run("cmake", "--install", ARGS.build, "--component", component, "--prefix", alone)
            self.assertEqual(sorted(str(f.relative_to(alone)) for f in alone.rglob("*")
                                    if f.is_file() and ".so" not in f.suffixes),
                             [f"bin/{program}" for program in programs])

    def test_the_core_needs_no_other_package(self):
        disabled = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{package}=ON" for package in PACKAGES]
        build = self.build("core_only", "-DCOMPONENTS=core", *disabled)
        self.assertEqual(run(build / "core_only").stdout, "meter/m-1\n")

    def test_a_component_whose_package_is_missing_names_it(self):
        for component, package in [("base", "absl"), ("rocks", "RocksDB"), ("kafka", "RdKafka"), ("testing", "GTest")]:
            _, result = self.configure("core_only", f"-DCOMPONENTS={component}",
                                       f"-DCMAKE_DISABLE_FIND_PACKAGE_{package}=ON", check=False)
            self.assertNotEqual(result.returncode, 0, component)
            self.assertIn(package, result.stdout)

    def test_an_untested_rocksdb_needs_an_explicit_option(self):
        def check(version, *options):
            script = self.work / "rocksdb.cmake"
            script.write_text("cmake_minimum_required(VERSION 4.4)\n"
                              f'include("{ARGS.source}/cmake/DaybookRocksDB.cmake")\n'
                              f'daybook_check_rocksdb_version("{version}")\n', "utf-8")
            result = run("cmake", *options, "-P", script, check=False)
            return result.returncode, re.sub(r"\s+", " ", result.stdout)

        for version in ("7.8.3", "9.10.0", "11.8.1"):
            self.assertEqual(check(version), (0, ""))
        for version in ("7.80.0", "9.1.0", "10.4.2", ""):
            code, said = check(version)
            self.assertEqual(code, 1)
            self.assertRegex(said, "RocksDB 7.8, 9.10, 11.8, .* -DDAYBOOK_ALLOW_UNTESTED_ROCKSDB=ON")
        code, said = check("10.4.2", "-DDAYBOOK_ALLOW_UNTESTED_ROCKSDB=ON")
        self.assertEqual(code, 0)
        self.assertIn("CMake Warning", said)

    def test_an_untested_rocksdb_stops_only_a_project_that_links_it(self):
        project = self.work / "untested"
        project.mkdir(exist_ok=True)
        (project / "RocksDBConfig.cmake").write_text(
            "set(RocksDB_VERSION 10.4.2)\nadd_library(RocksDB::rocksdb-shared INTERFACE IMPORTED)\n", "utf-8")
        (project / "main.cc").write_text("int main() {}\n", "utf-8")
        (project / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 4.4)\nproject(Untested LANGUAGES CXX)\n"
            f'add_subdirectory("{ARGS.source}" daybook EXCLUDE_FROM_ALL)\n'
            "add_executable(untested main.cc)\ntarget_link_libraries(untested PRIVATE daybook::${COMPONENT})\n",
            "utf-8")
        for component, code in (("runtime", 0), ("app", 1)):
            result = run("cmake", "-G", "Ninja", "-S", project, "-B", project / "build", f"-DRocksDB_DIR={project}",
                         f"-DCOMPONENT={component}", check=False)
            self.assertEqual(result.returncode, code, result.stdout)
        self.assertIn("-DDAYBOOK_ALLOW_UNTESTED_ROCKSDB=ON", result.stdout)

    def test_jemalloc_is_linked_unless_it_is_missing_or_unwanted(self):
        project = self.work / "allocator"
        project.mkdir(exist_ok=True)
        (project / "main.cc").write_text("int main() {}\n", "utf-8")
        (project / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 4.4)\nproject(Allocator LANGUAGES CXX)\n"
            "find_package(Daybook CONFIG REQUIRED COMPONENTS core)\n"
            "add_executable(program main.cc)\ndaybook_use_jemalloc(program)\n"
            "add_library(checks INTERFACE)\ntarget_link_options(checks INTERFACE ${CHECKS})\n"
            "target_link_libraries(program PRIVATE checks)\n", "utf-8")

        def configure(*options):
            shutil.rmtree(project / "build", ignore_errors=True)
            said = run("cmake", "-G", "Ninja", "-S", project, "-B", project / "build",
                       f"-DDaybook_DIR={self.package}", *options).stdout
            return "libjemalloc" in (project / "build/build.ninja").read_text("utf-8"), "libjemalloc-dev" in said

        self.assertEqual(configure("-DCHECKS=-Wl,--no-as-needed,-lstdc++"), (True, False))
        run("cmake", "--build", project / "build")
        # The first library supplies operator new and operator delete.
        self.assertRegex(run("ldd", project / "build/program").stdout, r"(?s)libjemalloc.*libstdc\+\+")
        for option in ("DAYBOOK_USE_JEMALLOC=OFF", "CMAKE_CXX_FLAGS=-fsanitize=address", "CHECKS=-fsanitize=thread"):
            self.assertEqual(configure(f"-D{option}"), (False, False), option)
        self.assertEqual(configure(f"-DCMAKE_FIND_ROOT_PATH={project}", "-DCMAKE_FIND_ROOT_PATH_MODE_LIBRARY=ONLY"),
                         (False, True))

    def test_an_unknown_component_is_refused_with_those_that_there_are(self):
        _, result = self.configure("core_only", "-DCOMPONENTS=core;sql", check=False)
        self.assertNotEqual(result.returncode, 0)
        said = re.sub(r"\s+", " ", result.stdout)
        self.assertRegex(said, r'no component "sql" here; it has: core base codec .*rocks')

    def test_what_is_installed_names_no_place_of_this_build(self):
        files = [*self.prefix.rglob("*.cmake"), *self.prefix.rglob("*.pb.h")]  # what the build has generated
        self.assertGreater(len(files), 30)
        for file in files:
            text = file.read_text("utf-8")
            for place in (ARGS.source, ARGS.build):
                # Only at the start of a path: a clone in /daybook is not what include/daybook/ means.
                self.assertIsNone(re.search(rf"(?<![\w}}]){re.escape(place)}/", text), file)

    def test_every_header_that_an_installed_one_includes_is_installed(self):
        include = self.prefix / "include"
        for file in include.rglob("*.h"):
            for name in re.findall(r'^#include "(daybook/[^"]+)"', file.read_text("utf-8"), flags=re.MULTILINE):
                self.assertTrue((include / name).is_file(), f"{file.relative_to(include)} includes {name}")


class SubdirectoryTest(ProjectTest):
    def setUp(self):
        self.work = pathlib.Path(ARGS.build)

    def test_a_subdirectory_serves_it_too_also_where_sources_are_compiled_together(self):
        build = self.build("subdirectory", f"-DDAYBOOK_SOURCE_DIR={ARGS.source}", "-DDAYBOOK_STATIC_ROCKSDB=ON")
        self.assertEqual(run(build / "store", build / "data").stdout, "42 kWh\n")
        self.assertNotIn("librocksdb", run("ldd", build / "store").stdout)
        self.assertEqual(run(build / "subdirectory").stdout, "meter.v1.ReadingTaken 42\n")


class FetchedTest(unittest.TestCase):
    """Daybook as a part of a project's build, from a git repository."""

    def test_a_new_project_builds_daybook_with_the_packages_that_it_needs(self):
        work = pathlib.Path(ARGS.build) / "fetched"
        repository = work / "daybook.git"
        shutil.rmtree(repository, ignore_errors=True)
        run("git", "init", "--quiet", "--bare", repository)
        git = ["git", "--git-dir", repository, "--work-tree", ARGS.source, "-c", "user.name=Test", "-c", "user.email=-"]
        run(*git, "add", "--all", cwd=ARGS.source)
        run(*git, "commit", "--quiet", "--message=The sources as they are")

        project = NewProject(ARGS.tool, work / "orders")
        not_needed = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{package}=ON" for package in ("ICU", "RdKafka", "simdjson")]
        unoptimised = "-DCMAKE_BUILD_TYPE="  # is quicker to compile
        said = project.build_and_test(f"-DDAYBOOK_GIT=file://{repository}", *not_needed, unoptimised)
        self.assertIn("100% tests passed", said)
        self.assertNotIn("cdc", said, "only what the project links is compiled")
        self.assertIn('"status":"STATUS_CLOSED"', project.serve_and_try())
        self.assertFalse(b"ack_before_sync" in project.program.read_bytes(), "seeded bugs are compiled out")


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    for name in ("source", "build", "compiler", "launcher", "tool"):
        parser.add_argument(f"--{name}", default="")
    ARGS, rest = parser.parse_known_args()
    sys.exit(unittest.main(argv=[sys.argv[0], *rest], verbosity=2))
