"""The requests of each workload, and the program that serves them."""

import base64
import hashlib
import json
import pathlib
import random
import time
import uuid
from collections.abc import Sequence
from typing import Any

from bench.counts.waves import Wave, request
from stack import web
from stack.base import HOST, Problem
from stack.tokens import SigningKey, base64url

WIDTH = 64  # requests in a wave, or commands in a batch
AGGREGATES = 128
BANKS = 8
MEDIA_TYPE = "application/vnd.interoperability.transfers+json;version=1"


class Workload:
    program = "bench/counted_notes"
    flags: Sequence[str] = ()
    units_per_step = WIDTH
    stores = True
    is_timed = False  # its cost depends on the clock, so it is not counted, and a round has one step

    def __init__(self, banks_address: str) -> None:
        self.banks_address = banks_address
        self.random = random.Random(1)

    def settings(self, folder: pathlib.Path) -> Sequence[str]:
        """Returns the program's flags. Files that they name go into the folder."""
        return self.flags

    def history(self) -> list[Wave]:
        """Returns what an earlier run of the program stores."""
        return []

    def preparation(self) -> list[Wave]:
        return []

    def is_warm(self, port: int) -> bool:
        """Returns whether the last step took the path that is to be measured. Otherwise the warm-up continues."""
        return True

    def step(self) -> list[Wave]:
        raise NotImplementedError

    def ask_admin(self, port: int) -> None:
        """Does the part of a step that uses the admin listener."""

    def new_id(self) -> str:
        return str(uuid.UUID(bytes=self.random.randbytes(16), version=4))


class Command(Workload):
    """a command over HTTP with an idempotency key, which appends a 200-byte event"""

    sent = 0

    def commands(self) -> list[dict[str, Any]]:
        self.sent += WIDTH
        return [{"method": "POST", "path": f"/notes/n{(self.sent + i) % AGGREGATES}:add",
                 "headers": {"Idempotency-Key": self.new_id()},
                 "body": {"text": base64.b64encode(self.random.randbytes(192)).decode()}} for i in range(WIDTH)]

    def step(self) -> list[Wave]:
        return [Wave([request(f"POST {one['path']}", one["body"], one["headers"]) for one in self.commands()])]


class Token(Command):
    """the same command with a repeated RS256 bearer token"""

    def settings(self, folder: pathlib.Path) -> Sequence[str]:
        folder.mkdir(parents=True, exist_ok=True)
        key, issuer, now = SigningKey(folder / "key-1"), "https://login.example.org/realms/shop", int(time.time())
        (folder / "keys.json").write_text(json.dumps({"keys": [key.jwk]}))
        self.token = key.sign({"iss": issuer, "aud": "notes", "sub": self.new_id(), "jti": self.new_id(), "iat": now,
                               "exp": now + 86400, "clients": "*", "roles": ["author", "reviewer"]})
        return (f"--oidc_issuer={issuer}", "--oidc_audience=notes", f"--oidc_keys_file={folder}/keys.json",
                "--oidc_allowed_clients=*")

    def commands(self) -> list[dict[str, Any]]:
        bearer = {"Authorization": f"Bearer {self.token}"}
        return [one | {"headers": one["headers"] | bearer} for one in super().commands()]


class Batch(Command):
    """the same command in a batch of 64"""

    def step(self) -> list[Wave]:
        return [Wave([request("POST /operations:batch", {"requests": self.commands()})])]


class Restart(Batch):
    """the same after a restart, as the first command on one of 15,000 aggregates with ten events"""

    stores = False
    aggregates = 15_000

    def __init__(self, banks_address: str) -> None:
        super().__init__(banks_address)
        self.keys = [self.new_id() for _ in range(self.aggregates)]

    def batch(self, keys: Sequence[str]) -> Wave:
        writes = [one | {"path": f"/notes/{key}:add"} for one, key in zip(self.commands(), keys, strict=False)]
        return Wave([request("POST /operations:batch", {"requests": writes})])

    def history(self) -> list[Wave]:
        keys = self.random.sample(self.keys * 10, 10 * self.aggregates)
        return [self.batch(keys[first:first + WIDTH]) for first in range(0, len(keys), WIDTH)]

    def step(self) -> list[Wave]:
        if len(self.keys) < WIDTH:
            raise Problem("restart: all aggregates have had their first command.", "Use fewer steps or rounds.")
        return [self.batch([self.keys.pop() for _ in range(WIDTH)])]


class Replay(Batch):
    """one of these events, folded by runtime::Replay"""

    units_per_step = 256 * WIDTH
    stores = False

    def preparation(self) -> list[Wave]:
        return [wave for _ in range(self.units_per_step // WIDTH) for wave in Batch.step(self)]

    def step(self) -> list[Wave]:
        return [Wave([request("POST /replay")])]


class PrintTime(Workload):
    """a Timestamp with microseconds, printed as JSON"""

    units_per_step = 10_000
    stores = False

    def step(self) -> list[Wave]:
        return [Wave([request("POST /timestamps/print")])]


class ReadTime(PrintTime):
    """the same Timestamp, read from JSON"""

    def step(self) -> list[Wave]:
        return [Wave([request("POST /timestamps/read")])]


class Account(Workload):
    """PUT /accounts of the transfers example, with an idempotency key and a 200-byte event"""

    program = "examples/transfers/transfers"
    sent = 0

    def step(self) -> list[Wave]:
        self.sent += WIDTH
        return [Wave([self.put((self.sent + i) % AGGREGATES) for i in range(WIDTH)])]

    def put(self, number: int) -> bytes:
        body = {"net_debit_cap": "1", "endpoint": base64.b64encode(self.random.randbytes(144)).decode()}
        return request(f"PUT /accounts/a{number}.USD", body, {"Idempotency-Key": self.new_id()})


class Transfer(Workload):
    """a transfer through the Clearing process: two requests and two callbacks"""

    program = "examples/transfers/transfers"

    def preparation(self) -> list[Wave]:
        body = {"net_debit_cap": "999999999", "endpoint": self.banks_address}
        return [Wave([request(f"PUT /accounts/bank{i}.USD", body)]) for i in range(BANKS)]

    def step(self) -> list[Wave]:
        prepares, fulfils = zip(*(self.transfer() for _ in range(WIDTH)), strict=True)
        return [Wave(prepares, WIDTH), Wave(fulfils, WIDTH)]

    def transfer(self) -> tuple[bytes, bytes]:
        def headers(source: str, destination: str) -> dict[str, str]:
            return {"Content-Type": f"{MEDIA_TYPE}.1", "Date": "Mon, 05 Jan 2026 10:00:00 GMT",
                    "FSPIOP-Source": source, "FSPIOP-Destination": destination}

        payer, payee = (f"bank{i}" for i in self.random.sample(range(BANKS), 2))
        key, secret = self.new_id(), self.random.randbytes(32)
        later = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() + 3600))
        terms = {"transferId": key, "payerFsp": payer, "payeeFsp": payee,
                 "amount": {"currency": "USD", "amount": "1.11"}, "ilpPacket": base64url(self.random.randbytes(384)),
                 "condition": base64url(hashlib.sha256(secret).digest()), "expiration": later}
        result = {"fulfilment": base64url(secret), "completedTimestamp": later, "transferState": "COMMITTED"}
        return (request("POST /transfers", terms, {**headers(payer, payee), "Accept": MEDIA_TYPE}),
                request(f"PUT /transfers/{key}", result, headers(payee, payer)))


class Atomic(Transfer):
    """the same transfer with --atomic_transfers"""

    flags = ("--atomic_transfers",)


class Shares(Transfer):
    """the same atomic transfer on four partitions, where it books the accounts' shares"""

    flags = ("--atomic_transfers", "--partitions=4")
    steps_in_a_row = 2  # that must be atomic; one step may not touch every share

    def __init__(self, banks_address: str) -> None:
        super().__init__(banks_address)
        self.keys: list[str] = []

    def new_id(self) -> str:
        self.keys.append(super().new_id())
        return self.keys[-1]

    def is_warm(self, port: int) -> bool:
        rows = (web.ask(f"http://{HOST}:{port}/ledger/{key}") for key in self.keys[-self.steps_in_a_row * WIDTH:])
        return all(row.status == 200 and json.loads(row.body).get("is_atomic") for row in rows)


class Relay(Transfer):
    """the same transfer through a relay that stores nothing"""

    program = "bench/transfer_relay"
    stores = False


class Page(Transfer):
    """a page of 50 transfers from a declared list"""

    units_per_step = 4
    stores = False

    def preparation(self) -> list[Wave]:
        return super().preparation() + super().step()

    def step(self) -> list[Wave]:
        return [Wave([request("GET /ledger?limit=50")] * self.units_per_step)]
