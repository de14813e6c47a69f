"""A screening provider for tests: an HTTP server that answers by the name it is asked about."""

import http.server
import json
import threading
import types
import uuid
from typing import Any

from stack.handler import QuietHandler


def answer(beneficiary: dict[str, Any], result: str) -> str:
    return json.dumps({"id": beneficiary["id"], "result": result})


class Provider(http.server.ThreadingHTTPServer):
    """Answers by the name it is asked about: "Clear", "Undecided", "Hold" … Whoever is held gets an answer after
    release()."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Exchange)
        self.lock = threading.Condition()
        self.questions: list[tuple[str, str | None, dict[str, Any]]] = []  # Idempotency-Key, Authorization, subject
        self.in_flight = 0
        self.released = False
        threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.server_port}/v1/checks?list=all"

    def about(self, beneficiary_id: str) -> list[tuple[str, str | None, dict[str, Any]]]:
        with self.lock:
            return [question for question in self.questions if question[2]["id"] == beneficiary_id]

    def release(self) -> None:
        with self.lock:
            self.released = True
            self.lock.notify_all()

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: types.TracebackType | None,
    ) -> None:
        self.release()
        self.shutdown()
        self.server_close()

    def handle_error(self, request: Any, client_address: Any) -> None:
        pass  # the service has closed the connection: it was killed, or waited long enough


class Exchange(QuietHandler):
    protocol_version = "HTTP/1.1"
    server: Provider

    def do_POST(self) -> None:
        subject = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        provider = self.server
        key = self.headers["Idempotency-Key"]
        with provider.lock:
            provider.questions.append((key, self.headers["Authorization"], subject))
            provider.lock.notify_all()
            first = sum(question[2]["id"] == subject["id"] for question in provider.questions) == 1
            provider.in_flight += 1
            if subject["name"] == "Hold":
                provider.lock.wait_for(lambda: provider.released)
            provider.in_flight -= 1
        for status, body in self.replies(subject, first):
            self.respond(status, body.encode())

    @staticmethod
    def replies(subject: dict[str, Any], first: bool) -> list[tuple[int, str]]:
        """Status and body of each answer to one question; `first`: it is the first one about this beneficiary."""
        name = subject["name"]
        if name in ("Blocked", "Undecided"):
            return [(200, answer(subject, name.lower()))]
        if name == "Nonsense":
            return [(200, "<html>")]
        if name == "Broken" or (name == "Later" and first):
            return [(503, answer(subject, "clear"))]
        if name == "Other":
            return [(200, answer({"id": str(uuid.uuid4())}, "clear"))]
        if name == "Twice":
            return [(200, answer(subject, "clear")), (200, answer(subject, "blocked"))]
        return [(200, answer(subject, "clear"))]
