"""A stand-in for the screening provider. It blocks names that contain "Sanctioned", and clears all others."""

import http.server
import json
import sys

from stack.base import HOST
from stack.python_server import PythonServer

BLOCKED_WORD = "Sanctioned"


class Provider(PythonServer):
    name = "screening"
    module = "stack.screening"


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        self._respond({"blocks": BLOCKED_WORD})

    def do_POST(self) -> None:
        subject = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self._respond({"id": subject["id"], "result": "blocked" if BLOCKED_WORD in subject["name"] else "clear"})

    def _respond(self, document: dict[str, str]) -> None:
        body = json.dumps(document).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class _Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128  # each instance opens up to 16 connections at once


if __name__ == "__main__":
    _Server((HOST, int(sys.argv[1])), _Handler).serve_forever()
