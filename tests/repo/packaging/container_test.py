"""The container file and the compose file against the programs: flags, ports, paths.

    container_test.py FOLDER-OF-THE-PROGRAMS [TEST…]
"""

import functools
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from typing import Any

from tests import ROOT
from tests.needs import need_debian_libraries

PROGRAMS = pathlib.Path()
CONTAINER = ROOT / "packaging/container"
TEMPLATE = ROOT / "framework/daybook/tool/template"


@functools.cache
def help_of(program: str) -> dict[str, str]:
    """Every setting of a program with its default."""
    said = subprocess.run([PROGRAMS / program, "--help"], capture_output=True, text=True, timeout=60, check=True)
    return dict(re.findall(r"^  --(\w+)  \(default (.*)\)$", said.stdout, re.MULTILINE))


def flags_of(command: list[str]) -> dict[str, str]:
    return {name: value for name, _, value in (flag.removeprefix("--").partition("=") for flag in command[1:])}


def ports_of(flags: dict[str, str]) -> set[str]:
    """Those on which the program listens, for other machines too."""
    addresses = [flags[name] for name in ("http_address", "grpc_address", "admin_address") if name in flags]
    return {address.removeprefix("0.0.0.0:") for address in addresses}


def parse(text: str) -> Any:
    """The part of YAML that the compose file needs: mappings and lists in blocks, and plain or quoted texts."""
    lines = [line for line in text.splitlines() if line.strip() and not line.lstrip().startswith("#")]

    def block(indent: int) -> Any:
        items: list[str] = []
        fields: dict[str, Any] = {}
        while lines and len(lines[0]) - len(lines[0].lstrip()) == indent:
            line = lines.pop(0).strip()
            if line.startswith("- "):
                items.append(line[2:].strip('"'))
                continue
            found = re.fullmatch(r"(\w+):(?: (.+))?", line)
            assert found and found[1] not in fields, line
            fields[found[1]] = found[2].strip('"') if found[2] else None
            if found[2] is None and lines and (deeper := len(lines[0]) - len(lines[0].lstrip())) > indent:
                fields[found[1]] = block(deeper)
        assert not (items and fields), "a list and a mapping in one block"
        return items or fields

    parsed = block(0)
    assert not lines, f"not understood: {lines[0]}"
    return parsed


def composed_services() -> dict[str, Any]:
    """Those that keep running."""
    services = parse((CONTAINER / "compose.yaml").read_text("utf-8"))["services"]
    return {name: service for name, service in services.items() if name != "secret"}


class ContainerTest(unittest.TestCase):
    def check_command(self, command: list[str]) -> dict[str, str]:
        known, flags = help_of(command[0]), flags_of(command)
        self.assertLessEqual(set(flags), set(known), command[0])
        served = {"admin_address"} if "gateway_only" in flags else set(known)
        for name in ("http_address", "grpc_address", "admin_address"):
            self.assertEqual(name in flags, name in served, f"{command[0]}: the default of {name} is for one machine")
        return flags

    def test_the_image_runs_a_program_with_flags_that_it_has(self) -> None:
        text = (CONTAINER / "Containerfile").read_text("utf-8").replace("\\\n", "")
        found = re.search(r"^CMD (\[.*\])$", text, re.MULTILINE)
        assert found
        flags = self.check_command(json.loads(found[1]))
        exposed = re.search(r"^EXPOSE (.*)$", text, re.MULTILINE)
        assert exposed
        self.assertEqual(set(exposed[1].split()), ports_of(flags))
        self.assertIn(f"VOLUME {flags['data_dir']}\n", text)

    def test_a_new_projects_image_and_dev_container_agree(self) -> None:
        text = (TEMPLATE / "Containerfile").read_text("utf-8")
        settings = json.loads((TEMPLATE / ".devcontainer/devcontainer.json").read_text("utf-8"))
        self.assertIn(f"ARG SDK={settings['image']}\n", text)
        self.assertIn(f"EXPOSE {' '.join(map(str, settings['forwardPorts']))}\n", text)
        [base] = re.findall(r"(?m)^ARG BASE=.*$", (CONTAINER / "Containerfile").read_text("utf-8"))
        self.assertIn(f"{base}\n", text)

    def test_only_the_images_that_compile_have_the_toolchain(self) -> None:
        text = (CONTAINER / "Containerfile").read_text("utf-8")
        self.assertEqual(re.findall(r"(?m)^FROM toolchain AS (\S+)$", text), ["build", "sdk"])
        [copied] = re.findall(r"(?m)^COPY (.*) /toolchain/$", text)
        self.assertEqual([file for file in copied.split() if not (ROOT / file).is_file()], [])

    def test_the_image_is_built_from_all_the_sources_that_it_needs(self) -> None:
        text = (CONTAINER / "Containerfile").read_text("utf-8").replace("\\\n", "")
        self.assertIn(" ./dev build --package ", text)
        with tempfile.TemporaryDirectory(prefix="daybook-image-") as root:
            for sources, target in re.findall(r"^COPY (?!--)(.*) (/daybook\S*)$", text, re.MULTILINE):
                for source in sources.split():
                    copy = shutil.copytree if (ROOT / source).is_dir() else shutil.copy
                    pathlib.Path(f"{root}{target.rpartition('/')[0]}").mkdir(parents=True, exist_ok=True)
                    copy(ROOT / source, f"{root}{target}")
            for command in (["./dev", "build", "--help"], ["cmake", "--preset", "package"]):
                done = subprocess.run(command, cwd=f"{root}/daybook", capture_output=True, text=True, check=False)
                self.assertEqual(done.returncode, 0, done.stderr)
            script = pathlib.Path(root, "daybook/build/package/cmake_install.cmake").read_text("utf-8")
            installed = re.findall(rf'"({root}/daybook/(?!build/)[^"]+)"', script)
            self.assertEqual([file for file in installed if not pathlib.Path(file).exists()], [], "cpack needs these")

    def test_a_profile_starts_only_its_own_services_and_they_survive_a_reboot(self) -> None:
        services = composed_services()
        self.assertEqual({name: service.get("profiles") for name, service in services.items()},
                         {name: ["single" if name == "beneficiary" else "topics"] for name in services})
        self.assertEqual({service["restart"] for service in services.values()}, {"unless-stopped"})

    def test_the_composed_services_have_the_flags_ports_and_volumes_that_they_use(self) -> None:
        compose = parse((CONTAINER / "compose.yaml").read_text("utf-8"))
        published: list[str] = []
        for name, service in composed_services().items():
            with self.subTest(name):
                flags = self.check_command(service["command"])
                ports = dict(port.rsplit(":", 1)[::-1] for port in service["ports"])
                self.assertEqual(set(ports), ports_of(flags))
                admin = flags["admin_address"].rsplit(":", 1)[1]
                self.assertTrue(ports[admin].startswith("127.0.0.1:"), "operators' pages are for this machine")
                self.assertEqual([one for one in ports.values() if "127.0.0.1" not in one], [], "by default")
                published += [outside.rsplit(":", 1)[-1] for outside in ports.values()]
                volume, path = service["volumes"][0].split(":")
                self.assertEqual(path, flags["data_dir"])
                self.assertIn(volume, compose["volumes"])
                drain = int(help_of(service["command"][0])["drain_timeout"].removesuffix("s"))
                self.assertGreater(int(service["stop_grace_period"].removesuffix("s")), 3 * drain)
        self.assertEqual(len(published), len(set(published)), "each port of the machine is published once")
        query = compose["services"]["query"]
        self.assertEqual(flags_of(compose["services"]["switch"]["command"])["daybook_address"],
                         f"query:{flags_of(query['command'])['http_address'].rsplit(':', 1)[1]}")

    def test_the_composed_services_need_a_decision_and_a_log_and_share_one_generated_secret(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

        def run(command: list[str], variables: dict[str, str]) -> subprocess.CompletedProcess[str]:
            """For starts that are refused. Only the admin port opens before that, so it is moved to loopback."""
            words = [re.sub(r"\$\{\w+:-(.*)\}", r"\1", word).replace("/secrets", str(folder))
                     .replace("/data", f"{folder}/data") for word in command]
            words = [re.sub(r"(?<=admin_address=).*", "127.0.0.1:0", word) for word in words]
            return subprocess.run(words, env={"PATH": f"{PROGRAMS}:/usr/bin:/bin"} | variables, capture_output=True,
                                  text=True, timeout=60, check=False)

        generate = parse((CONTAINER / "compose.yaml").read_text("utf-8"))["services"]["secret"]["command"]
        secrets = set()
        for _ in range(2):
            self.assertEqual(run(generate, {}).returncode, 0)
            secrets.add((folder / "peer").read_text("ascii"))
        self.assertRegex(" ".join(secrets), r"\A[0-9a-f]{64}\Z")
        services = composed_services()
        for service in services.values():
            self.assertIn("--peer_secret_file=/secrets/peer", service["command"])
            self.assertIn("secrets:/secrets:ro", service["volumes"])
            self.assertEqual(service["depends_on"], {"secret": {"condition": "service_completed_successfully"}})
        choices = (CONTAINER / "access.env").read_text("utf-8")
        self.assertNotRegex(choices, r"(?m)^\w")
        for prefix, name in re.findall(r"(?m)^#(BENEFICIARY|SWITCH)_(\w+)=", choices):
            self.assertIn(name.lower(), help_of("beneficiary-switch" if prefix == "SWITCH" else "beneficiary"))
        for name in ("beneficiary", "switch"):
            self.assertIn("--behind_proxy", run(services[name]["command"], {}).stderr)
        proxy = dict(re.findall(r"(?m)^#(\w+)=(.*)", choices.rpartition("\n\n")[2]))
        self.assertRegex(run(services["beneficiary"]["command"], proxy).stderr, "there is no data in .*--init")


class AptTest(unittest.TestCase):
    def test_apt_understands_the_packages_of_the_image(self) -> None:
        text = (CONTAINER / "Containerfile").read_text("utf-8").replace("\\\n", "")
        found = re.search(r"^RUN apt-get update +&& (sed .*)$", text, re.MULTILINE)
        assert found
        script = found[1].replace(" /packages.txt", " cmake/packages.txt") + " --simulate"
        done = subprocess.run(["sh", "-c", script], cwd=ROOT, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)


if __name__ == "__main__":
    PROGRAMS = pathlib.Path(sys.argv.pop(1)).resolve()
    if "AptTest" in sys.argv:
        need_debian_libraries()
    unittest.main(verbosity=2)
