"""A real provider's PS256, EdDSA and certificate-bound tokens, over HTTPS, on a cluster and its query service."""

import base64
import contextlib
import http.client
import json
import secrets
import ssl

import grpc
import jwt

from stack import node, web
from stack.base import HOST, accepts, free_ports
from stack.kafka_cluster import Cluster
from stack.tls import Authority
from tests import ROOT
from tests.system.auth.case import ADMIN_ROLES, AuthCase, address, bearer
from tests.system.service import Program, Service, wait_for


def field(number, value):
    """Encodes a short length-delimited protobuf field."""
    return bytes([number << 3 | 2, len(value)]) + value


class Client:
    """A caller with its own certificate."""

    def __init__(self, authority, name):
        key, self.certificate = authority.issue_client(name)
        self._tls = ssl.create_default_context(cafile=authority.certificate)
        self._tls.load_cert_chain(self.certificate, key)
        self._credentials = grpc.ssl_channel_credentials(
            *(file.read_bytes() for file in (authority.certificate, key, self.certificate)))

    def request(self, port, line, headers, body=None):
        with contextlib.closing(http.client.HTTPSConnection(HOST, port, timeout=60, context=self._tls)) as connection:
            connection.request(*line.split(), body, headers)
            response = connection.getresponse()
            return web.Answer(response.status, response.read(), response.headers)

    def send(self, service, token, line, body=None, edge="rest", headers=None):
        headers = bearer(token) | ({"Prefer": "wait=30"} if line.startswith("PUT") else {}) | (headers or {})
        return self.request(service.ports[edge], line, headers, body and json.dumps(body))

    def call(self, service, token, method, request):
        """Returns the first response, or the error's code."""
        with grpc.secure_channel(address(service, "grpc"), self._credentials) as channel:
            try:
                return next(channel.unary_stream(method)(request, metadata=list(bearer(token).items()), timeout=60))
            except grpc.RpcError as error:
                return error.code()


class RealProviderTest(AuthCase):
    def setUp(self):
        super().setUp()
        authority = Authority(self.folder / "tls")
        key, certificate = authority.issue_server()
        self.owner, self.other = Client(authority, "owner"), Client(authority, "other")
        self.port, self.secret = free_ports(1)[0], secrets.token_hex(8)
        modules = node.packages("oidc-provider", ROOT / "examples/accounts/demo/provider")
        self.enterContext(Program("node", ROOT / "tests/system/auth/provider.mjs", modules, str(self.port), key,
                                  certificate, authority.certificate, self.secret))
        wait_for(lambda: accepts(self.port), "the provider listens")
        self.tls = (f"certificate_file={certificate}", f"key_file={key}", f"client_ca_file={authority.certificate}")
        self.oidc = (f"--oidc_issuer=https://{HOST}:{self.port}", f"--oidc_ca_file={authority.certificate}",
                     "--oidc_audience=school", "--oidc_write_scope=write", *ADMIN_ROLES,
                     *(f"--tls_{flag}" for flag in self.tls))

    def issue(self, client, scope):
        headers = {"Authorization": "Basic " + base64.b64encode(f"{client}:{self.secret}".encode()).decode(),
                   "Content-Type": "application/x-www-form-urlencoded"}
        response = self.owner.request(self.port, "POST /token", headers, f"grant_type=client_credentials&scope={scope}")
        self.assertEqual(response.status, 200, response)
        return json.loads(response.body)["access_token"]

    def check_bound_token(self, service, key):
        """The owner always comes first, so the other client meets a cached token."""
        token, path = self.issue("partner", "write"), f"/enrolments/{key}"
        self.assertEqual(jwt.get_unverified_header(token)["alg"], "PS256")
        batch = {"requests": [{"method": "DELETE", "path": path}]}
        claimed = {"Client-Certificate": self.owner.certificate.read_text().replace("\n", "")}
        for line, body in ((f"PUT {path}", {"school": "north"}), (f"GET {path}", None), ("GET /careless", None),
                           ("POST /operations:batch", batch)):
            response = self.owner.send(service, token, line, body)
            self.assertIn(response.status, (200, 201), (line, response))
            if body is batch:
                self.assertLess(json.loads(response.body)["responses"][0]["status"], 300)
            self.assertRegex(str(self.other.send(service, token, line, body, headers=claimed)), "^401.*another client")
        named = field(1, key.encode())
        withdraw = field(1, b"type.googleapis.com/school.v1.Withdraw") + field(2, named)
        for method, request, expected in (
                ("/school.v1.Enrolments/Get", named, named),
                ("/daybook.v1.Operations/Batch", field(1, field(1, withdraw) + field(2, b"k")),
                 field(2, key.encode()))):
            self.assertIn(expected, self.owner.call(service, token, method, request))
            self.assertEqual(self.other.call(service, token, method, request), grpc.StatusCode.UNAUTHENTICATED)

    def check_subscriptions(self, service):
        token, follow = self.issue("partner", "read"), "/daybook.v1.Events/Follow"
        self.assertEqual(self.owner.send(service, token, "GET /events").status, 200)
        self.assertEqual(self.other.send(service, token, "GET /events").status, 401)
        self.assertIsInstance(self.owner.call(service, token, follow, b""), bytes)
        self.assertEqual(self.other.call(service, token, follow, b""), grpc.StatusCode.UNAUTHENTICATED)

    def check_unbound_tokens(self, service, key):
        writer, reader = self.issue("portal", "write"), self.issue("portal", "read")
        self.assertEqual(jwt.get_unverified_header(writer)["alg"], "EdDSA")
        for token, school, student, status in ((reader, "north", "portal", 403), (writer, "south", "portal", 403),
                                               (writer, "north", "bob", 403), (writer, "north", "portal", 201)):
            body = {"school": school, "student_id": student}
            self.assertEqual(self.other.send(service, token, f"PUT /enrolments/{key}", body).status, status)
        self.assertEqual(self.other.send(service, reader, f"GET /enrolments/{key}").status, 200)

    def test_a_cluster_and_its_query_service(self):
        kafka = Cluster(self.folder / "kafka", brokers=1, session_ms=30_000)
        self.addCleanup(kafka.end)
        flags = ("--partitions=2", f"--kafka_brokers={kafka.start().bootstrap}", "--cluster=school.journal",
                 "--cluster_replication=1")
        addresses = [f"{HOST}:{port}" for port in free_ports(4)]
        instances = [self.start(*flags, f"--writes_address={writes}", f"--cluster_address={own}", until=Service.SERVING)
                     for writes, own in zip(addresses[:2], addresses[2:], strict=True)]
        wait_for(lambda: all(sum(one.metric_values("cluster_owned_partitions")) == 1 for one in instances),
                 "each instance leads one partition")
        queries = self.start("--partitions=2", "--queries_only", "--events_from=command_side",
                             f"--writes_address={','.join(addresses[:2])}")
        for number, service in enumerate([*instances, queries]):
            service.wait_ready()
            self.check_bound_token(service, f"bound-{number}")
            self.check_unbound_tokens(service, f"unbound-{number}")
        self.check_subscriptions(instances[0])

    def test_the_admin_address_verifies_bindings(self):
        service = self.start(*(f"--admin_{flag}" for flag in self.tls), until=Service.SERVING)
        token = self.issue("partner", "read")
        self.assertEqual([client.send(service, token, "GET /models", edge="admin").status
                          for client in (self.owner, self.other)], [200, 401])
