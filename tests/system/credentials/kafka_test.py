"""A cluster renews its certificates, tokens and passwords on a real broker.

An instance that publishes events has every kind of client: admin, producer, transactional, consumer and group member.

usage: kafka_test.py ACCOUNTS
"""

import json
import shutil
import sys
import time
import unittest
import uuid

from stack.kafka import SASL_PASSWORD, SASL_USER, Broker, Options
from stack.tls import Authority
from tests.system.credentials import issuer
from tests.system.credentials.fixture import CredentialsTest, issue, trusting, wait_failing
from tests.system.service import Service, wait_for

PUBLISH = ("--publish_events", "--replication=1")
CLUSTER = ("--cluster=journal", "--cluster_replication=1", "--partitions=2", "--cluster_address=127.0.0.1:0", *PUBLISH)
OAUTH = "--kafka_sasl_mechanism=OAUTHBEARER"


def writes(service: Service) -> bool:
    body = json.dumps({"client_id": "c1", "holder": "Ada", "email": f"{uuid.uuid4().hex}@example.com"})
    headers = {"Content-Type": "application/json", "Idempotency-Key": uuid.uuid4().hex}
    return bool(service.request("POST", "/accounts", headers, body, timeout=90)[0] < 300)


def page(service: Service, path: str) -> str:
    return str(service.request("GET", path, edge="admin")[2].decode())


def wait_working(service: Service) -> None:
    wait_for(lambda: writes(service), "a write succeeds")
    wait_for(lambda: '"lag_events":0' in page(service, "/status"), "its events are published")
    service.wait_ready()


class KafkaTest(CredentialsTest):
    def setUp(self) -> None:
        super().setUp()
        self.broker = Broker(self.folder / "kafka", Options(session_ms=6000, with_tls=True, with_sasl=True))
        self.addCleanup(self.broker.stop, clean=False)
        self.old = Authority(self.folder / "old", "old")
        self.start_broker(self.old)

    def start_broker(self, authority: Authority) -> None:
        shutil.rmtree(self.broker.directory / "tls", ignore_errors=True)
        shutil.copytree(authority.directory, self.broker.directory / "tls")
        self.broker.start()

    def listener(self, name: str) -> list[str]:
        return [f"--kafka_brokers=127.0.0.1:{self.broker.ports[name]}", "--kafka_security=tls"]

    def log_in(self, name: str, *flags: str) -> Service:
        return self.start(name, *self.listener("SASL_SSL"), f"--kafka_ca_file={self.old.certificate}", *flags,
                          "--kafka_properties=debug=security", until=Service.SERVING)

    def assert_no_secrets(self, service: Service) -> None:
        shown = "".join([*service.lines, *(page(service, p) for p in ("/readyz?verbose", "/status", "/metrics"))])
        for secret in ("hunter2", issuer.TOKEN_PREFIX, SASL_PASSWORD):
            self.assertNotIn(secret, shown)

    def test_a_ca_rotation_needs_no_restart_and_a_bad_renewal_is_refused(self) -> None:
        new, first = Authority(self.folder / "new", "new"), issue(self.old)
        self.mount(first)
        flags = [*CLUSTER, *self.listener("SSL"),
                 *(f"--{link}_{file}_file={self.secret}/{file}" for link in ("cluster", "kafka") for file in first)]
        a = self.start("a", *flags)
        for cause, files in {"lacks the announced name": issue(self.old, names="DNS:other.test"),
                             "does not allow clientAuth": issue(self.old, usage="serverAuth"),
                             "unable to get local issuer": issue(new) | trusting(self.old)}.items():
            self.mount(files)
            a.wait_line(cause)
            wait_failing(a, 1)
        second = issue(new)
        for files in (first | trusting(self.old, new), second | trusting(self.old, new), second):
            self.renew(a, files)
        self.broker.stop()
        self.start_broker(new)
        wait_working(a)
        b = self.start("b", *flags)
        wait_for(lambda: b.metric_values("cluster_owned_partitions") == [1], "the new instance leads a partition")
        wait_for(lambda: writes(a) and writes(b), "both instances take writes")
        self.broker.stop()
        self.start_broker(self.old)
        a.wait_line("certificate verify failed", 60)

    def test_oidc_outlasts_a_wrong_secret_expiry_and_an_issuer_outage(self) -> None:
        mock = self.enterContext(issuer.Issuer(self.mount(issue(self.old), "issuer")))
        flags = [OAUTH, f"--kafka_oauth_token_url={mock.url}", f"--kafka_oauth_client_id={issuer.CLIENT_ID}",
                 f"--kafka_oauth_client_secret_file={self.secret}/secret", f"--kafka_oauth_scope={issuer.SCOPE}",
                 f"--kafka_oauth_ca_file={self.old.certificate}", "--kafka_oauth_extensions=logicalCluster=one"]
        self.mount({"secret": "hunter2-wrong"})
        with self.log_in("single", *flags, *PUBLISH, "--partitions=2") as single:
            single.wait_unready("invalid_client")
            self.assert_no_secrets(single)
            self.mount({"secret": issuer.SECRET})
            single.wait_ready()
        service = self.log_in("a", *flags, *CLUSTER)
        wait_working(service)
        two_expiries = time.monotonic() + 2 * issuer.TOKEN_SECONDS
        wait_for(lambda: writes(service) and time.monotonic() > two_expiries, "writes outlast the first tokens")
        mock.is_down = True
        wait_failing(service, 1)
        service.wait_line("invalid_token", 60)
        service.wait_unready("responded with status 503")
        self.assert_no_secrets(service)
        mock.is_down = False
        wait_working(service)
        wait_failing(service, 0)

    def test_a_token_file_is_read_again(self) -> None:
        self.mount({"token": issuer.token(3600)})
        service = self.log_in("a", OAUTH, f"--kafka_oauth_token_file={self.secret}/token", *CLUSTER)
        self.mount({"token": ""})
        wait_failing(service, 1)
        self.broker.stop()
        self.broker.start()
        wait_working(service)
        self.mount({"token": issuer.token(-1)})
        wait_failing(service, 0)
        self.broker.stop()
        self.broker.start()
        service.wait_line("invalid_token", 60)
        self.mount({"token": issuer.token(3600)})
        wait_working(service)
        self.assert_no_secrets(service)

    def test_a_password_file_is_read_again(self) -> None:
        self.mount({"password": "hunter2"})
        service = self.log_in("a", "--kafka_sasl_mechanism=PLAIN", f"--kafka_sasl_username={SASL_USER}",
                              f"--kafka_sasl_password_file={self.secret}/password", *PUBLISH)
        service.wait_line("Invalid username or password")
        self.mount({"password": SASL_PASSWORD})
        wait_working(service)
        self.assert_no_secrets(service)


if __name__ == "__main__":
    CredentialsTest.binary = sys.argv.pop(1)
    unittest.main(verbosity=2)
