"""The REST and gRPC servers follow their TLS files.

usage: edge_test.py ACCOUNTS
"""

import socket
import ssl
import sys
import time
import unittest

from stack.tls import Authority
from tests.system.credentials.fixture import DAY, CredentialsTest, Files, issue, trusting, wait_failing
from tests.system.service import wait_for


class EdgeTest(CredentialsTest):
    def setUp(self) -> None:
        super().setUp()
        self.old, self.new = (Authority(self.folder / name, name) for name in ("old", "new"))
        self.first = issue(self.old, valid=(-30 * DAY, DAY))
        self.mount(self.first)
        self.service = self.start("data", f"--tls_certificate_file={self.secret}/certificate",
                                  f"--tls_key_file={self.secret}/key", f"--tls_client_ca_file={self.secret}/ca")
        self.sessions: dict[tuple[ssl.SSLContext, str], ssl.SSLSession | None] = {}

    def client(self, authority: Authority) -> ssl.SSLContext:
        files = self.mount(issue(authority), "client")
        context = ssl.create_default_context(cadata=trusting(self.old, self.new)["ca"])
        context.maximum_version = ssl.TLSVersion.TLSv1_2  # a refused client then fails within the handshake
        context.load_cert_chain(files / "certificate", files / "key")
        context.set_alpn_protocols(["h2"])
        return context

    def certificate_at(self, edge: str, client: ssl.SSLContext) -> str:
        """Tries to resume the client's last session. Returns "" if it is refused."""
        try:
            with (socket.create_connection(("127.0.0.1", self.service.ports[edge]), 30) as plain,
                  client.wrap_socket(plain, server_hostname="127.0.0.1",
                                     session=self.sessions.get((client, edge))) as secured):
                self.sessions[client, edge] = secured.session
                return ssl.DER_cert_to_PEM_cert(secured.getpeercert(True) or b"")
        except OSError:
            return ""

    def wait_served(self, client: ssl.SSLContext, files: Files | None) -> None:
        expected = files["certificate"] if files else ""
        wait_for(lambda: all(self.certificate_at(edge, client) == expected for edge in ("rest", "grpc")), expected, 30)

    def days_left(self, file: str) -> int:
        [expiry] = self.service.metric_values(
            f'tls_certificate_expiry_timestamp_seconds{{file="{self.secret}/{file}"}}')
        return int(round((expiry - time.time()) / DAY))

    def test_a_ca_rotation_ends_the_trust_in_the_old_ca(self) -> None:
        old_client, new_client, second = self.client(self.old), self.client(self.new), issue(self.new)
        self.wait_served(new_client, None)
        for files in (self.first, second):
            self.mount(files | trusting(self.old, self.new))
            self.wait_served(new_client, files)
            self.wait_served(old_client, files)
        self.mount(second)
        self.wait_served(old_client, None)
        self.wait_served(new_client, second)

    def test_unusable_files_are_reported_and_the_old_ones_stay_in_use(self) -> None:
        self.service.wait_line("a TLS certificate expires soon")
        second = issue(self.old, valid=(-DAY, 9 * DAY))
        for cause, files in {
            "cannot be read": {},
            "incomplete or damaged": second | {"ca": trusting(self.old, self.new)["ca"][:-100]},
            "expired at": issue(self.old, valid=(-DAY, -1)),
            "is not valid before": issue(self.old, valid=(DAY, 2 * DAY)),
            "does not allow serverAuth": issue(self.old, usage="clientAuth"),
            "is not the key of": second | {"key": self.first["key"]},
        }.items():
            self.mount(files)
            self.service.wait_line(cause)
            wait_failing(self.service, 1)
            self.wait_served(self.client(self.old), self.first)
        self.assertEqual(self.days_left("certificate"), 1)
        (self.secret / "key").write_text(second["key"])
        self.wait_served(self.client(self.old), second)
        wait_failing(self.service, 0)
        self.assertEqual((self.days_left("certificate"), self.days_left("ca")), (9, 30))


if __name__ == "__main__":
    CredentialsTest.binary = sys.argv.pop(1)
    unittest.main(verbosity=2)
