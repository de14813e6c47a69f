"""What each port gives to other machines. The tests run in a network namespace of their own."""

import json
import os
import secrets
import subprocess
import unittest
import uuid

from stack import web
from stack.base import free_ports
from tests.system.auth.case import ADMIN_ROLES, SCHOOL, TOOL, AuthCase, bearer, grpc_code, send
from tests.system.cluster.network import OUTSIDE, isolate_with_outside_address
from tests.system.service import Program, Service, run_program, wait_for

SWITCH = os.environ["AUTH_EXAMPLES"]
HEADERS = ("--read_clients_header=x-read", "--write_clients_header=x-write", "--roles_header=x-roles")
OPEN_PAGES = ("/livez", "/readyz", "/metrics", "/version")


def setUpModule():
    try:
        isolate_with_outside_address()
    except OSError as error:
        raise unittest.SkipTest(f"it needs a network namespace: {error}") from error


def from_outside(service, line, secret=None, token=None):
    method, target = line.split()
    headers = ({"Daybook-Peer-Secret": secret} if secret else {}) | bearer(token)
    return web.ask(f"http://{OUTSIDE}:{service.ports['admin']}{target}", method, headers=headers)


class PortsCase(AuthCase):
    def setUp(self):
        super().setUp()
        self.secret = secrets.token_hex(32)
        self.right, self.wrong = self.secret_flag(self.secret + "\n"), self.secret_flag(secrets.token_hex(32))

    def secret_flag(self, text):
        (file := self.folder / uuid.uuid4().hex).write_bytes(text.encode())
        return f"--peer_secret_file={file}"

    def refusal(self, *flags, program=SCHOOL):
        data = self.folder / "refused"
        listener = ["--listen=mirror=off"] * (program == SCHOOL and "--queries_only" not in flags)
        done = subprocess.run([program, f"--data_dir={data}", *listener, *flags], capture_output=True, text=True,
                              timeout=60, check=False)
        self.assertIn(done.returncode, (2,) if "beyond loopback" in done.stderr else (1, 2), done.stderr)
        self.assertFalse(data.exists())
        return done.stderr


class ApiTest(PortsCase):
    def test_beyond_loopback_it_needs_a_decision(self):
        for flag in ("--http_address=0.0.0.0:0", "--grpc_address=[::]:0", f"--http_address={OUTSIDE}:0"):
            for more in ((), HEADERS):
                self.assertRegex(said := self.refusal(flag, *more), "beyond loopback.*--oidc_issuer.*--behind_proxy")
                self.assertNotIn("--open_access", said)
        self.assertNotIn("--open_access", self.refusal("--http_address=0.0.0.0:0", "--behind_proxy"))
        for flags, status in ((self.oidc, 401), (("--behind_proxy", *HEADERS), 401), (("--open_access",), 200)):
            with Service(SCHOOL, self.folder / "data", "--listen=mirror=off", "--http_address=0.0.0.0:0",
                         *flags) as service:
                for path in ("/enrolments", "/careless"):
                    self.assertEqual(web.ask(f"http://{OUTSIDE}:{service.ports['rest']}{path}").status, status)

    def test_a_custom_grpc_method_needs_a_token_unless_it_is_public(self):
        service = self.start()
        self.assertEqual(grpc_code(service, "/school.v1.Careless/Find", {}), "UNAUTHENTICATED")
        self.assertEqual(grpc_code(service, "/school.v1.Careless/Find", bearer(self.token())), "OK")
        self.assertEqual(grpc_code(service, "/school.v1.Careless/Greet", {}), "OK")

    def test_the_switch_follows_the_same_rules(self):
        said = self.refusal("--http_address=0.0.0.0:0", program=SWITCH)
        self.assertRegex(said, "--authenticate_clients.*--behind_proxy")
        switch = self.enterContext(Service(SWITCH, self.folder / "switch", "--http_address=0.0.0.0:0", "--behind_proxy",
                                           "--admin_address=0.0.0.0:0", self.right, edges=("rest", "admin")))
        self.assertEqual(from_outside(switch, "GET /api/writes").status, 403)
        self.assertEqual(from_outside(switch, "GET /api/writes", self.secret).status, 200)


class PeersTest(PortsCase):
    def command_side(self, *flags):
        self.writes = f"--writes_address={OUTSIDE}:{free_ports(1)[0]}"
        return self.start(self.writes, *flags)

    def query_flags(self, *flags):
        return ("--queries_only", "--events_from=command_side", self.writes, *flags)

    def test_beyond_loopback_a_port_between_instances_needs_the_secret(self):
        cluster = ("--cluster=school.journal", "--kafka_brokers=127.0.0.1:1", "--cluster_retention=30d")
        for flags in (("--writes_address=0.0.0.0:9097",), (*cluster, f"--cluster_address={OUTSIDE}:7000"),
                      ("--queries_only", "--events_from=command_side", f"--writes_address=1,{OUTSIDE}:9097")):
            self.assertRegex(self.refusal("--open_access", *flags), "beyond loopback.*--peer_secret_file")
        self.assertIn("needs --peer_secret_file", self.refusal("--open_access", "--accept_peers_without_secret"))
        for text, cause in (("", "is empty"), ("\r\n", "is empty"), ("hunter2\n", "must have 32")):
            self.assertIn(cause, said := self.refusal("--open_access", self.secret_flag(text)))
            self.assertNotIn("hunter2", said)

    def test_a_query_service_with_the_secret_works_and_nothing_shows_it(self):
        side = self.command_side(self.right, "--log_level=debug")
        query = self.start(*self.query_flags(self.secret_flag(f"\ufeff{self.secret}\r\n"), "--log_level=debug"))
        self.assertEqual(self.enrol(query, "a", "ann"), 201)
        self.assertEqual(send(query, self.token(), "GET /enrolments/a").status, 200)
        for service in (side, query):
            pages = [send(service, None, f"GET {page}", edge="admin").body.decode()
                     for page in ("/status", "/readyz?verbose", "/metrics", "/console/service")]
            self.assertNotIn(self.secret, "".join(pages + service.lines))

    def test_a_wrong_secret_is_refused_visibly_even_while_none_is_required(self):
        side = self.command_side(self.right, "--accept_peers_without_secret")
        admin = f"127.0.0.1:{free_ports(1)[0]}"
        query = self.enterContext(Program(SCHOOL, f"--data_dir={self.folder}/query", "--open_access", "--http_address=",
                                          "--grpc_address=", f"--admin_address={admin}", *self.query_flags(self.wrong)))
        query.wait_line("sent a wrong peer secret")
        self.assertIn(OUTSIDE, side.wait_line("a peer is refused")["peer"])
        wait_for(lambda: b"--peer_secret_file" in web.ask(f"http://{admin}/readyz").body, "it names the setting")

    def test_the_secret_is_introduced_in_two_steps(self):
        self.writes = f"--writes_address={free_ports(1)[0]}"
        start = (SCHOOL, self.folder / "side", *self.oidc, "--listen=mirror=off", self.writes, self.right)
        with Service(*start, "--accept_peers_without_secret") as side:
            query = self.start(*self.query_flags())
            self.assertEqual(self.enrol(query, "a", "ann"), 201)
            side.wait_line("a peer without the secret is accepted")
        with Service(*start):
            query.wait_line("sent no peer secret")
            self.assertEqual(send(query, self.token(), "POST /enrolments/a:withdraw", {}).status, 503)


class AdminTest(PortsCase):
    def exposed(self, *flags):
        return self.start("--admin_address=0.0.0.0:0", *flags)

    def test_other_machines_get_only_probes_and_metrics(self):
        for flags in ((), (self.right,)):
            service = self.exposed(*flags)
            routes = [json.loads(line)["message"].split()[2:] for line in service.lines if "route admin" in line]
            self.assertGreater(len(routes), 20)
            for method, path in routes:
                line = f"{method} {path.replace('{', '').replace('}', '')}"
                for secret in (None, secrets.token_hex(32)):
                    self.assertIn(b"peer-secret-required", from_outside(service, line, secret, self.root).body, line)
            self.assertEqual({from_outside(service, f"GET {page}").status for page in OPEN_PAGES}, {200})
            self.assertEqual(send(service, None, "GET /status", edge="admin").status, 200)

    def test_the_secret_admits_the_command_with_and_without_roles(self):
        for roles in ((), ADMIN_ROLES):
            service = self.exposed(self.right, *roles)
            self.assertEqual(self.enrol(service, "a", "ann"), 201)
            address, backups = f"{OUTSIDE}:{service.ports['admin']}", self.folder / uuid.uuid4().hex
            run_program(TOOL, "backup", address, backups, code=1)
            self.assertIn("secret is wrong", run_program(TOOL, "backup", address, backups, self.wrong, code=1).stderr)
            run_program(TOOL, "backup", address, backups, self.right)
            self.assertIn("ann", run_program(TOOL, "state", address, "enrolment/a", self.right).stdout)
            self.assertIn("peer secret", service.wait_line("admin action requested")["caller"])
            self.assertEqual(from_outside(service, "GET /models", token=self.root).status, 200 if roles else 403)

    def test_during_the_first_roll_other_machines_only_read_the_status(self):
        service = self.exposed(self.right, "--accept_peers_without_secret")
        statuses = [from_outside(service, line).status
                    for line in ("GET /status", "POST /checkpoints", "PUT /log_level", "GET /console/events?key=a")]
        self.assertEqual(statuses, [200, 403, 403, 403])

    def test_a_program_watches_its_upstream_with_the_secret(self):
        upstream = f"--upstream_admin={OUTSIDE}:{self.exposed(self.right).ports['admin']}"
        self.start(writes := f"--writes_address={free_ports(1)[0]}")
        query = ("--queries_only", "--events_from=command_side", writes, upstream)
        self.start(*query, self.wrong, until=Service.SERVING).wait_unready("--peer_secret_file")
        self.start(*query, self.right)
