"""Follows the README in a fresh clone on Debian 13, and moves data between this machine's RocksDB and Debian 13's.

usage: debian13.py BENEFICIARY [--seed N]      BENEFICIARY: the service as built on this machine

Needs root. debootstrap creates a minimal system in build/debian13, which later runs reuse with its packages and its
compiler cache. The clone includes uncommitted changes.
"""

import argparse
import json
import os
import pathlib
import random
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import types
import unittest

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
from stack.base import free_ports
from tests import ROOT
from tests.data_fault import data_fault
from tests.repo.docs import readme_requests_test as readme
from tests.system.service import Service, verify

SYSTEM = ROOT / "build" / "debian13"
CLONE = SYSTEM / "daybook"
# The mounts belong to a private namespace, so they end with the command, and removing build/ cannot reach through them.
ENTER = """set -e
mount --bind "$0" "$0"
mount --types proc proc "$0/proc"
for folder in dev sys tmp; do mount --rbind "/$folder" "$0/$folder"; done
exec chroot "$0" env --ignore-environment --chdir=/daybook "$@"
"""
ARGS = argparse.Namespace()


def inside(*command: str) -> list[str]:
    """The arguments that run `command` in the clone on Debian 13."""
    network = [f"{name}={value}" for name, value in os.environ.items()
               if name.lower().endswith("_proxy") or name == "PIP_INDEX_URL"]
    return ["unshare", "--mount", "sh", "-c", ENTER, str(SYSTEM), "HOME=/root", "LANG=C.UTF-8",
            "PATH=/usr/sbin:/usr/bin", *network, *command]


def create_system() -> None:
    complete = SYSTEM / "complete"
    if complete.exists():
        return
    shutil.rmtree(SYSTEM, ignore_errors=True)
    subprocess.run(["debootstrap", "--variant=minbase", "--include=ca-certificates", "trixie", SYSTEM], check=True)
    policy = SYSTEM / "usr/sbin/policy-rc.d"
    policy.write_text("#!/bin/sh\n# Installing a package starts no daemon.\nexit 101\n", "utf-8")
    policy.chmod(0o755)
    # As in a container image, ./dev has to fetch the package lists itself.
    for listed in (SYSTEM / "var/lib/apt/lists").glob("*_*"):
        listed.unlink()
    shutil.copy("/etc/hosts", SYSTEM / "etc")
    certificates = pathlib.Path("/usr/local/share/ca-certificates")  # those of a company's proxy, for example
    if certificates.is_dir():
        shutil.copytree(certificates, SYSTEM / certificates.relative_to("/"), dirs_exist_ok=True)
        subprocess.run(["chroot", SYSTEM, "update-ca-certificates"], check=True)
    complete.touch()


def create_clone() -> None:
    shutil.rmtree(CLONE, ignore_errors=True)
    subprocess.run(["git", "clone", "--quiet", "--no-hardlinks", ROOT, CLONE], check=True)
    for listing in (["diff", "HEAD", "--name-only", "--no-renames"], ["ls-files", "--others", "--exclude-standard"]):
        for name in subprocess.check_output(["git", *listing, "-z"], cwd=ROOT, text=True).split("\0")[:-1]:
            (CLONE / name).unlink(missing_ok=True)
            if (ROOT / name).exists():
                (CLONE / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(ROOT / name, CLONE / name)


class Debian13Test(readme.ReadmeRequests):
    """The tests run in the order of their names. The first one builds the service."""

    @classmethod
    def setUpClass(cls) -> None:
        create_system()
        create_clone()

    def test_1_dev_run_serves_the_requests_of_the_readme(self) -> None:
        ports = dict(zip(("http", "grpc", "admin"), free_ports(3), strict=True))
        addresses = [f"--{name}_address=127.0.0.1:{port}" for name, port in ports.items()]
        with subprocess.Popen(inside("./dev", "run", "--", *addresses), stdout=subprocess.PIPE, text=True) as run:
            try:
                assert run.stdout is not None
                self.assertTrue(any("Ctrl-C ends it" in line for line in run.stdout), "./dev run failed: see above")
                self.assert_requests_succeed(types.SimpleNamespace(ports={**ports, "rest": ports["http"]}))
            finally:
                run.send_signal(signal.SIGTERM)
        self.assertEqual(run.returncode, 0)

    def test_2_data_moves_to_debian_13_and_back_after_each_kill(self) -> None:
        chance = random.Random(ARGS.seed)
        stored: dict[str, bytes] = {}
        with tempfile.TemporaryDirectory(dir="/tmp") as folder:
            there = pathlib.Path(folder, "beneficiary")
            program = shlex.join(inside("build/release/examples/beneficiary/beneficiary"))
            there.write_text(f'#!/bin/sh\nexec {program} "$@"\n', "utf-8")
            there.chmod(0o755)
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

    def test_3_dev_test_passes(self) -> None:
        """It includes the store's crash and fault tests, and opens the data that RocksDB 7.8 wrote for each release."""
        self.assertEqual(subprocess.run(inside("./dev", "test"), check=False).returncode, 0, "see above")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("beneficiary", type=os.path.abspath)
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    ARGS, rest = parser.parse_known_args()
    print(f"seed {ARGS.seed}", flush=True)
    os.chdir(ROOT)
    unittest.main(argv=[sys.argv[0], *rest], verbosity=2, failfast=True)
