"""The service that the club's process manager calls."""

import collections
import contextlib
import http.server
import threading
import time

from stack.base import HOST


class Partner:
    """Issues a card whose number is the request's idempotency key. It responds with 503 until `is_up` is set."""

    def __init__(self) -> None:
        self.is_up = False
        self.keys: dict[str, list[str]] = collections.defaultdict(list)  # of all attempts, by member
        self.served: set[str] = set()  # the keys of the successful attempts
        partner = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def handle(self) -> None:
                with contextlib.suppress(ConnectionError):  # the caller was killed
                    super().handle()

            def do_POST(self) -> None:
                key = self.headers["Idempotency-Key"]
                partner.keys[self.path[1:]].append(key)
                if not partner.is_up and len(partner.keys[self.path[1:]]) > 2:
                    time.sleep(3)  # otherwise the retries saturate a small machine
                if partner.is_up:
                    partner.served.add(key)
                self.send_response(200 if key in partner.served else 503)
                self.send_header("Content-Length", str(len(key)))
                self.end_headers()
                self.wfile.write(key.encode())

            def log_message(self, *_: object) -> None:
                pass

        self._server = http.server.ThreadingHTTPServer((HOST, 0), Handler)
        self._server.socket.listen(128)  # all calls can arrive at once
        self.address = f"{HOST}:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()
