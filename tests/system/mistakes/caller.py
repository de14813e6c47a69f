"""A client that remembers every acknowledged write, and checks a service against the writes that it should hold."""

import dataclasses
import json
import random
import time
import uuid

from tests.data_fault import data_fault

LIST = "/v1/clients/EBPCLI000001/beneficiaries"
LIMIT = 180  # seconds for anything that must happen


@dataclasses.dataclass(frozen=True)
class Write:
    path: str
    name: str
    etag: str
    token: str


def expect(condition, what):
    if not condition:
        raise AssertionError(what)


def wait(what, condition):
    """Returns the first true result. `what` is a text, or a function that describes the state at the time-out."""
    end = time.monotonic() + LIMIT
    while not (result := condition()):
        expect(time.monotonic() < end, f"not within {LIMIT} s: {what() if callable(what) else what}")
        time.sleep(0.02)
    return result


def readiness(service):
    """(whether it is ready, what it says)"""
    status, _, body = service.request("GET", "/readyz?verbose", edge="admin")
    return status == 200, body.decode()


def latest(writes):
    return {write.path: write for write in writes}


class Caller:
    def __init__(self, rng: random.Random):
        self.rng = rng
        self.acknowledged: list[Write] = []
        self.may_be_refused: set[Write] = set()  # a refusal of their ETag and token is safe, if needless
        self.etags_may_change = False

    def forget(self, writes):
        self.acknowledged = [write for write in self.acknowledged if write not in writes]

    def send(self, service, held):
        """Creates a beneficiary, or renames one of `held`. Returns the status, and the write if it was acknowledged."""
        name = str(uuid.UUID(int=self.rng.getrandbits(128)))
        headers = {"Idempotency-Key": name, "Prefer": "wait=60"}
        method, path, body = "POST", LIST, {"name": name, "type": "business"}
        if held and self.rng.random() < 0.7:
            # The first ones most often, so that lost and later changes share revisions.
            method, path, body = "PATCH", self.rng.choice(held[:3]).path, {"name": name}
            headers["If-Match"] = "*"
        status, response, _ = service.request(method, path, headers, json.dumps(body), timeout=90)
        if status not in (200, 201):
            return status, None
        write = Write(response.get("Location", path), name, response["ETag"], response["Consistency-Token"])
        self.acknowledged.append(write)
        return status, write

    def write(self, service, held):
        """Returns `held` with one to three more writes."""
        for _ in range(self.rng.randint(1, 3)):
            status, write = self.send(service, held)
            expect(write, f"a ready service responds to a write with {status}: {readiness(service)[1]}")
            held = (*held, write)
        return held

    def check_refuses_writes(self, service, held):
        status, _ = self.send(service, held)
        expect(status == 503, data_fault(f"a service that is not ready responds to a write with {status}"))

    def check(self, service, held):
        """It serves exactly `held`, accepts their ETags and tokens, and refuses those of all other writes."""
        current = latest(held)
        if held and held[-1] not in self.may_be_refused:
            wait("the last write is shown",
                 lambda: service.request("GET", LIST, {"Consistency-Token": held[-1].token})[0] != 503)
        status, _, body = service.request("GET", f"{LIST}?limit=200")
        expect(status == 200, f"a ready service responds to a read with {status}: {body!r}")
        shown = sorted(item["name"] for item in json.loads(body)["items"])
        expect(shown == sorted(write.name for write in current.values()), data_fault("it serves other writes"))
        for write in self.acknowledged:
            if write not in held:
                self._check_lost(service, write, write.path in current)
            elif write not in self.may_be_refused:
                self._check_kept(service, write, current[write.path] == write)

    def _check_kept(self, service, write, is_current):
        status, _, body = service.request("GET", write.path, {"Consistency-Token": write.token})
        expect(status == 200, f"the token of {write}, which it holds, gives {status}: {body!r}")
        if is_current and not self.etags_may_change:  # an empty change is accepted, and stores no event
            status, _, body = service.request("PATCH", write.path, {"If-Match": write.etag}, "{}")
            expect(status == 202, f"the ETag of {write}, which is current, gives {status}: {body!r}")

    @staticmethod
    def _check_lost(service, write, exists):
        status, _, body = service.request("GET", LIST, {"Consistency-Token": write.token})
        expect(b"consistency-token-lost" in body, data_fault(f"the token of the lost {write} gives {status}"))
        if exists:
            read = service.request("GET", write.path, {"If-None-Match": write.etag})[0]
            written = service.request("PATCH", write.path, {"If-Match": write.etag}, '{"name": "Overwritten"}')[0]
            expect((read, written) == (200, 412), data_fault(f"the ETag of the lost {write} gives {read}, {written}"))
