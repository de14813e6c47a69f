"""Clients that put load on several instances of the Beneficiary service, and remember what was acknowledged."""

import json
import random
import sys
import threading
import time
import uuid
from collections.abc import Sequence
from typing import Any

from tests.data_fault import data_fault
from tests.system.service import Service, wait_for

CLIENT = "EBPCLI000042"
CREATED_PER_STEP = 40

Answer = tuple[int, dict[str, str], bytes]


class Clients:
    """Threads that create beneficiaries through any instance, and look for each of them on another one."""

    ACKNOWLEDGED: tuple[int, ...] = (201,)

    def __init__(self, services: Sequence[Service], seed: int, threads: int = 4) -> None:
        self.services = list(services)  # those that a load balancer would choose from
        self.lock = threading.Lock()
        self.created: list[str] = []
        self.errors: list[str] = []
        self.may_fail = False  # an instance is killed: its connections break, and the request is sent again
        self.stop = threading.Event()
        self.threads = [threading.Thread(target=self._run, args=(random.Random(seed + i),), daemon=True)
                        for i in range(threads)]
        for thread in self.threads:
            thread.start()

    def _ask(self, chance: random.Random, *request: Any) -> Answer:
        while True:
            try:
                return self._ask_once(chance, request, seconds=90)
            except OSError as error:
                if not self.may_fail:
                    raise
                print(f"again after {error}", file=sys.stderr)
                time.sleep(0.05)

    def _ask_once(self, chance: random.Random, request: Sequence[Any], seconds: float) -> Answer:
        with self.lock:
            service = chance.choice(self.services)
        method, path, headers, body = request
        answer: Answer = service.request(method, path, headers, body, timeout=seconds)
        return answer

    def _run(self, chance: random.Random) -> None:
        try:
            while not self.stop.is_set():
                self._create(chance)
        except Exception as error:  # whatever it is, the test must see it
            self.errors.append(repr(error))

    def _create(self, chance: random.Random) -> None:
        name = f"Payee {uuid.UUID(int=chance.getrandbits(128))}"
        headers = {"Idempotency-Key": str(uuid.UUID(int=chance.getrandbits(128))), "Prefer": "wait=60",
                   "Content-Type": "application/json"}
        body = json.dumps({"name": name, "type": "business", "email_notification": False})
        status, answered, text = self._ask(chance, "POST", f"/v1/clients/{CLIENT}/beneficiaries", headers, body)
        if status not in self.ACKNOWLEDGED:
            self.errors.append(f"a write was answered with {status}: {text.decode()}")
            return
        path = answered["Location"] if status == 201 else json.loads(text)["resource"]
        status, _, text = self._ask(chance, "GET", path, {"Consistency-Token": answered["Consistency-Token"]}, None)
        if status != 200 or json.loads(text)["name"] != name:
            error = f"a client does not find what it wrote: {status} {text.decode()}"
            self.errors.append(data_fault(error) if status in (200, 404) else error)
        self.created.append(name)

    def wait_for_more(self, count: int = CREATED_PER_STEP) -> None:
        target = len(self.created) + count
        wait_for(lambda: len(self.created) >= target or self.errors, "the clients get more answers", 300)

    def end(self) -> None:
        self.stop.set()
        for thread in self.threads:
            thread.join()


class RetryingClients(Clients):
    """They send a request again, with the same Idempotency-Key, after 503, 504 or `patience` seconds of silence."""

    ACKNOWLEDGED = (201, 202)  # 202: stored, but not shown within the time of Prefer

    def __init__(self, services: Sequence[Service], seed: int, threads: int, patience: float) -> None:
        self.patience = patience
        self.unanswered = 0
        self.refused_writes = 0
        super().__init__(services, seed, threads)

    def _ask(self, chance: random.Random, *request: Any) -> Answer:
        seconds = self.patience
        end = time.monotonic() + 300
        while time.monotonic() < end:
            self.stop.wait(0.02)  # leaves processor time to the instances
            try:
                answer = self._ask_once(chance, request, seconds)
            except TimeoutError:
                self.unanswered += 1
                seconds *= 1.2  # until it is enough for a slow machine
                continue
            if answer[0] not in (503, 504):
                return answer
            self.refused_writes += request[0] == "POST"
        raise AssertionError(f"no instance carries out {request[0]} {request[1]}")


def beneficiaries(service: Service, client: str = CLIENT) -> list[dict[str, Any]]:
    """All that an instance lists, in its order."""
    found: list[dict[str, Any]] = []
    cursor: str | None = ""
    while cursor is not None:
        status, _, body = service.request("GET", f"/v1/clients/{client}/beneficiaries?limit=200&cursor={cursor}")
        assert status == 200, body
        page = json.loads(body)
        found += page["items"]
        cursor = page["next_cursor"]
    return found


def names(service: Service) -> list[str]:
    return sorted(item["name"] for item in beneficiaries(service))
