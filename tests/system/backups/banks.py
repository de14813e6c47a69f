"""Banks that pay each other through the example `transfers`, and note when they sent and heard what."""

import base64
import collections
import contextlib
import dataclasses
import datetime
import hashlib
import http.client
import http.server
import json
import random
import threading
import uuid
from collections.abc import Iterator
from typing import Any

from stack.base import HOST
from stack.handler import QuietHandler
from tests.system.backups.case import now
from tests.system.service import Service

NAMES = [f"bank{number}" for number in range(6)]
SECRET = bytes(32)


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


@dataclasses.dataclass
class Transfer:
    request: dict[str, Any]
    sent: datetime.datetime
    committed: datetime.datetime | None = None  # when the payer heard of it
    confirmations: int = 0


class Banks(http.server.ThreadingHTTPServer):
    """A payee fulfils a transfer as soon as it hears of it."""

    request_queue_size = 256
    service: Service

    def __init__(self, rng: random.Random) -> None:
        super().__init__((HOST, 0), Callbacks)
        self.random = rng
        self.transfers: dict[str, Transfer] = {}
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, *_: object) -> None:
        """The service is killed during its calls."""

    def open_accounts(self) -> None:
        account = json.dumps({"net_debit_cap": "100000", "endpoint": f"{HOST}:{self.server_port}"})
        for name in NAMES:
            assert self.service.request("PUT", f"/accounts/{name}.EUR", {}, account)[0] == 202

    def pay(self, packet_bytes: int = 3) -> int:
        payer, payee = self.random.sample(NAMES, 2)
        name = str(uuid.UUID(bytes=self.random.randbytes(16), version=4))
        self.transfers[name] = Transfer({
            "transferId": name, "payerFsp": payer, "payeeFsp": payee, "expiration": "2100-01-01T00:00:00.000Z",
            "ilpPacket": base64url(self.random.randbytes(packet_bytes)),
            "condition": base64url(hashlib.sha256(SECRET).digest()),
            "amount": {"currency": "EUR", "amount": str(self.random.randint(1, 9))}}, now())
        return self.prepare(self.transfers[name])

    def prepare(self, transfer: Transfer) -> int:
        headers = {"FSPIOP-Source": transfer.request["payerFsp"]}
        return int(self.service.request("POST", "/transfers", headers, json.dumps(transfer.request))[0])

    def fulfil(self, name: str) -> None:
        headers = {"FSPIOP-Source": self.transfers[name].request["payeeFsp"]}
        body = {"transferState": "COMMITTED", "fulfilment": base64url(SECRET),
                "completedTimestamp": "2026-01-01T00:00:00.000Z"}
        self.service.request("PUT", f"/transfers/{name}", headers, json.dumps(body))

    @contextlib.contextmanager
    def paying(self) -> Iterator[None]:
        """Meanwhile, about 30 transfers per second are sent, even if the service is down."""
        stop = threading.Event()

        def send() -> None:
            while not stop.wait(0.03):
                with contextlib.suppress(OSError, http.client.HTTPException):
                    self.pay()

        sender = threading.Thread(target=send)
        sender.start()
        try:
            yield
        finally:
            stop.set()
            sender.join()

    def rows(self, path: str) -> dict[str, dict[str, Any]]:
        found: dict[str, dict[str, Any]] = {}
        query = "limit=200"
        while True:
            status, _, body = self.service.request("GET", f"{path}?{query}")
            assert status == 200, body
            page = json.loads(body)
            found |= {row["id"]: row for row in page["items"]}
            if not page["next_cursor"]:
                return found
            query = f"limit=200&cursor={page['next_cursor']}"

    def settle(self) -> bool:
        """Repeats the fulfilments that a restore has lost. Returns whether all positions agree with the ledger."""
        expected: collections.Counter[str] = collections.Counter()
        is_settled = True
        for name, row in self.rows("/ledger").items():
            if row["phase"] == "RESERVED":
                self.fulfil(name)
            is_settled &= row["phase"] == "COMMITTED"
            expected[row["terms"]["payer"] + ".EUR"] += int(row["terms"]["amount"])
            expected[row["terms"]["payee"] + ".EUR"] -= int(row["terms"]["amount"])
        positions = {name: int(row["position"]) for name, row in self.rows("/accounts").items()}
        return is_settled and collections.Counter(positions) == expected


class Callbacks(QuietHandler):
    server: Banks

    def read(self) -> Any:
        return json.loads(self.rfile.read(int(self.headers["Content-Length"])))

    def do_POST(self) -> None:
        name = self.read()["transferId"]
        self.respond(202)
        self.server.fulfil(name)

    def do_PUT(self) -> None:
        if self.read().get("transferState") == "COMMITTED":
            transfer = self.server.transfers[self.path.rpartition("/")[2]]
            transfer.committed = transfer.committed or now()
            transfer.confirmations += 1
        self.respond(200)
