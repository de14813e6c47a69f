"""Makes a release, unpacks its Debian packages, and runs their programs as their units do.

    packages_test.py --build=FOLDER [TEST…]
"""

import argparse
import configparser
import http.client
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import zipfile

from stack import kubernetes
from stack.base import HOST, free_ports
from tests import ROOT
from tests.needs import need_debian_libraries
from tests.repo.packaging import chart
from tests.repo.packaging.scratch_system import ScratchSystem
from tests.system.service import wait_for

BUILD = ""
PROGRAMS = ["beneficiary", "beneficiary-switch"]
ROLES = ["beneficiary-command", "beneficiary-gateway", "beneficiary-query"]
SERVICES = PROGRAMS + ROLES
BACKUPS = ["beneficiary-backup", "beneficiary-command-backup"]
INITS = ["beneficiary-init", "beneficiary-command-init", "beneficiary-switch-init"]
WITHOUT_SERVICE = {"daybook", "libdaybook-dev"}
RELEASE = ("env", f"PYTHONPATH={ROOT}", sys.executable, f"{ROOT}/packaging/release.py")
SETTING = re.compile(r"^#?(\w+) = (.+)$", re.MULTILINE)


def run(*command: str | pathlib.Path) -> str:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))}: exit code {done.returncode}\n{done.stdout}")
    return done.stdout


def seconds(duration: str) -> int:
    found = re.fullmatch(r"(\d+)s?", duration)
    assert found, duration
    return int(found[1])


class PackagesTest(unittest.TestCase):
    packages: dict[str, pathlib.Path]
    release: pathlib.Path
    root: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(tempfile.mkdtemp(prefix="daybook-packages-"))
        cls.addClassCleanup(shutil.rmtree, folder)
        cls.release = folder / "release"
        run(*RELEASE, BUILD, cls.release)
        cls.packages = {file.name.split("_")[0]: file for file in cls.release.glob("*.deb")}
        cls.root = folder / "root"
        for file in cls.packages.values():
            run("dpkg-deb", "-x", file, cls.root)

    def unit(self, service: str, section: str = "Service") -> configparser.SectionProxy:
        unit = configparser.RawConfigParser(strict=False)
        unit.optionxform = str  # type: ignore[assignment,method-assign]
        unit.read(self.root / f"usr/lib/systemd/system/{service}.service")
        return unit[section]

    def settings(self, service: str) -> dict[str, str]:
        """Those in force, and those that are only shown."""
        return dict(SETTING.findall((self.root / f"etc/beneficiary/{service}.conf").read_text("utf-8")))

    def command(self, service: str) -> list[str]:
        program, *role, config = shlex.split(self.unit(service)["ExecStart"])
        self.assertTrue(config.startswith("--config=/etc/"), config)
        return [f"{self.root}{program}", *role, config.replace("=", f"={self.root}", 1)]

    def test_there_is_a_package_for_the_services_and_one_for_the_tool(self) -> None:
        self.assertEqual(set(self.packages) - {"daybook-mongo", "daybook-tables"},
                         {"beneficiary", "daybook", "daybook-archive", "libdaybook-dev"})
        for name, programs in (("beneficiary", PROGRAMS), ("daybook", ["daybook"])):
            needed = run("dpkg-deb", "-f", self.packages[name], "Depends")
            self.assertIn("librocksdb", needed)
            self.assertIn("ca-certificates", needed)
            listed = re.findall(r"^(\S+) (\S+) .* \.(/.*)$", run("dpkg-deb", "-c", self.packages[name]), re.MULTILINE)
            self.assertEqual({path for _, _, path in listed if path.startswith("/usr/bin/") and path != "/usr/bin/"},
                             {f"/usr/bin/{program}" for program in programs})
            for mode, owner, path in listed:
                self.assertEqual(owner, "root/root", path)
                self.assertIn(mode, ("drwxr-xr-x", "-rwxr-xr-x", "-rw-r--r--"), path)
        self.assertRegex(run(self.root / "usr/bin/daybook", "--help"), "backup")

    def test_a_program_loads_only_its_own_packages_libraries_and_those_of_debian(self) -> None:
        owners: dict[str, str] = {}
        for name, file in self.packages.items():
            for path in re.findall(r"(?m)^-.* \.(/.*)$", run("dpkg-deb", "-c", file)):
                self.assertEqual(owners.setdefault(path, name), name, f"two packages have {path}")
        for program in (self.root / "usr/bin").iterdir():
            loaded = {pathlib.Path(path).resolve() for path in re.findall(r"=> (/\S+)", run("ldd", program))}
            private = {path for path in loaded if path.is_relative_to(self.root)}
            self.assertLessEqual({owners[f"/{path.relative_to(self.root)}"] for path in private},
                                 {owners[f"/usr/bin/{program.name}"]})
            self.assertEqual([path for path in loaded - private if not path.is_relative_to("/usr/lib")], [])
            run("dpkg-query", "--search", *(f"*/{path.name}" for path in loaded - private))

    def test_the_framework_does_not_depend_on_a_toolchain_that_debian_lacks(self) -> None:
        package = self.packages["libdaybook-dev"]
        needed = run("dpkg-deb", "-f", package, "Depends").strip().split(", ")
        run("apt-get", "satisfy", "--simulate", *(one for one in needed if not one.startswith("daybook ")))
        self.assertEqual(run("dpkg-deb", "-f", package, "Suggests"), "cmake (>= 4.4), g++ (>= 4:16)\n")

    def test_every_file_has_a_checksum_and_only_an_earlier_release_is_replaced(self) -> None:
        checked = re.findall(r"(?m)^(\S+): OK$", run("env", f"--chdir={self.release}", "sha256sum", "-c", "SHA256SUMS"))
        self.assertCountEqual([*checked, "SHA256SUMS"], [file.name for file in self.release.iterdir()])
        with self.assertRaisesRegex(AssertionError, "is not an earlier release"):
            run(*RELEASE, BUILD, self.root)

    def test_the_wheels_have_their_sources_and_the_licence(self) -> None:
        for project, package in (("framework/python", "daybook"), ("examples/lake", "daybook_lake")):
            [wheel] = self.release.glob(f"{package}-*-py3-none-any.whl")
            with zipfile.ZipFile(wheel) as archive:
                names = set(archive.namelist())
            sources = {str(file.relative_to(ROOT / project)) for file in (ROOT / project / package).rglob("*.py")}
            self.assertEqual({name for name in names if name.endswith(".py")}, sources)
            self.assertTrue(any(name.endswith("/LICENSE") for name in names), names)

    def test_the_packaged_chart_renders_as_its_sources_do(self) -> None:
        [packaged] = self.release.glob("daybook-*.tgz")
        values = chart.SINGLE | {"peerSecret": "ours", "monitoring": {"podMonitor": True, "prometheusRule": True},
                                 "networkPolicy": {"adminFrom": [{"podSelector": {}}]}}
        rendered = [kubernetes.helm(self.root.parent, "template", "accounts", one, values=values)
                    for one in (packaged, chart.CHART)]
        self.assertIn("- alert: ", rendered[0])
        self.assertEqual(*rendered)

    def test_the_framework_needs_the_minor_versions_that_it_was_compiled_with(self) -> None:
        needed = run("dpkg-deb", "-f", self.packages["libdaybook-dev"], "Depends")
        for library in ("libabsl-dev", "librocksdb-dev", "libspdlog-dev"):
            installed = run("dpkg-query", "--show", "--showformat=${Version}", library)
            bounds = re.findall(rf"{library} \((\S+) (\S+)\)", needed)
            self.assertEqual([relation for relation, _ in bounds], [">=", "<<"])
            for relation, version in bounds:
                run("dpkg", "--compare-versions", installed, relation, version)
        for path in ("include/daybook/app/app.h", "lib/libdaybook_app.a", "lib/cmake/Daybook/DaybookConfig.cmake"):
            self.assertTrue((self.root / "usr" / path).is_file(), path)

    def test_each_package_has_a_changelog_and_manual_pages(self) -> None:
        share = self.root / "usr/share"
        for name, file in self.packages.items():
            version = run("dpkg-parsechangelog", "--show-field=Version", "-l", share / f"doc/{name}/changelog.gz")
            self.assertEqual(version, run("dpkg-deb", "-f", file, "Version"))
        for program in (*PROGRAMS, "daybook"):
            self.assertIn(f".SH NAME\n{program} ", run("zcat", share / f"man/man1/{program}.1.gz"))
        self.assertIn(".TP\n\\-\\-data_dir", run("zcat", share / "man/man1/beneficiary.1.gz"))

    @unittest.skipUnless(shutil.which("lintian"), "needs lintian")
    def test_lintian_has_no_error_and_no_warning(self) -> None:
        run("lintian", "--fail-on=error,warning", *self.packages.values())

    def test_what_the_operator_changes_stays_at_an_upgrade(self) -> None:
        control = self.root.parent / "control"
        run("dpkg-deb", "-e", self.packages["beneficiary"], control)
        self.assertCountEqual((control / "conffiles").read_text("utf-8").split(),
                              [f"/etc/beneficiary/{service}.conf" for service in SERVICES + BACKUPS])
        for script in ("preinst", "postinst", "prerm", "postrm"):
            run("sh", "-n", control / script)
            self.assertTrue(os.access(control / script, os.X_OK), script)

    def test_the_units_of_the_roles_run_the_one_program_and_the_command_service_has_no_api(self) -> None:
        self.assertEqual([self.unit(role)["ExecStart"].split()[:-1] for role in ROLES], [
            ["/usr/bin/beneficiary", "--consume_commands", "--publish_events", "--http_address=", "--grpc_address="],
            ["/usr/bin/beneficiary", "--gateway_only"], ["/usr/bin/beneficiary", "--queries_only"]])

    def test_each_role_reads_its_migrated_files(self) -> None:
        system = ScratchSystem(self.root.parent / "system")
        system.install_earlier()
        for role, prefix in zip(ROLES, ("BENEFICIARY_COMMAND", "GATEWAY", "QUERY"), strict=True):
            (system.etc / f"{role}.conf").write_text("edition = 2027\n", "utf-8")
            (system.etc / f"{role}.env").write_text(f"{prefix}_EDITION=0\n{prefix}_DRAIN_TIMEOUT=soon\n", "utf-8")
        control = self.root.parent / "upgrade-control"
        run("dpkg-deb", "-e", self.packages["beneficiary"], control)
        system.install(control, self.root / "etc/beneficiary", "0.6.0")
        for role in ROLES:
            variables = (system.etc / f"{role}.env").read_text("utf-8").split()
            with self.assertRaisesRegex(AssertionError, "code 2\n.*variable BENEFICIARY_DRAIN_TIMEOUT"):
                run("env", *variables, *self.command(role)[:-1], f"--config={system.etc}/{role}.conf")
            with self.assertRaisesRegex(AssertionError, "code 2\n.*--kafka_brokers"):
                run(*self.command(role)[:-1], f"--config={system.etc}/{role}.conf")

    def test_the_units_are_sound(self) -> None:
        if shutil.which("systemd-analyze") is None:
            self.skipTest("systemd-analyze is not installed")
        units = self.root / "usr/lib/systemd/system"
        for target in pathlib.Path("/usr/lib/systemd/system").glob("*.target"):
            shutil.copy(target, units)
        names = [f"{service}.service" for service in SERVICES + BACKUPS + INITS]
        said = run("systemd-analyze", "verify", "--man=no", f"--root={self.root}", *names)
        self.assertEqual(said, "")

    def test_units_settings_and_programs_agree(self) -> None:
        for service in SERVICES:
            with self.subTest(service):
                unit, settings = self.unit(service), self.settings(service)
                known = dict(re.findall(r"^  --(\w+)  \(default (.*)\)$", run(self.command(service)[0], "--help"),
                                        re.MULTILINE))
                self.assertLessEqual(set(settings), set(known))
                self.assertEqual(settings["data_dir"], f"/var/lib/{unit['StateDirectory']}")
                self.assertGreater(int(unit["TimeoutStopSec"]), 3 * seconds(known["drain_timeout"]))

    def test_what_needs_no_other_system_serves_with_the_command_line_of_its_unit(self) -> None:
        for service in PROGRAMS:
            with self.subTest(service):
                edges = [f"--{name}=127.0.0.1:0" for name in self.settings(service)
                         if name in ("http_address", "grpc_address", "admin_address")]
                data = f"--data_dir={self.root}{self.settings(service)['data_dir']}"
                pathlib.Path(data.partition("=")[2]).mkdir(mode=0o700, parents=True)  # as StateDirectory does
                with self.assertRaisesRegex(AssertionError, "there is no data in .*--init"):
                    run(*self.command(service), data, *edges)
                run(*self.command(f"{service}-init"), data)
                with subprocess.Popen([*self.command(service), data, *edges], stderr=subprocess.PIPE,
                                      text=True) as process:
                    assert process.stderr is not None
                    try:
                        serving = next(json.loads(line) for line in process.stderr if '"message":"serving"' in line)
                        connection = http.client.HTTPConnection(serving["admin"], timeout=30)
                        connection.request("GET", "/livez")
                        self.assertEqual(connection.getresponse().status, 200)
                        connection.close()
                    finally:
                        process.send_signal(signal.SIGTERM)
                    process.stderr.read()
                self.assertEqual(process.returncode, 0)

    def backup_command(self, service: str, **changed: str) -> list[str]:
        """Expands the unit's variables, as systemd does."""
        text = (self.root / f"etc/beneficiary/{service}-backup.conf").read_text("utf-8")
        variables = dict(one.split("=", 1) for one in shlex.split(text, comments=True)) | changed
        line = f"{self.root}{self.unit(f'{service}-backup')['ExecStart']}"
        return shlex.split(re.sub(r"\$(\w+)", lambda found: variables.get(found[1], ""), line))

    def test_a_backup_unit_has_the_user_sandbox_and_address_of_its_service_and_outlives_it(self) -> None:
        self.assertIn("rclone", run("dpkg-deb", "-f", self.packages["daybook"], "Recommends"))
        for backup in BACKUPS:
            service = backup.removesuffix("-backup")
            different = {name for name, _ in self.unit(service).items() - self.unit(backup).items()}
            self.assertEqual(different, {"ExecStart", "EnvironmentFile", "RestartSec", "StateDirectory",
                                         "StateDirectoryMode"})
            self.assertEqual(self.unit(backup, "Unit")["Before"], f"{service}.service")
            self.assertIn(self.settings(service)["admin_address"], self.backup_command(service))

    def test_the_backup_unit_needs_a_repository_and_then_fills_it(self) -> None:
        done = subprocess.run(self.backup_command("beneficiary"), capture_output=True, timeout=60, check=False)
        self.assertEqual(str(done.returncode), self.unit("beneficiary-backup")["RestartPreventExitStatus"])
        admin, repository = f"{HOST}:{free_ports(1)[0]}", self.root.parent / "repository"
        commands = [self.backup_command("beneficiary", ADMIN_ADDRESS=admin, REPOSITORY=f"{repository} --init"),
                    [*self.command("beneficiary"), "--continuous_backup", f"--data_dir={self.root.parent}/followed",
                     f"--admin_address={admin}", f"--http_address={HOST}:0", f"--grpc_address={HOST}:0"]]
        run(*commands[1], "--init")
        for command in commands:
            self.addCleanup(self.enterContext(subprocess.Popen(command)).terminate)
        wait_for(lambda: list(repository.glob("backups/*.json")), "a base backup is stored")

    def test_each_service_with_its_own_data_has_a_unit_that_creates_it_and_cannot_be_enabled(self) -> None:
        units = [file.stem for file in (self.root / "usr/lib/systemd/system").glob("*-init.service")]
        self.assertCountEqual(units, INITS + [f"{name}-init" for name in ("daybook-archive", "daybook-tables")
                                              if name in self.packages])
        for init in units:
            service = init.removesuffix("-init")
            self.assertEqual([word for word in self.command(init) if word != "--init"], self.command(service))
            for name in ("User", "StateDirectory", "EnvironmentFile"):
                self.assertEqual(self.unit(init)[name], self.unit(service)[name])
            self.assertRaises(KeyError, self.unit, init, "Install")

    def test_each_integration_has_its_own_package_user_and_settings(self) -> None:
        for name in self.packages.keys() - {"beneficiary", *WITHOUT_SERVICE}:
            with self.subTest(name):
                config = f"/etc/{name}/{name}.conf"
                self.assertEqual(self.unit(name)["User"], name)
                self.assertIn(f"/var/lib/{name} {name}\n", run("dpkg-deb", "-I", self.packages[name], "postinst"))
                backup = [] if name == "daybook-mongo" else [f"/etc/{name}/{name}-backup.conf"]
                self.assertEqual(run("dpkg-deb", "-I", self.packages[name], "conffiles").split(), [config, *backup])
                described = run(self.command(name)[0], "--help")
                for setting, _ in SETTING.findall((self.root / config[1:]).read_text("utf-8")):
                    self.assertIn(f"  --{setting} ", described)
                done = subprocess.run(self.command(name), capture_output=True, text=True, timeout=60, check=False)
                self.assertEqual(str(done.returncode), self.unit(name)["RestartPreventExitStatus"], done.stderr)

    def test_what_needs_brokers_says_so_and_is_not_restarted(self) -> None:
        for service in ROLES:
            with self.subTest(service):
                done = subprocess.run(self.command(service), capture_output=True, text=True, timeout=60, check=False)
                self.assertIn("--kafka_brokers", done.stderr)
                self.assertEqual(str(done.returncode), self.unit(service)["RestartPreventExitStatus"])


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--build", required=True)
    parser.add_argument("--packed", action="append", help="what must be built before: ./dev test reads it")
    given, tests = parser.parse_known_args()
    BUILD = given.build
    need_debian_libraries()
    chart.need_helm()
    for variable in [name for name in os.environ if name.startswith(("BENEFICIARY_", "GATEWAY_", "QUERY_", "SWITCH_"))]:
        del os.environ[variable]
    unittest.main(argv=[sys.argv[0], *tests], verbosity=2)
