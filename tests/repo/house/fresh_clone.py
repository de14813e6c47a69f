"""Follows the README in a fresh clone on a minimal system. Needs root.

  debian13   as root on Debian 13, with its libraries and the compiler of cmake/install_toolchain.sh
  conda      as an ordinary user on a system without a compiler, where only micromamba is installed

The clone includes uncommitted changes. Without the step clone, it is only updated, and its builds continue.
"""

import argparse
import json
import os
import pathlib
import random
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import types
import unittest

from stack.base import free_ports
from tests import ROOT
from tests.data_fault import data_fault
from tests.repo.docs import readme_requests_test as readme
from tests.repo.house.minimal_system import SYSTEMS, System
from tests.system.service import Service, verify

STEPS = ("clone", "run", "data", "test", "git", "installed")
ARGS = argparse.Namespace()


def launcher(system: System, program: str, working_folder: str, folder: pathlib.Path) -> pathlib.Path:
    """A script in `folder` that hands that folder over to the system's user, and runs the system's `program`."""
    script = folder / "launch"
    chown = shlex.join(["chown", "--recursive", f"{system.user}:{system.user}", str(folder)])
    command = shlex.join(system.inside(program, folder=working_folder))
    script.write_text(f'#!/bin/sh\n{chown} && exec {command} "$@"\n', "utf-8")
    script.chmod(0o755)
    return script


class FreshCloneTest(readme.ReadmeRequests):
    """One test for each of STEPS. Each builds what it needs."""

    def setUp(self) -> None:
        self.system = SYSTEMS[ARGS.system]
        self.service = f"{self.system.clone}/{self.system.builds}/dev/examples/beneficiary/beneficiary"

    def shell(self, *lines: str) -> str:
        """Runs the lines in the clone. Shows their standard output as it comes, and returns it."""
        said = []
        with subprocess.Popen(self.system.inside("bash", "-exc", "\n".join(lines)), stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, text=True) as shell:
            for line in shell.stdout or ():
                print(line, end="", flush=True)
                said.append(line)
        self.assertEqual(shell.returncode, 0, "see above")
        return "".join(said)

    def test_clone(self) -> None:
        """The clone is fresh."""
        self.system.remove_clone()
        self.system.update_clone()
        self.shell("test ! -e build", "./dev --help >/dev/null")

    def test_run(self) -> None:
        """./dev run serves the README's requests."""
        ports = dict(zip(("http", "grpc", "admin"), free_ports(3), strict=True))
        addresses = [f"--{name}_address=127.0.0.1:{port}" for name, port in ports.items()]
        command = self.system.inside("./dev", "run", "--", *addresses)
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as run:
            try:
                assert run.stdout is not None
                self.assertTrue(any("Ctrl-C ends it" in line for line in run.stdout), "./dev run failed: see above")
                self.assert_requests_succeed(types.SimpleNamespace(ports={**ports, "rest": ports["http"]}))
            finally:
                run.send_signal(signal.SIGTERM)
        self.assertEqual(run.returncode, 0)
        self.assertTrue(self.system.outside(self.service).exists(), "./dev chose the wrong libraries")

    def test_data(self) -> None:
        """Data moves to the system's RocksDB and back, after each kill."""
        self.shell("./dev build beneficiary")
        chance = random.Random(ARGS.seed)
        stored: dict[str, bytes] = {}
        with tempfile.TemporaryDirectory(dir="/tmp") as folder:
            there = launcher(self.system, self.service, self.system.clone, pathlib.Path(folder))
            data = f"{folder}/data"
            for binary in (ARGS.beneficiary, there) * 3:
                with Service(binary, data, f"--bos_records={readme.RECORDS.relative_to(ROOT)}",
                             "--bos_instance=uk") as service:
                    lost = [path for path, body in stored.items() if service.request("GET", path)[2] != body]
                    self.assertEqual(lost, [], data_fault(f"{binary} does not serve what was stored"))
                    stored.update(self.create(service, len(stored) + n) for n in range(chance.randrange(50, 300)))
                    service.kill()
            for binary in (ARGS.beneficiary, there):
                code, said = verify(binary, data)
                self.assertEqual(code, 0, said)

    def create(self, service: Service, number: int) -> tuple[str, bytes]:
        """The path of a new beneficiary, and its representation."""
        account = {"account_holder": "Acme", "currency": "EUR", "iban": "ES9121000418450200051332",
                   "bank": {"name": "CaixaBank", "country_code": "ES"}}
        sent = json.dumps({"name": f"Acme {number}", "type": "business", "bank_accounts": [account]})
        headers = {"Idempotency-Key": f"key-{number}", "Prefer": "wait=30"}
        status, _, body = service.request("POST", f"/v1/clients/EBPCLI{900000 + number}/beneficiaries", headers, sent)
        self.assertEqual(status, 201, body)
        path = f"/v1/beneficiaries/{json.loads(body)['id']}"
        return path, service.request("GET", path)[2]

    def test_test(self) -> None:
        """The first tier passes. It includes the store's crash tests, and opens the data of each release."""
        self.shell("./dev test --first")

    def test_git(self) -> None:
        """A project from ./dev new builds Daybook from a git URL, and runs."""
        unoptimised = "-DCMAKE_BUILD_TYPE="  # compiles faster
        self.check_new_project("./dev", "orders", f"-DDAYBOOK_GIT=file://{self.system.clone}", unoptimised)

    def test_installed(self) -> None:
        """A project from the installed daybook new builds with the installed package, and runs."""
        prefix = f"{self.system.home}/installed"
        install = f"./dev exec cmake --install {self.system.builds}/dev --prefix {prefix}"
        self.shell(f"rm -rf {prefix}", "./dev build daybook_installable", f"{install} >/dev/null")
        self.check_new_project(f"{prefix}/bin/daybook", "invoices")

    def check_new_project(self, tool: str, name: str, *options: str) -> None:
        """Runs the commands that `tool new` prints, with `options` for the first cmake, and the project's requests."""
        project = f"{self.system.home}/{name}"
        said = self.shell(f"rm -rf {project}", f"{tool} new {project}")
        *before, configure, build, test = re.findall(r"^  (\w.*)$", said, re.MULTILINE)
        self.assertIn("100% tests passed", self.shell(*before, shlex.join([*shlex.split(configure), *options]),
                                                      build, test))
        requests = list(readme.requests_of(self.system.outside(f"{project}/README.md").read_text("utf-8")))
        with tempfile.TemporaryDirectory(dir="/tmp") as folder:
            program = launcher(self.system, f"{project}/build/{name}", project, pathlib.Path(folder))
            with Service(program, f"{folder}/data") as service:
                responses = [self.send(service, request) for request in requests]
        self.assertIn('"status":"STATUS_CLOSED"', "".join(responses))


def steps_in(text: str, known: tuple[str, ...] = STEPS) -> list[str]:
    if unknown := set(text.split(",")) - set(known):
        raise argparse.ArgumentTypeError(f"unknown step {min(unknown)!r}: choose from {', '.join(known)}")
    return [step for step in known if step in text.split(",")]


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("system", choices=SYSTEMS)
    parser.add_argument("beneficiary", type=os.path.abspath, help="the service as built here, for the step data")
    parser.add_argument("--steps", type=steps_in, default=STEPS, help=f"default: {','.join(STEPS)}")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    ARGS = parser.parse_args()
    print(f"seed {ARGS.seed}", flush=True)
    os.chdir(ROOT)
    SYSTEMS[ARGS.system].create()
    SYSTEMS[ARGS.system].update_clone()
    unittest.main(argv=[sys.argv[0], *(f"FreshCloneTest.test_{step}" for step in ARGS.steps)], verbosity=2,
                  failfast=True)
