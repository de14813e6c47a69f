"""A mock OIDC issuer on loopback, for the client credentials grant."""

import base64
import http.server
import json
import pathlib
import ssl
import threading
import time
import urllib.parse

from stack.handler import QuietHandler

CLIENT_ID, SECRET, SCOPE = "accounts", "hunter2:+/%", "kafka write"
TOKEN_SECONDS = 10


def encoded(part: dict[str, object]) -> str:
    return base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=")


TOKEN_PREFIX = encoded({"alg": "none"})


def token(seconds: int = TOKEN_SECONDS) -> str:
    """Returns an unsigned JWT, as Kafka's default validator expects."""
    return f"{TOKEN_PREFIX}.{encoded({'sub': CLIENT_ID, 'exp': time.time() + seconds})}."


class Issuer(http.server.ThreadingHTTPServer):
    def __init__(self, files: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(files / "certificate", files / "key")
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url = f"https://127.0.0.1:{self.server_port}/token"
        self.is_down = False
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class _Handler(QuietHandler):
    server: Issuer

    def do_POST(self) -> None:
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        login = base64.b64decode(self.headers["Authorization"].removeprefix("Basic ")).decode()
        if self.server.is_down:
            self.respond(503)
        elif [urllib.parse.unquote_plus(part) for part in login.split(":")] != [CLIENT_ID, SECRET]:
            self.respond(401, json.dumps({"error": "invalid_client", "error_description": login}).encode())
        elif form != {"grant_type": "client_credentials", "scope": SCOPE}:
            self.respond(400)
        else:
            self.respond(200, json.dumps({"access_token": token(), "expires_in": TOKEN_SECONDS}).encode())
