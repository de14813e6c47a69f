#!/usr/bin/env python3
"""kill -9 at random moments while a process manager screens beneficiaries.

In the end each beneficiary is screened. Each command of the process took effect once, so that every beneficiary has the
version of one that nobody disturbed. All questions about one beneficiary had the same idempotency key.

    process_kill_test.py BINARY [--kills 3] [--seed N]
"""

import argparse
import http.client
import json
import pathlib
import random
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
from tests.data_fault import data_fault
from tests.system.beneficiary.screening_provider import Provider
from tests.system.service import Service, verify

TARGET = "/v1/clients/EBPCLI000042/beneficiaries"
QUESTIONS = {"Acme": 1, "Later": 2}  # the provider fails at the first question about "Later"


def register(service: Service, name: str, key: str) -> str:
    """Sends one registration, perhaps again, and gives the beneficiary's id."""
    body = json.dumps({"name": name, "type": "business"})
    headers = {"Idempotency-Key": key, "Content-Type": "application/json"}
    status, _, answer = service.request("POST", TARGET, headers, body)
    assert status == 202, f"{status} {answer!r}"
    return str(json.loads(answer)["resource"]).rsplit("/", 1)[1]


class Writer:
    """Registers beneficiaries until the service dies."""

    def __init__(self, service: Service, wanted: dict[str, str], round_number: int) -> None:
        self.wanted = wanted  # key: name
        self.thread = threading.Thread(target=self._run, args=(service, round_number), daemon=True)
        self.thread.start()

    def _run(self, service: Service, round_number: int) -> None:
        for count in range(30):
            key = f"r{round_number}-{count}"
            name = list(QUESTIONS)[count % len(QUESTIONS)]
            self.wanted[key] = name
            try:
                register(service, name, key)
            except (OSError, http.client.HTTPException):
                return  # killed: whether it was stored is not known


def screened(instance: Callable[[], Service], beneficiary: str, seconds: float = 120) -> dict[str, Any]:
    """The beneficiary, once it is screened. `instance` chooses the service for each request."""
    end = time.monotonic() + seconds
    while True:
        status, _, body = instance().request("GET", f"/v1/beneficiaries/{beneficiary}")
        shown: dict[str, Any] = json.loads(body)
        if status == 200 and shown["screening"]["status"] == "clear":
            return shown
        assert time.monotonic() < end, data_fault(f"{beneficiary} is not screened after {seconds} s: {body!r}")
        threading.Event().wait(0.02)


def run(binary: str, kills: int, seed: int) -> None:
    rng = random.Random(seed)
    wanted: dict[str, str] = {}
    with tempfile.TemporaryDirectory(prefix="daybook-process-kill-") as directory, Provider() as provider:
        flags = (f"--screening_url={provider.url}", "--screening_pause=20ms")
        for number in range(kills):
            with Service(binary, f"{directory}/data", *flags) as service:
                writer = Writer(service, wanted, number)
                with provider.lock:
                    enough = len(provider.questions) + rng.randint(1, 20)
                    came = provider.lock.wait_for(lambda enough=enough: len(provider.questions) >= enough, 120)
                assert came, "the provider is not asked"
                threading.Event().wait(rng.uniform(0, 0.02))
                service.kill()
                writer.thread.join()
        with Service(binary, f"{directory}/data", *flags) as service:
            versions = {
                name: screened(lambda: service, register(service, name, f"undisturbed-{name}"))["version"]
                for name in QUESTIONS
            }
            for key, name in wanted.items():
                beneficiary = register(service, name, key)
                found = screened(lambda: service, beneficiary)["version"]
                assert found == versions[name], data_fault(f"{key} has version {found}, not {versions[name]}")
                keys = [question[0] for question in provider.about(beneficiary)]
                assert len(keys) >= QUESTIONS[name] and len(set(keys)) == 1, data_fault(f"{key}: keys {keys}")
            assert service.stop() == 0
        code, told = verify(binary, f"{directory}/data")
        assert code == 0, data_fault(told)
        print(f"{kills} kills: {len(wanted)} beneficiaries screened, {len(provider.questions)} questions")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary")
    parser.add_argument("--kills", type=int, default=3)
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    arguments = parser.parse_args()
    print(f"seed {arguments.seed}", flush=True)
    run(arguments.binary, arguments.kills, arguments.seed)


if __name__ == "__main__":
    main()
