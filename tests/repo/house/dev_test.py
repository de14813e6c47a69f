"""Tests of ./dev itself: its help, its checks, and `./dev run` with a stand-in for the service.

Run by ctest; by hand: python3 -m tests.repo.house.dev_test
"""

import os
import pathlib
import platform
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

from stack.base import free_ports
from tests import ROOT

DEV = str(ROOT / "dev")

# Answers what ./dev run asks of the service: /readyz on the admin port, one client's list on the HTTP port.
FAKE_SERVICE = '''#!/usr/bin/env python3
import http.server, os, signal, sys, threading
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
flags = dict(a.lstrip("-").split("=", 1) for a in sys.argv[1:] if "=" in a)
if "--init" in sys.argv:
    sys.exit()
print("FLAGS", sorted(flags.items()), flush=True)
if flags.get("fail"):
    sys.exit(int(flags["fail"]))
assert os.path.isdir(flags["data_dir"]) and not os.listdir(flags["data_dir"])
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        known = self.path == "/readyz" or "EBPCLI000003" in self.path
        body = b'{"items":[{"id":"3f0e0000-0000-5000-8000-000000000001"}]}' if known else b'{"items":[]}'
        self.send_response(200); self.send_header("Content-Length", str(len(body))); self.end_headers()
        self.wfile.write(body)
    def log_message(self, *a): pass
def serve(address):
    host, port = address.rsplit(":", 1)
    server = http.server.ThreadingHTTPServer((host, int(port)), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
serve(flags["http_address"]); serve(flags["admin_address"])
signal.sigwait([signal.SIGTERM])
print("DRAINED", flush=True)
'''


def dev(*args, **kwargs):
    return subprocess.run([DEV, *args], capture_output=True, text=True, timeout=60, stdin=subprocess.DEVNULL, **kwargs)


def copy_dev(folder):
    (folder / "cmake").mkdir(mode=0o755)
    shutil.copy(ROOT / "dev", folder)
    for name in ("builds.sh", "libraries.sh", "environment.yml", "conda_toolchain.cmake"):
        shutil.copy(ROOT / "cmake" / name, folder / "cmake")


def fake_toolchain(folder, gcc="16.2.0", cmake="4.4.4", sysroot=""):
    """Returns a PATH on which g++ and cmake have these versions."""
    (folder / "bin").mkdir(mode=0o755, exist_ok=True)
    scripts = {"g++": f'if [ "$1" = -print-sysroot ]; then echo "{sysroot}"; else echo "{gcc}"; fi',
               "cmake": f'if [ "$1" = --version ]; then echo "cmake version {cmake}"; else echo "cmake $*"; fi'}
    for name, script in scripts.items():
        (folder / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
        (folder / "bin" / name).chmod(0o755)
    return f"{folder}/bin:/usr/bin:/bin"


class HelpTest(unittest.TestCase):
    def test_help_names_every_command_and_each_command_has_its_own(self):
        top = dev("--help")
        self.assertEqual(top.returncode, 0)
        for command in ["new", "run", "test", "bench", "stack", "demo", "check", "lint", "fmt", "build", "docs",
                        "release", "exec", "clean"]:
            self.assertRegex(top.stdout, rf"(?m)^  {command} ")
            one = dev(command, "--help")
            self.assertEqual(one.returncode, 0, one.stderr)
            self.assertIn(f"usage: ./dev {command}", one.stdout)

    def test_the_long_runs_have_a_help_of_their_own_and_name_a_wrong_one(self):
        for name in ("ingestion", "soak"):
            self.assertRegex(dev("test", "--long", "--help").stdout, rf"(?m)^  {name} ")

    def test_an_unknown_command_or_option_is_a_usage_error_that_names_it(self):
        for args, named in [(["walk"], "walk"), (["test", "--fast"], "--fast"), (["run", "--data_dir=x"], "--"),
                            (["test", "--all", "--quick"], "not both"), (["test", "--asan", "--tsan"], "not both"),
                            (["test", "--long", "nosuch"], "nosuch")]:
            result = dev(*args)
            self.assertEqual(result.returncode, 2)
            self.assertIn(named, result.stderr)


class PackagesTest(unittest.TestCase):
    PACKAGES = """# all of them
# build: for a build
bash
awk
no-such-package-0 | bash
no-such-package-1 | no-such-package-1a
# clang: the second compiler
no-such-package-2
# system: for tests
no-such-package-3
# browser: for pages
no-such-package-4
# stack: for the real systems
no-such-package-3
no-such-package-5
"""

    def missing_for(self, *command):
        """What ./dev names when it may not install: the numbers of the packages above."""
        if os.geteuid() != 0 or not shutil.which("dpkg-query"):
            self.skipTest("needs Debian, and root to become nobody")
        with tempfile.TemporaryDirectory() as folder:
            os.chmod(folder, 0o755)
            copy_dev(pathlib.Path(folder))
            (pathlib.Path(folder) / "cmake/packages.txt").write_text(self.PACKAGES)
            result = subprocess.run([folder + "/dev", *command], capture_output=True, text=True, timeout=60, cwd="/",
                                    user=65534, group=65534, extra_groups=[],
                                    env={"PATH": fake_toolchain(pathlib.Path(folder)), "DAYBOOK_DEPS": "system"})
        self.assertEqual(result.returncode, 3, result.stderr)
        self.assertRegex(result.stderr, r"apt-get satisfy .* 'no-such-package-1 \| no-such-package-1a(, .*)?'\n")
        self.assertNotIn("bash", result.stderr)
        self.assertNotIn("awk", result.stderr, "an installed package provides it")
        return re.findall(r"no-such-package-(\d)\b", result.stderr)

    def test_without_root_a_command_names_what_it_needs_and_exits_3(self):
        for command in (["run"], ["build"], ["test"], ["test", "--quick"], ["test", "-R", "Name"]):
            self.assertEqual(self.missing_for(*command), ["1"], command)
        for command in (["build", "--clang"], ["lint"]):
            self.assertEqual(self.missing_for(*command), ["1", "2"], command)
        self.assertEqual(self.missing_for("demo"), ["1", "3", "5"])

    def test_only_the_second_tier_needs_a_browser_and_kafka(self):
        self.assertEqual(self.missing_for("test", "--first"), ["1", "2", "3"])
        for tier in ("--all", "--rest"):
            self.assertEqual(self.missing_for("test", tier), ["1", "2", "3", "4", "5"])


class TemporaryFilesTest(unittest.TestCase):
    """CTest is a stand-in that leaves a file, prints its TMPDIR, and fails."""

    def folder_of_tests(self, *options, **settings):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        copy_dev(root)
        (root / "cmake/packages.txt").write_text("")
        path = fake_toolchain(root)
        for name, script in (("ctest", 'touch "${TMPDIR:-.}/left"; echo "TMPDIR=$TMPDIR"; exit 8'),
                             ("python3", "echo unit"), ("apt-cache", "exit 1"), ("ninja", "")):
            (root / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
            (root / "bin" / name).chmod(0o755)
        result = subprocess.run([root / "dev", "test", *options], capture_output=True, text=True, timeout=60,
                                env={"PATH": path, "DAYBOOK_DEPS": "system"} | settings)
        self.assertEqual(result.returncode, 8, result.stderr)
        return re.search(r"(?m)^TMPDIR=(.*)$", result.stdout)[1]

    def test_the_first_tier_gets_a_folder_in_memory_which_is_removed_afterwards(self):
        memory = os.statvfs("/dev/shm")
        if memory.f_bavail * memory.f_frsize < 5 << 30 or memory.f_flag & os.ST_NOEXEC:
            self.skipTest("/dev/shm is small, or cannot hold programs")
        for options in ([], ["--first"]):
            folder = pathlib.Path(self.folder_of_tests(*options))
            self.assertEqual((folder.parent, folder.exists()), (pathlib.Path("/dev/shm"), False))

    def test_the_second_tier_and_other_builds_use_the_disk(self):
        for option in ("--rest", "--all", "--release"):
            self.assertEqual(self.folder_of_tests(option), "", option)

    def test_a_given_folder_is_used_and_kept(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.assertEqual((self.folder_of_tests(TMPDIR=folder), os.listdir(folder)), (folder, ["left"]))


class EnvironmentTest(unittest.TestCase):
    """With a stand-in for micromamba, which creates an environment with one program."""

    MICROMAMBA = """#!/bin/sh
echo "$*" >> "$HOME/calls"
mkdir -p "$4/bin" && ln -s "$(command -v printenv)" "$4/bin/show" && ! test -e "$HOME/offline"
"""

    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        copy_dev(self.home)
        (self.home / "cmake/packages.txt").write_text("# build: for a build\nno-such-package\n")
        self.env = {"HOME": str(self.home), "PATH": "/usr/bin:/bin", "DAYBOOK_DEPS": "conda"}
        if shutil.which("micromamba", path=self.env["PATH"]) or os.uname().machine != "x86_64":
            self.skipTest("needs x86-64, without micromamba in /usr/bin")

    def install_micromamba(self):
        program = self.home / ".local/bin/micromamba"
        program.parent.mkdir(parents=True)
        program.write_text(self.MICROMAMBA)
        program.chmod(0o755)

    def show(self, variable, **settings):
        return subprocess.run([self.home / "dev", "exec", "show", variable], env=self.env | settings, timeout=60,
                              capture_output=True, text=True, stdin=subprocess.DEVNULL)

    def test_without_micromamba_it_says_how_to_get_it(self):
        result = self.show("CXX")
        self.assertEqual(result.returncode, 3)
        self.assertIn("chmod +x ~/.local/bin/micromamba", result.stderr)

    def test_the_environment_is_created_once_for_each_set_of_pins(self):
        self.install_micromamba()
        toolchain = self.show("CMAKE_TOOLCHAIN_FILE").stdout.strip()
        self.assertEqual(pathlib.Path(toolchain).read_text(), (ROOT / "cmake/conda_toolchain.cmake").read_text())
        pins = self.home / "cmake/environment.yml"
        pins.write_text(pins.read_text() + "# A comment changes nothing.\n")
        self.assertEqual(self.show("DAYBOOK_BUILDS").stdout, "build/conda\n")
        self.assertEqual(len((self.home / "calls").read_text().splitlines()), 1)
        pins.write_text(pins.read_text() + "  - another=1.0\n")
        self.assertNotIn(self.show("CMAKE_TOOLCHAIN_FILE").stdout.strip(), (toolchain, ""))

    def test_an_incomplete_environment_is_not_used(self):
        self.install_micromamba()
        (self.home / "offline").touch()
        for _ in range(2):
            self.assertIn("micromamba could not create the environment", self.show("CXX").stderr)
        (self.home / "offline").unlink()
        self.assertEqual(self.show("CXX").returncode, 0)

    def test_a_wrong_setting_is_refused(self):
        self.assertIn("Set it to system or conda", self.show("CXX", DAYBOOK_DEPS="vcpkg").stderr)
        self.assertIn("without spaces", self.show("CXX", XDG_CACHE_HOME="/my cache").stderr)


class ToolchainTest(unittest.TestCase):
    UNFIT = (({"gcc": "14.2.0"}, "g++ is 14.2.0"), ({"gcc": ""}, "g++ is missing"),
             ({"cmake": "3.31.6"}, "cmake is 3.31.6"), ({"cmake": "4.3.9"}, "cmake is 4.3.9"),
             ({"sysroot": "/environment/sysroot"}, "g++ has a sysroot of its own"))

    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        copy_dev(self.home)
        (self.home / "cmake/packages.txt").write_text("")

    def dev(self, *arguments, source="", **toolchain):
        env = {"HOME": str(self.home), "PATH": fake_toolchain(self.home, **toolchain), "DAYBOOK_DEPS": source}
        return subprocess.run([self.home / "dev", *arguments], env=env, timeout=60, capture_output=True, text=True,
                              stdin=subprocess.DEVNULL)

    def need_debian(self, *releases):
        system = platform.freedesktop_os_release()
        if (system["ID"], platform.machine()) != ("debian", "x86_64") or system.get("VERSION_ID") not in releases:
            self.skipTest(f"needs Debian {' or '.join(releases)} on x86-64")

    def test_the_system_serves_only_with_a_current_compiler_and_cmake(self):
        self.need_debian("12", "13")
        program = self.home / ".local/bin/micromamba"
        program.parent.mkdir(parents=True)
        program.write_text(EnvironmentTest.MICROMAMBA)
        program.chmod(0o755)
        for toolchain in ({}, {"gcc": "17.1.0", "cmake": "4.10.0", "sysroot": "/"}):
            self.assertEqual(self.dev("exec", "printenv", "DAYBOOK_DEPS", **toolchain).stdout, "system\n", toolchain)
        for toolchain, _ in self.UNFIT:
            self.assertEqual(self.dev("exec", "printenv", "DAYBOOK_DEPS", **toolchain).stdout, "conda\n", toolchain)

    def test_a_forced_system_without_them_is_refused_with_the_cause_and_a_next_step(self):
        for toolchain, cause in self.UNFIT:
            result = self.dev("build", source="system", **toolchain)
            self.assertEqual(result.returncode, 3, result.stderr)
            self.assertRegex(result.stderr, rf"(?s){re.escape(cause)}.*Unset DAYBOOK_DEPS.*install_toolchain\.sh")
        self.assertEqual(self.dev("build", "--help", source="system", gcc="12.2.0").returncode, 0)

    def test_clang_builds_only_if_it_has_the_standard_library_and_warnings_are_errors_only_as_in_ci(self):
        self.need_debian("12")
        fake_toolchain(self.home)
        clang = self.home / "bin/clang++-22"
        for gcc, exit_code, options in (("16.2.0", 0, "ON"), ("16.2.0", 1, "OFF -DCMAKE_CXX_COMPILER=g++"),
                                        ("17.1.0", 0, "OFF -DCMAKE_CXX_COMPILER=g++")):
            clang.write_text(f"#!/bin/sh\ncat >/dev/null\nexit {exit_code}\n")
            clang.chmod(0o755)
            said = self.dev("build", source="system", gcc=gcc).stderr
            self.assertIn(f"cmake --preset dev -B build/dev -DDAYBOOK_WERROR={options}\n", said)


class RunTest(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.addCleanup(self.folder.cleanup)
        fake = pathlib.Path(self.folder.name) / "fake"
        fake.write_text(FAKE_SERVICE)
        fake.chmod(0o755)
        self.env = dict(os.environ, DAYBOOK_RUN_BINARY=str(fake))
        self.ports = dict(zip(("http_address", "grpc_address", "admin_address"), free_ports(3)))
        self.addresses = [f"--{name}=127.0.0.1:{port}" for name, port in self.ports.items()]

    def start(self, *flags):
        process = subprocess.Popen([DEV, "run", "--", *self.addresses, *flags], env=self.env, text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, stdin=subprocess.DEVNULL)
        self.addCleanup(process.kill)
        return process

    def read_until_ready(self, process):
        text = ""
        limit = time.monotonic() + 50
        while "Ctrl-C ends it" not in text and time.monotonic() < limit:
            line = process.stdout.readline()
            if not line:
                break
            text += line
        return text

    def test_it_prints_requests_with_real_ids_and_ends_cleanly_on_a_signal(self):
        for sent in (signal.SIGINT, signal.SIGTERM):
            process = self.start()
            text = self.read_until_ready(process)
            self.assertIn("/v1/clients/EBPCLI000003/beneficiaries", text)
            self.assertIn("/v1/beneficiaries/3f0e0000-0000-5000-8000-000000000001", text)
            self.assertIn(f"127.0.0.1:{self.ports['grpc_address']}", text)
            self.assertIn("('bos_instance', 'uk'), ('bos_records', 'tests/fixtures/sample/records.ndjson.gz')", text)
            data_dir = ROOT / re.search(r"\('data_dir', '([^']+)'\)", text).group(1)
            self.assertTrue(data_dir.is_dir())
            process.send_signal(sent)
            out, err = process.communicate(timeout=50)
            self.assertEqual(process.returncode, 0, err)
            self.assertIn("DRAINED", out)
            self.assertFalse(data_dir.exists(), "the data directory is removed")

    def test_flags_replace_the_defaults_and_a_given_data_directory_is_kept(self):
        kept = tempfile.mkdtemp(dir=self.folder.name)
        process = self.start(f"--data_dir={kept}", "--bos_instance=eu", "--bos_records=")
        text = self.read_until_ready(process)
        self.assertIn("('bos_instance', 'eu'), ('bos_records', '')", text)
        self.assertIn(f"('data_dir', '{kept}')", text)
        process.send_signal(signal.SIGINT)
        process.communicate(timeout=50)
        self.assertEqual(process.returncode, 0)
        self.assertTrue(os.path.isdir(kept))

    def test_a_killed_services_data_stays_and_the_command_that_goes_on_with_it_is_named(self):
        process = self.start("--log_level=debug")
        text = self.read_until_ready(process)
        data_dir = re.search(r"\('data_dir', '([^']+)'\)", text).group(1)
        self.addCleanup(shutil.rmtree, ROOT / data_dir, ignore_errors=True)
        os.kill(int(re.search(r"kill -9 (\d+) ends it", text).group(1)), signal.SIGKILL)
        _, err = process.communicate(timeout=50)
        self.assertEqual(process.returncode, 128 + signal.SIGKILL, err)
        self.assertIn(f"./dev run -- --data_dir={data_dir} ", err)
        self.assertIn("--log_level=debug", err)
        self.assertTrue((ROOT / data_dir).is_dir())

    def test_a_service_that_fails_at_start_gives_its_exit_code(self):
        process = self.start("--fail=7")
        _, err = process.communicate(timeout=50)
        self.assertEqual(process.returncode, 7)
        self.assertIn("code 7", err)

    def test_a_port_in_use_is_named_with_the_flag_that_changes_it(self):
        with socket.socket() as s:
            s.bind(("127.0.0.1", self.ports["grpc_address"]))
            s.listen()
            process = self.start()
            _, err = process.communicate(timeout=50)
        self.assertEqual(process.returncode, 1)
        self.assertIn(f"127.0.0.1:{self.ports['grpc_address']} is in use", err)
        self.assertIn("./dev run -- --grpc_address=127.0.0.1:", err)


if __name__ == "__main__":
    sys.exit(unittest.main(verbosity=2))
