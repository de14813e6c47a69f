"""Cross-compiles the payee example and the store's tests for arm64, and runs them under qemu.

It needs Debian and micromamba.
Emulation checks the code for that processor, and its stored formats. It does not check Arm's weaker memory ordering.
CMAKE_BUILD_PARALLEL_LEVEL limits the number of compilers.
"""

import argparse
import json
import os
import pathlib
import random
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest

from tests import ROOT
from tests.data_fault import data_fault
from tests.repo.house import arm64_sysroot
from tests.system.service import Service, verify

SYSROOT = ROOT / "build" / "arm64" / "sysroot"
BUILD = ROOT / "build" / "arm64" / "debug"
QEMU = ["qemu-aarch64", "-L", str(SYSROOT)]
# Emulation is slow, so these are a selection. They cover checksums, the stored bytes, recovery and erasure.
STORE_TESTS = {
    "store_contract_test": "RocksEventStoreContract.*:RocksKeyValueContract.*",
    "rocks_store_test": "Crc32cTest.*:EventStoreFormatTest.*:LogFileTest.*:MemoryIndexTest.*:"
                        "RocksCrashTest.*EveryAcknowledgedBatch:RocksCrashTest.*FailedSync*:*.ALogCut*:"
                        "KeptDirectoryTest.HoldsTheSameIn*:LogRewriteTest.NoFileKeeps*",
}
ARGS = argparse.Namespace()


def build() -> None:
    arm64_sysroot.create(SYSROOT)
    subprocess.run(["cmake", "-G", "Ninja", "-S", ROOT, "-B", BUILD, f"-DCMAKE_SYSROOT={SYSROOT}",
                    "--toolchain", pathlib.Path(__file__).resolve().with_name("arm64_toolchain.cmake"),
                    "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_UNITY_BUILD=ON", "-DDAYBOOK_BUILD_BENCH=OFF"], check=True)
    jobs = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or str(os.cpu_count())
    subprocess.run(["cmake", "--build", BUILD, "--parallel", jobs, "--target", *STORE_TESTS, "payee"], check=True)


class Arm64Test(unittest.TestCase):
    def test_the_stores_tests_pass(self) -> None:
        """They include crash recovery, and open the directory that x86 wrote for the first release."""
        for name, selection in STORE_TESTS.items():
            with self.subTest(name), tempfile.TemporaryDirectory() as folder:
                report = pathlib.Path(folder, "report.json")
                command = [*QEMU, str(BUILD / "framework/daybook/store" / name),
                           f"--gtest_filter={'*' if ARGS.all else selection}",
                           f"--gtest_random_seed={ARGS.seed % 99_999 + 1}"]
                done = subprocess.run([*command, f"--gtest_output=json:{report}"], check=False)
                self.assertEqual(done.returncode, 0, f"again: {shlex.join(command)}")
                self.assertGreater(json.loads(report.read_text("utf-8"))["tests"], 0, "the selection matches nothing")

    def test_data_moves_from_x86_to_arm_and_back_after_each_kill(self) -> None:
        chance = random.Random(ARGS.seed)
        stored: dict[str, bytes] = {}
        with tempfile.TemporaryDirectory() as folder:
            emulated = pathlib.Path(folder, "payee")
            program = shlex.join([*QEMU, str(BUILD / "examples/payee/payee")])
            emulated.write_text(f'#!/bin/sh\nexec {program} "$@"\n', "utf-8")
            emulated.chmod(0o755)
            data = f"{folder}/data"
            for binary in (ARGS.payee, emulated, ARGS.payee, emulated, ARGS.payee):
                with Service(binary, data) as service:
                    self.assert_serves(service, stored)
                    for _ in range(chance.randrange(20, 100)):
                        path = f"/payees/{len(stored)}"
                        stored[path] = self.register(service, path, chance)
                    service.kill()
            for binary in (emulated, ARGS.payee):
                code, said = verify(binary, data)
                self.assertEqual(code, 0, said)

    def register(self, service: Service, path: str, chance: random.Random) -> bytes:
        """Registers and suspends a payee, and returns its representation. Its name has bytes above 127."""
        body = json.dumps({"name": "".join(chance.choices("abcéßЖ中", k=chance.randrange(1, 30)))})
        status, _, response = service.request("PUT", path, {"Prefer": "wait=30"}, body)
        self.assertIn(status, (200, 201), response)
        return self.suspend(service, path)

    def suspend(self, service: Service, path: str) -> bytes:
        headers = {"Prefer": "wait=30", "Idempotency-Key": f"suspend-{path.rpartition('/')[2]}"}
        status, _, response = service.request("POST", f"{path}:suspend", headers, '{"reason":"fraud"}')
        self.assertEqual(status, 200, response)
        return bytes(response)

    def assert_serves(self, service: Service, stored: dict[str, bytes]) -> None:
        """A repeated command finds its stored outcome, so it leaves the version unchanged."""
        for path, body in stored.items():
            self.assertEqual(self.suspend(service, path), body, data_fault(f"{service.binary} repeats a command"))
            self.assertEqual(service.request("GET", path)[2], body, data_fault(f"{service.binary} lost {path}"))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("payee", type=os.path.abspath, help="the payee example as built for this machine")
    parser.add_argument("--all", action="store_true", help="all of the store's tests, which takes hours")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    ARGS, rest = parser.parse_known_args()
    if os.environ.get("DAYBOOK_DEPS") == "conda":
        sys.exit("arm64 needs Debian's Clang and libraries. Run it on Debian, with DAYBOOK_DEPS=system.")
    if not shutil.which("micromamba"):
        sys.exit("arm64 needs micromamba on the PATH. docs/install.md says how to get it.")
    print(f"seed {ARGS.seed}", flush=True)
    build()
    unittest.main(argv=[sys.argv[0], *rest], verbosity=2)
