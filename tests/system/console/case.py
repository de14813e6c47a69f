"""Services with transfers, a stuck saga or a parked event, for the console to show."""

import base64
import contextlib
import datetime
import hashlib
import http.server
import json
import os
import pathlib
import subprocess
import tempfile
import threading
import unittest
import urllib.parse
import uuid
from collections.abc import Callable
from typing import Any

from examples.accounts.demo.client import Client
from examples.accounts.demo.partner import Faults, Partner
from stack.base import wait_until
from stack.handler import QuietHandler
from tests.system.service import Service

TRANSFERS, ACCOUNTS, TOOL = os.environ["CONSOLE_PROGRAMS"].split(os.pathsep)
SECRET = bytes(range(32))
MARKUP = "<img src=x onerror=alert(1)>"


class Bank(QuietHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.respond(200)

    def do_PUT(self) -> None:
        self.do_POST()


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class ConsoleCase(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-console-")))
        self.data = self.folder / "data"
        self.fault = self.folder / "fault"
        self.bank = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Bank))
        threading.Thread(target=self.bank.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(self.bank.shutdown)

    def start(self, program: str, *flags: str) -> None:
        self.service = self.enterContext(Service(program, self.data, *flags))
        self.url = f"http://127.0.0.1:{self.service.ports['admin']}/"

    def start_transfers(self, *flags: str) -> None:
        self.start(TRANSFERS, f"--fault_file={self.fault}", *flags)
        self.open_account("alpha")
        self.open_account("beta")

    def start_stored(self, directory: pathlib.Path) -> None:
        tool = self.enterContext(subprocess.Popen([TOOL, "console", directory], stdout=subprocess.PIPE, text=True))
        self.addCleanup(tool.terminate)
        assert tool.stdout
        self.url = next(word for word in tool.stdout.readline().split() if word.startswith("http:"))

    def until(self, condition: Callable[[], Any]) -> None:
        self.assertTrue(wait_until(condition, 60), "".join(self.service.lines[-10:]))

    def get(self, path: str, **query: object) -> Any:
        target = f"{path}?{urllib.parse.urlencode(query, quote_via=urllib.parse.quote)}"
        status, _, body = self.service.request("GET", target, edge="admin")
        self.assertEqual(status, 200, body)
        return json.loads(body)

    def send(self, line: str, body: object, source: str = "") -> None:
        method, path = line.split()
        headers = {"FSPIOP-Source": source} if source else {"Prefer": "wait=0"}
        status, _, response = self.service.request(method, path, headers, json.dumps(body))
        self.assertLess(status, 300, response)

    def open_account(self, name: str) -> None:
        self.send(f"PUT /accounts/{name}.USD",
                  {"net_debit_cap": "1000", "endpoint": f"127.0.0.1:{self.bank.server_port}"})

    def prepare(self) -> str:
        key = str(uuid.uuid4())
        expiry = datetime.datetime.now(datetime.UTC) + datetime.timedelta(minutes=20)
        self.send("POST /transfers", {
            "transferId": key, "payerFsp": "alpha", "payeeFsp": "beta", "amount": {"currency": "USD", "amount": "25"},
            "ilpPacket": "AAAA", "condition": encode(hashlib.sha256(SECRET).digest()),
            "expiration": f"{expiry:%Y-%m-%dT%H:%M:%S}.000Z"}, "alpha")
        self.until(lambda: self.get("/state", stream=f"transfer/{key}")["revision"] == 2)
        return key

    def fulfil(self, key: str) -> str:
        self.send(f"PUT /transfers/{key}", {"transferState": "COMMITTED", "fulfilment": encode(SECRET)}, "beta")
        self.until(lambda: self.instance(f"clearing/{key}")["status"] == "STATUS_ENDED")
        self.until(lambda: not self.instance(f"clearing/{key}")["waits_for"])
        return key

    def instance(self, stream: str) -> Any:
        name, key = stream.split("/", 1)
        return self.get("/console/processes", name=name, key=key)["instances"][0]

    def model(self, name: str) -> Any:
        return next(model for model in self.get("/models")["models"] if model["name"] == name)

    def park_event(self) -> None:
        self.until(lambda: self.model("audit.v1")["lag_events"] == 0)
        self.fault.touch()
        self.open_account("gamma")
        self.until(lambda: self.model("audit.v1")["parked_events"] == 1)

    def start_accounts(self, *flags: str) -> None:
        self.partner = self.enterContext(contextlib.closing(Partner()))
        self.start(ACCOUNTS, "--open_access", f"--validator_url={self.partner.url}", f"--bank_url={self.partner.url}",
                   *flags)
        self.client = Client([f"127.0.0.1:{self.service.ports['rest']}"], "back-office", "*", "support")

    def create_account(self) -> Any:
        return self.client.call("POST", "/accounts",
                                {"client_id": "c1", "holder": MARKUP, "email": f"{uuid.uuid4()}@example.org"})

    def enable_account(self) -> str:
        """Returns the stream of its saga."""
        account = self.client.wait_while(self.create_account(), status="STATUS_CREATED")
        self.client.call("POST", f"/accounts/{account['id']}:enable")
        self.until(lambda: self.get("/console/processes", name="provisioning", key=account["id"])["instances"])
        return f"provisioning/{account['id']}"

    def fail_calls(self, path: str, status: int, error: str) -> None:
        """Replaces the partner's response at this path."""
        def respond(called: str, key: str, request: dict[str, Any]) -> Any:
            return (status, {"error": error}) if called == path else Partner.respond(self.partner, called, key, request)

        self.partner.respond = respond  # type: ignore[method-assign, assignment]

    def stick_saga(self) -> str:
        """Returns the stream of a saga whose undo is refused, and which would wait an hour for its next attempt."""
        account = self.client.wait_while(self.create_account(), status="STATUS_CREATED")
        self.client.wait_while(self.client.call("POST", f"/accounts/{account['id']}:enable"), card_id="")
        self.partner.faults = Faults(refusing=1, only="/cards/cancel")
        self.client.call("POST", f"/accounts/{account['id']}:disable", {"reason": "requested"})
        stream = f"provisioning/{account['id']}"

        def has_longest_backoff() -> bool:
            if self.instance(stream)["state"]["retries"] <= 12:
                self.service.request("POST", f"/console/processes:retry?stream={stream}", edge="admin")
                return False
            return "deadline" in self.instance(stream)["waits_for"][0]

        self.until(has_longest_backoff)
        return stream
