"""Sends requests as a user would, and records them in the history."""

import itertools
import json
import random
import time
import uuid
from typing import Any

from stack import web
from tests.system.random.deployment import COMMANDS, Deployment
from tests.system.random.history import CLIENTS, Read, Write, outcome_in, owner_of
from tests.system.random.node import Node
from tests.system.random.report import SESSION_S

RETRIABLE = (0, 429, 503, 504)
KEY_EXPIRED = "idempotency-key-expired"
ROUTES = {"view": "/wallets/{wallet}", "book": "/books/{wallet}", "table": "/tables/{wallet}",
          "statement": "/statements/{wallet}?owner={caller}&client_id={client}",
          "history": "/wallets/{wallet}/history?limit=20", "list": "/wallets?sort=-total,owner&limit=6",
          "search": "/wallets?q={marker}", "state": "/wallets/{wallet}/state?at={at}"}


def rows_in(route: str, wallet: str, body: Any) -> list[Any]:
    if route == "history":
        return [{"id": wallet, "entries": [item["event"]["entry"] for item in body["items"]]}]
    return list(body["items"]) if route in ("list", "search") else [body]


class Client:
    def __init__(self, deployment: Deployment) -> None:
        self.deployment = deployment
        self.history = deployment.history
        self.report = deployment.report
        has = deployment.plan.has
        self.models = ["view", *["book"] * has("projection"), *["table"] * has("postgres")]
        self._numbers = itertools.count(1)

    def rights_of(self, caller: str) -> dict[str, str]:
        if self.deployment.plan.has("tokens"):
            return {"Authorization": f"Bearer {self.deployment.servers.tokens[caller]}"}
        return {"x-caller-identity": caller, "x-roles": caller, "x-read": CLIENTS[caller], "x-write": CLIENTS[caller]}

    def request(self, node: Node | None, caller: str, line: str, body: Any = None,
                headers: dict[str, str] | None = None) -> web.Answer:
        if node is None:
            return web.Answer(0, silence="no process passes the probe")
        rights = self.rights_of(caller)
        method, path = line.split()
        start = time.monotonic()
        patience = 5 * SESSION_S if path.startswith("/events") else SESSION_S  # a page can have the whole log
        response = web.ask(f"http://{node.address('http')}{path}", method, body, patience, rights | (headers or {}))
        if erased := self.history.erased_in(response.body, start):
            self.report.violate(4, "erased_in_response", f"{line} at {node} returns the address of {erased}")
        return response

    def new_write(self, caller: str, verb: str, wallet: str, **body: Any) -> Write:
        if verb == "open":
            self.history.markers[wallet] = marker = f"mk{random.getrandbits(48):012x}"
            body = {"owner": owner_of(wallet), "client_id": CLIENTS[owner_of(wallet)], "email": marker}
        write = Write(str(next(self._numbers)), caller, verb, wallet, body, time.monotonic())
        self.history.writes.append(write)
        return write

    def send(self, write: Write, node: Node | None) -> web.Answer:
        one = self._request_of(write)
        response = self.request(node, write.caller, f"{one['method']} {one['path']}", one["body"], one["headers"])
        if response.status == 202:
            write.versions.add(int(json.loads(response.body)["version"]))
            write.outcome = write.outcome or outcome_in(json.loads(response.body))
        self._record(write, response.status, f"{node}: {response}", response.headers["Consistency-Token"])
        return response

    def look_up(self, write: Write, operation: str, node: Node, caller: str) -> None:
        """Asks for the outcome of a write as a restricted caller."""
        if self.request(node, caller, f"GET {operation}").status == 200 and caller != write.caller:
            self.report.violate(5, "forbidden_read", f"{caller} sees the outcome of {write} at {node}")

    def send_batch(self, writes: list[Write], node: Node | None) -> None:
        response = self.request(node, writes[0].caller, "POST /operations:batch",
                                {"requests": [self._request_of(write) for write in writes]})
        results = json.loads(response.body)["responses"] if response.status == 200 else [{}] * len(writes)
        for write, result in zip(writes, results, strict=True):
            if result.get("status") == 202:
                write.outcome = write.outcome or outcome_in(result["body"])
            self._record(write, result.get("status", response.status), f"{node}, in a batch: {result or response}",
                         response.headers["Consistency-Token"])

    def enqueue(self, wallets: list[str]) -> None:
        """Sends a command to each wallet on the command topic, twice."""
        commands = []
        for wallet in wallets:
            write = self.new_write("staff", "post", wallet)
            write.result = "queued"
            payload = bytes([1 << 3 | 2, len(write.entry), *write.entry.encode()])
            commands.append((str(uuid.uuid4()), wallet, "bank.v1.Post", payload))
        self.deployment.servers.topics.send(commands * 2, "wallet", COMMANDS)

    def unsent(self, write: Write, node: Node | None = None) -> str:
        """Retries a write, and describes it if its result is still unknown."""
        if write.result == "unknown":
            self.send(write, node or self.deployment.balance())
        return str(write) if write.result == "unknown" else ""

    def unexpired(self, write: Write, node: Node) -> str:
        """Retries an acknowledged write, and describes the response unless its key has expired."""
        response = self.send(write, node)
        return "" if KEY_EXPIRED in str(response) else f"the retry of {write} gets {response}"

    def execute(self, verb: str, wallet: str, node: Node | None = None, **body: Any) -> Write:
        """Sends a write as staff until it has a result."""
        write = self.new_write("staff", verb, wallet, **body)
        self.report.require(6, "no_recovery", lambda: self.unsent(write, node))
        return write

    def read(self, node: Node | None, route: str, wallet: str, after: Write | None = None,
             caller: str = "staff") -> tuple[web.Answer, list[Any]]:
        at = time.strftime("%FT%TZ", time.gmtime(time.time() + (3600 if after else -random.uniform(0, 20))))
        path = ROUTES[route].format(wallet=wallet, caller=caller, marker=self.history.markers[wallet][:-2], at=at,
                                    client=CLIENTS[owner_of(wallet) if caller == "staff" else caller])
        start, fold = time.monotonic(), self.deployment.fold
        headers = {"Consistency-Token": after.token} if after else {}
        response = self.request(node, caller, f"GET {path}", None, headers)
        if "Missing-Changes" in response.headers:
            self.report.violate(2, "partial_result", f"{caller}'s GET {path} at {node} lacks changes")
        if response.status == 503:
            response = self.request(node, caller, f"GET {path}", None, headers | {"Prefer": "handling=lenient"})
        rows = rows_in(route, wallet, json.loads(response.body)) if response.status == 200 else []
        if response.status not in (*RETRIABLE, 200, 403, 404):
            self.report.violate(2, "read_fails", f"{caller}'s GET {path} at {node} gets {response}")
        covered = dict(after.parts())[wallet] if after and "Missing-Changes" not in response.headers else ""
        self.history.reads.append(Read(caller, route, wallet, str(node), start, response.status, rows, covered,
                                       fold if fold == self.deployment.fold else 0))
        return response, rows

    def unseen(self, node: Node | None, route: str, write: Write, suffix: str = "") -> str:
        """Describes the response unless it has the write, or its effect with this suffix."""
        response, rows = self.read(node, route, write.wallet, write)
        if rows and write.entry + suffix in rows[0]["entries"]:
            return ""
        return f"the {route} of {write.wallet} at {node} lacks {write.entry}{suffix}: {200 if rows else response}"

    def events(self, node: Node) -> list[Any]:
        """Reads the whole log as a new subscriber."""
        events, cursor = [], ""

        def incomplete() -> str:
            nonlocal cursor
            while (response := self.request(node, "staff", f"GET /events?wait=0{cursor}")).status == 200:
                page = json.loads(response.body)
                events.extend(page["events"])
                cursor = f"&after={page['cursor']}"
                if page["caught_up"] or not page["events"]:
                    return "" if page["caught_up"] else f"a subscriber of {node} does not catch up"
            return f"a subscriber of {node} gets {response}"

        self.report.require(6, "log_unreadable", incomplete)
        return events

    @staticmethod
    def _request_of(write: Write) -> dict[str, Any]:
        method, suffix = ("PUT", "") if write.verb == "open" else ("POST", f":{write.verb}")
        if write.verb == "post" and write.entry.endswith(tuple("13579")):
            suffix = "/entries"  # this route has a request of its own
        return {"method": method, "path": f"/wallets/{write.wallet}{suffix}",
                "body": write.body | {"entry": write.entry},
                "headers": {"Idempotency-Key": write.entry} | ({"If-Match": write.etag} if write.etag else {})}

    def _record(self, write: Write, status: int, response: str, token: str | None) -> None:
        if KEY_EXPIRED in response and write.result in ("acknowledged", "optional"):
            return
        is_forbidden = not all(self.history.may_use(write.caller, wallet) for wallet, _ in write.parts())
        is_expected = {202: True, 403: is_forbidden, 409: write.body.get("reject"), 412: write.etag}.get(status)
        if status not in RETRIABLE and not is_expected:
            self.report.violate(1, "wrongly_refused", f"{write} gets {response}")
        result = "unknown" if status in RETRIABLE or status >= 500 else "acknowledged" if status < 300 else "refused"
        if write.result == "unknown":
            write.response, write.token = response.partition(": ")[0] if status == 202 else response, token or ""
            if result != "unknown":
                write.end, write.result = time.monotonic(), result
        elif result not in ("unknown", write.result):
            self.report.violate(1, "retry_differs", f"{write} was {write.result}, but its retry gets {response}")
