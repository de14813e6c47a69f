"""Builds the packages and the images, and follows the manual with them. Needs root.

  release        a minimal system with the packages of ./dev release and a toolchain builds and serves a new project
  devcontainer   so does the SDK image, with the mounts of the project's dev container
  project        the new project's image serves as an ordinary user, and backs itself up
  beneficiary    so does Beneficiary's image
"""

import argparse
import contextlib
import json
import os
import pathlib
import platform
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from stack.base import wait_until
from tests import FIXTURES, ROOT
from tests.data_fault import data_fault
from tests.repo.docs.readme_requests_test import requests_of
from tests.repo.house.fresh_clone import steps_in
from tests.repo.packaging import buildah

STEPS = ("release", "devcontainer", "project", "beneficiary")
SUITE = "trixie"  # of the Containerfiles' default base
SDK = "localhost/daybook-sdk"


class Running:
    """A command in a container. It has its own network, so it can listen on the manual's ports."""

    def __init__(self, container, command):
        self.container = container
        script = 'ip link set lo up && echo && exec "$@"'
        self.process = subprocess.Popen(["unshare", "--net", "sh", "-c", script, "sh", *container.inside(*command)],
                                        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        assert self.process.stdout is not None
        assert self.process.stdout.readline(), "the network could not be created"

    def on_its_network(self, *command):
        return subprocess.run(["nsenter", f"--net=/proc/{self.process.pid}/ns/net", *command], capture_output=True,
                              text=True, timeout=300, check=False)

    def stop(self):
        """Signals the program itself, as an engine does. Buildah would kill it instead."""
        pid = self.process.pid
        while children := [child for file in pathlib.Path(f"/proc/{pid}/task").glob("*/children")
                           for child in file.read_text("utf-8").split()]:
            pid = int(children[0])
        os.kill(pid, signal.SIGTERM)

    def is_ready(self):
        assert self.process.poll() is None, "the service has exited: see above"
        return self.on_its_network("curl", "--fail", "--noproxy", "*", "http://127.0.0.1:9091/readyz").returncode == 0

    def run(self, *command):
        done = self.on_its_network(*command)
        assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
        return done.stdout

    def send(self, readme):
        """Sends the requests of that file, and returns the responses by request."""
        return {" ".join(request): self.run(*request, "--silent", "--show-error", "--fail-with-body", "--noproxy", "*")
                for request in requests_of(readme.read_text("utf-8"))}


@contextlib.contextmanager
def serving(container, command):
    service = Running(container, command)
    with service.process as process:
        try:
            assert wait_until(service.is_ready, 120), "the service did not become ready"
            yield service
        finally:
            if process.poll() is None:
                service.stop()
    assert process.returncode == 0, f"SIGTERM ended the service with code {process.returncode}"


def build_ours(*options):
    buildah.build(ROOT, buildah.debian(SUITE), "--file=packaging/container/Containerfile",
                  f"--build-arg=MICROMAMBA={buildah.micromamba()}", *options)


class ImagesTest(unittest.TestCase):
    """One test for each of STEPS. Each builds what it needs."""

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.project = self.folder / "order-desk"

    def create_project(self):
        build_ours("--target=sdk", "--tag=daybook-sdk")
        with buildah.container(SDK, {"/projects": self.folder}, "/projects") as sdk:
            sdk.shell(f"daybook new {self.project.name}")

    def check_project_builds_and_serves(self, container, path, *before):
        commands = re.findall(r"## Build and test\n\n```sh\n(.*?)```", (self.project / "README.md").read_text("utf-8"),
                              re.DOTALL)
        said = container.shell(*before, f"cd {path}", *commands)
        self.assertIn("100% tests passed", said)
        compiled = re.findall(r"Building CXX object (\S+)", said)
        self.assertTrue(compiled)
        self.assertEqual([file for file in compiled if not re.match(r"CMakeFiles/order.desk", file)], [])
        with serving(container, ["env", f"--chdir={path}", "build/order-desk"]) as service:
            self.assertIn('"status":"STATUS_CLOSED"', "".join(service.send(self.project / "README.md").values()))

    def check_image(self, image, readme, *flags):
        with buildah.container(image, {"/sample": FIXTURES / "sample"}) as container:
            command = [*container.configuration()["Cmd"], "--open_access", *flags]
            container.shell(f"{command[0]} --data_dir=/data --init")
            with serving(container, command) as service:
                first = service.send(readme)
                backup = ("daybook", "backup", "127.0.0.1:9091", "rclone::local:/tmp/backups", "--init")
                service.run(*container.inside(*backup))
            user, *owners = container.shell("id -u", "find /data -printf '%U\\n' | sort -u").split()
            self.assertNotEqual(user, "0")
            self.assertEqual(owners, [user])
            container.shell("daybook verify rclone::local:/tmp/backups")
            with serving(container, command) as service:
                again = service.send(readme)
        [retried] = [request for request in first if "Idempotency-Key" in request]
        self.assertEqual(again[retried], first[retried], data_fault("a retry after a restart has another response"))

    def test_release(self):
        subprocess.run([ROOT / "dev", "release"], check=True)
        base = buildah.debian(platform.freedesktop_os_release()["VERSION_CODENAME"])
        shutil.copy(shutil.which("micromamba") or self.fail("micromamba is not on the PATH"), self.folder)
        folders = {"/release": ROOT / "build/dist", "/projects": self.folder, "/toolchain": ROOT / "cmake"}
        with buildah.container(base, folders) as system:
            system.shell("cd /release", "sha256sum --check SHA256SUMS", "apt-get update",
                         "apt-get install --yes --no-install-recommends ./libdaybook-dev_*.deb ./daybook_*.deb",
                         f"daybook new /projects/{self.project.name}",  # with only Debian's older libstdc++ installed
                         "PATH=$PATH:/projects /toolchain/install_toolchain.sh")
            # With this PATH, CMake finds the package through the link /lib.
            path = "PATH=/usr/local/bin:/bin:/usr/bin"
            self.check_project_builds_and_serves(system, f"/projects/{self.project.name}", path)

    def test_devcontainer(self):
        self.create_project()
        settings = json.loads((self.project / ".devcontainer/devcontainer.json").read_text("utf-8"))
        workspace = f"/workspaces/{self.project.name}"
        volumes = {mount.partition("target=")[2].replace("${containerWorkspaceFolder}", workspace):
                   pathlib.Path(tempfile.mkdtemp(dir=self.folder)) for mount in settings["mounts"]}
        with buildah.container(settings["image"], {workspace: self.project, **volumes}) as container:
            self.check_project_builds_and_serves(container, workspace)
        self.assertEqual([any(volume.iterdir()) for volume in volumes.values()], [True, True], "build and data")

    def test_project(self):
        self.create_project()
        (self.project / "CMakeUserPresets.json").write_text("Of this machine, and not for the image.", "utf-8")
        buildah.build(self.project, buildah.debian(SUITE), "--file=Containerfile", "--tag=order-desk")
        self.check_image("localhost/order-desk", self.project / "README.md")

    def test_beneficiary(self):
        build_ours("--tag=beneficiary")
        self.check_image("localhost/beneficiary", ROOT / "README.md", "--bos_records=/sample/records.ndjson.gz",
                         "--bos_instance=uk")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--steps", type=lambda text: steps_in(text, STEPS), default=STEPS,
                        help=f"default: {','.join(STEPS)}")
    parser.add_argument("--seed", help="not used: nothing here is random")
    steps = parser.parse_args().steps
    buildah.enter_mount_namespace()
    unittest.main(argv=[sys.argv[0], *(f"ImagesTest.test_{step}" for step in steps)], verbosity=2)
