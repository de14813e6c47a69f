"""The banks of `transfers`, for the kept transfers' tests and their recorder."""

import base64
import datetime
import hashlib
import http.server
import json
import threading

from stack.base import HOST
from stack.handler import QuietHandler

SECRET = bytes(range(32))
MEDIA_TYPE = "application/vnd.interoperability.transfers+json;version=1.1"


class Participants(http.server.ThreadingHTTPServer):
    """The endpoint of all accounts. `transfers` has the ids by name, and `calls` collects (name, method)."""

    def __init__(self, port, transfers):
        super().__init__((HOST, port), Handler)
        self.transfers, self.calls, self.failing = transfers, set(), set()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Handler(QuietHandler):
    def accept(self):
        text = self.path + self.rfile.read(int(self.headers["Content-Length"])).decode()
        calls = {(name, self.command) for name, key in self.server.transfers.items() if key in text}
        self.server.calls.update(calls)
        self.respond(503 if calls & self.server.failing else 200, headers={"Connection": "close"})

    do_POST = do_PUT = do_PATCH = accept


def encode(value):
    return base64.urlsafe_b64encode(value).decode().rstrip("=")


def send(service, method, path, source, body):
    status, _, text = service.request(method, path, {"FSPIOP-Source": source, "Content-Type": MEDIA_TYPE},
                                      json.dumps(body))
    assert status == (202 if method == "POST" else 200), text


def prepare(service, transfer, lifetime):
    """Asks for 1.50 EUR to go from north to south."""
    expiry = datetime.datetime.now(datetime.UTC) + lifetime
    send(service, "POST", "/transfers", "north", {
        "transferId": transfer, "payerFsp": "north", "payeeFsp": "south", "ilpPacket": "AYIBgQ",
        "amount": {"currency": "EUR", "amount": "1.5"}, "condition": encode(hashlib.sha256(SECRET).digest()),
        "expiration": expiry.strftime("%Y-%m-%dT%H:%M:%S.000Z")})


def fulfil(service, transfer):
    body = {"transferState": "COMMITTED", "fulfilment": encode(SECRET)}
    send(service, "PUT", f"/transfers/{transfer}", "south", body)
