#!/usr/bin/env python3
"""Stands in for the validator and the bank. It listens on loopback, and keeps its records in memory.

It executes each Idempotency-Key once, and repeats its first response. The validator finds every holder valid whose name
does not contain "blocked". GET /records shows what took effect for each account.
"""

import argparse
import collections
import contextlib
import dataclasses
import http.server
import json
import random
import threading
from typing import Any

Response = tuple[int, dict[str, Any]]
OPERATIONS = ("/validations", "/ledgers/open", "/ledgers/close", "/cards/issue", "/cards/cancel")
SLOW_SECONDS = 15  # longer than the service's default timeout


@dataclasses.dataclass(frozen=True)
class Faults:
    """The share of requests, from 0 to 1, that suffer each fault."""

    down: float = 0  # the response is 503, and nothing takes effect
    slow: float = 0  # the request takes effect, but the response comes too late
    refusing: float = 0  # the response is 422, and nothing takes effect
    only: str = ""  # restricts the faults to this path


@dataclasses.dataclass
class Record:
    """The partner does not check the order of operations, so a repeated or lost one shows here."""

    effects: list[str] = dataclasses.field(default_factory=list)
    cards: list[str] = dataclasses.field(default_factory=list)  # issued and not cancelled


class Partner:
    """Serves on its own threads until it is closed. `faults` can be replaced at any time."""

    def __init__(self, port: int = 0, seed: int | None = None) -> None:
        self.faults = Faults()
        self.counts: collections.Counter[str] = collections.Counter()
        self.closed = threading.Event()
        self._lock = threading.Lock()
        self._random = random.Random(seed)
        self._responses: dict[str, Response] = {}
        self._records: dict[str, Record] = collections.defaultdict(Record)
        self._server = _Server(("127.0.0.1", port), _Handler)
        self._server.partner = self
        self.url = f"http://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.closed.set()
        self._server.shutdown()
        self._server.server_close()

    def records(self) -> dict[str, Record]:
        with self._lock:
            return {account: Record(list(one.effects), list(one.cards)) for account, one in self._records.items()}

    def respond(self, path: str, key: str, request: dict[str, Any]) -> Response:
        with self._lock:
            self.counts["requests"] += 1
            if self._suffers("down", path):
                return 503, {"error": "The partner is down. Retry with the same key."}
            if key in self._responses:
                self.counts["repeated"] += 1
            elif self._suffers("refusing", path):
                self._responses[key] = 422, {"error": "The partner refuses this request."}
            else:
                self.counts["executed"] += 1
                self._responses[key] = 200, self._execute(path, request)
            response, is_slow = self._responses[key], self._suffers("slow", path)
        if is_slow:
            self.closed.wait(SLOW_SECONDS)
        return response

    def _suffers(self, fault: str, path: str) -> bool:
        faults = self.faults
        suffers = faults.only in ("", path) and self._random.random() < getattr(faults, fault)
        self.counts[fault] += suffers
        return bool(suffers)

    def _execute(self, path: str, request: dict[str, Any]) -> dict[str, Any]:
        record = self._records[request["account_id"]]
        record.effects.append(path)
        if path == "/validations":
            is_blocked = "blocked" in str(request.get("holder")).lower()
            return {"valid": not is_blocked, "reason": "The holder is on a block list." if is_blocked else ""}
        if path == "/cards/issue":
            self.counts["cards"] += 1
            record.cards.append(f"card-{self.counts['cards']}")
            return {"id": record.cards[-1]}
        if path == "/cards/cancel" and request.get("card_id") in record.cards:
            record.cards.remove(request["card_id"])
        return {}


class _Server(http.server.ThreadingHTTPServer):
    request_queue_size = 256  # a restarted service makes all its calls at once
    partner: Partner


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: _Server

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # the caller timed out, or was killed
            super().handle()

    def do_GET(self) -> None:
        if self.path != "/records":
            return self._send(404, {"error": "There is no such page. Use /records."})
        self._send(200, {account: dataclasses.asdict(one) for account, one in self.server.partner.records().items()})

    def do_POST(self) -> None:
        try:
            request = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        except ValueError:
            request = None
        key = self.headers.get("Idempotency-Key")
        if self.path not in OPERATIONS:
            return self._send(404, {"error": f"There is no such operation. Use one of {', '.join(OPERATIONS)}."})
        if not key or not isinstance(request, dict) or not isinstance(request.get("account_id"), str):
            return self._send(400, {"error": "Send an Idempotency-Key, and a JSON object with an account_id."})
        self._send(*self.server.partner.respond(self.path, key, request))

    def _send(self, status: int, body: dict[str, Any]) -> None:
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *_: object) -> None:
        pass


def share(text: str) -> float:
    if not 0 <= float(text) <= 1:
        raise argparse.ArgumentTypeError(f"{text} is not a share: use a number from 0 to 1")
    return float(text)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--port", type=int, default=8090, help="default: 8090")
    parser.add_argument("--down", type=share, default=0, help="the share of requests that get 503")
    parser.add_argument("--slow", type=share, default=0, help=f"the share of responses that take {SLOW_SECONDS} s")
    parser.add_argument("--refusing", type=share, default=0, help="the share of requests that get 422")
    arguments = parser.parse_args()
    try:
        partner = Partner(arguments.port)
    except (OSError, OverflowError) as error:
        parser.error(f"cannot listen on port {arguments.port} ({error}): choose another --port")
    partner.faults = Faults(arguments.down, arguments.slow, arguments.refusing)
    print(f"The partner serves {partner.url}. Ctrl-C ends it.", flush=True)
    with contextlib.suppress(KeyboardInterrupt):
        partner.closed.wait()


if __name__ == "__main__":
    main()
