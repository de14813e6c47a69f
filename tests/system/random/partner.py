"""The service that the saga and the outbox call. It executes each idempotency key once, and repeats its response."""

import contextlib
import http.server
import json
import threading
import time

from stack.base import HOST
from stack.handler import QuietHandler
from tests.system.random.history import FOREIGN, Call, History
from tests.system.random.report import SESSION_S, Report


class Partner(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, history: History, report: Report) -> None:
        super().__init__((HOST, 0), Handler)
        self.faults: set[str] = set()
        self._history = history
        self._report = report
        self._responses: dict[str, int] = {}
        threading.Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()

    def execute(self, name: str, key: str, body: bytes) -> int:
        now, entry = time.monotonic(), json.loads(body)["entry"]
        if entry == FOREIGN:
            return 200
        if erased := self._history.erased_in(body, now - SESSION_S):  # a call may be in flight during the erasure
            self._report.violate(4, "erased_in_call", f"the call {name} has the address of {erased}")
        is_refused = name in ("charge", "mail") and "partner_refuses" in self.faults
        status = 503 if "partner_down" in self.faults else self._responses.get(key, 422 if is_refused else 200)
        if status == 200 or (status == 422 and name == "charge"):  # a refused mail can be resent
            self._responses[key] = status
        self._history.calls.append(Call(name, entry, key, status, now))
        while "partner_hangs" in self.faults and time.monotonic() < now + 2 * SESSION_S:
            time.sleep(0.5)
        return status

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class Handler(QuietHandler):
    server: Partner

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # the caller was killed
            super().handle()

    def do_POST(self) -> None:
        if body := self.rfile.read(int(self.headers["Content-Length"])):
            status = self.server.execute(self.path[1:], self.headers["Idempotency-Key"], body)
            self.respond(status, b"{}", {"Content-Type": "application/json"})
