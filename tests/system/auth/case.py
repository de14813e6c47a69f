"""Runs the school service with an issuer whose keys and outages a test controls."""

import http.server
import json
import os
import pathlib
import tempfile
import threading
import time
import unittest
import uuid

import grpc

from stack import web
from stack.tokens import SigningKey
from tests.system.service import Service

SCHOOL, TOOL, ACCOUNTS = os.environ["AUTH_PROGRAMS"].split(os.pathsep)
ADMIN_ROLES = ("--admin_view_role=look", "--admin_data_role=data", "--admin_action_role=act")


class IssuerHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        issuer = self.server
        issuer.fetches += self.path == "/keys"
        discovery = {"issuer": issuer.url, "jwks_uri": f"{issuer.url}/keys"}
        body = {"keys": issuer.keys} if self.path == "/keys" else discovery
        status, body = issuer.pages.get(self.path, (200, body))
        if "User-Agent" not in self.headers or ("keys" in body and "jwk-set+json" not in self.headers["Accept"]):
            status = 406  # as some firewalls and Kubernetes do
        self.send_response(503 if issuer.is_down else status)
        if status // 100 == 3:
            self.send_header("Location", body)
        self.send_header("Content-Length", str(len(json.dumps(body))))
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def log_message(self, *_):
        pass


class Issuer(http.server.ThreadingHTTPServer):
    def __init__(self, key, tls=None):
        super().__init__(("127.0.0.1", 0), IssuerHandler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        self.keys, self.fetches, self.is_down = [key.jwk], 0, False
        self.pages = {}  # by path: a status, with a document or a redirect's location
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()


def address(service, edge):
    return f"127.0.0.1:{service.ports[edge]}"


def bearer(token):
    return {"authorization": f"Bearer {token}"} if token else {}


def send(service, token, line, body=None, edge="rest", headers=None):
    method, target = line.split()
    headers = {"Idempotency-Key": str(uuid.uuid4()), "Prefer": "wait=30"} | bearer(token) | (headers or {})
    return web.ask(f"http://{address(service, edge)}{target}", method, body, 60, headers)


def grpc_code(service, method, metadata, request=b""):
    with grpc.insecure_channel(address(service, "grpc")) as channel:
        try:
            list(channel.unary_stream(method)(request, metadata=list(metadata.items()), timeout=60))
        except grpc.RpcError as error:
            return error.code().name
    return "OK"


class AuthCase(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-auth-")))
        self.key = SigningKey(self.folder / "first")
        self.issuer = self.enterContext(Issuer(self.key))
        self.addCleanup(self.issuer.shutdown)
        self.oidc = (f"--oidc_issuer={self.issuer.url}", "--oidc_audience=school")
        self.root = self.token("root", clients="*", roles=["staff", "look", "data", "act"])

    def claims(self, caller="ann", **changes):
        claims = {"iss": self.issuer.url, "aud": ["other", "school"], "sub": caller, "exp": time.time() + 3600,
                  "clients": ["north"]} | changes
        return {name: value for name, value in claims.items() if value is not None}

    def token(self, caller="ann", **changes):
        return self.key.sign(self.claims(caller, **changes))

    def start(self, *flags, until=Service.READY):
        listens = any(flag.startswith(("--listen=", "--queries_only")) for flag in flags)
        return self.enterContext(Service(SCHOOL, self.folder / uuid.uuid4().hex, *self.oidc, *flags,
                                         *([] if listens else ["--listen=mirror=off"]), until=until))

    def enrol(self, service, key, student, token=None, **fields):
        body = {"school": "north", "student_id": student} | fields
        return send(service, token or self.root, f"PUT /enrolments/{key}", body).status
