"""Every shipped program protects its admin address with tokens, TLS and an audit log."""

import contextlib
import http.client
import json
import os
import pathlib
import ssl
import uuid
from unittest import mock

from stack.base import free_ports
from stack.kafka_cluster import Cluster
from stack.tls import Authority
from tests.system.auth.case import ADMIN_ROLES, SCHOOL, TOOL, AuthCase, address, bearer, send
from tests.system.service import Program, Service, run_program, wait_for

EXAMPLES = {pathlib.Path(path).name: path for path in os.environ["AUTH_EXAMPLES"].split(os.pathsep)}


class OperatorsCase(AuthCase):
    def setUp(self):
        super().setUp()
        authority = Authority(self.folder / "ca")
        key, certificate = authority.issue_server()
        self.ca, self.token_file = authority.certificate, self.folder / "token"
        self.token_file.write_text(self.root)
        self.protected = (*ADMIN_ROLES, f"--admin_certificate_file={certificate}", f"--admin_key_file={key}")
        self.variables = {"DAYBOOK_CA_FILE": str(self.ca), "DAYBOOK_TOKEN_FILE": str(self.token_file)}

    def https(self, admin, token, line, body=None):
        context = ssl.create_default_context(cafile=self.ca)
        with contextlib.closing(http.client.HTTPSConnection(admin, context=context, timeout=60)) as connection:
            connection.request(*line.split(), body, bearer(token))
            response = connection.getresponse()
            return response.status, response.read().decode()

    def example(self, program, *flags, edges=("rest", "grpc", "admin")):
        """Starts a program, and checks its admin address."""
        service = self.enterContext(Service(EXAMPLES[program], self.folder / uuid.uuid4().hex, *self.oidc,
                                            *self.protected, *flags, edges=edges, until=Service.SERVING))
        admin = address(service, "admin")
        self.assertEqual([self.https(admin, token, "PUT /log_level", "info")[0]
                          for token in ("", self.token(roles=["look"]))], [401, 403], program)
        self.assertEqual(self.https(admin, self.root, "GET /log_level")[0], 200, program)
        return service

    def wait_ready(self, service):
        wait_for(lambda: self.https(address(service, "admin"), "", "GET /readyz?exclude=follows")[0] == 200, "ready")


class AdminTest(OperatorsCase):
    def test_reads_and_refusals_are_logged_once_at_any_level_without_their_data(self):
        service = self.start(*ADMIN_ROLES)
        service.request("PUT", "/log_level", bearer(self.root), "error", edge="admin")
        tokens = ("", self.token("reader", roles="data"), self.token("viewer", roles="look"))
        for number in range(5):
            for token in tokens:
                for line in ("GET /models?", "GET /console/events?key=", "DELETE /models/"):
                    send(service, token, f"{line}holder-{number}", edge="admin")
        service.stop()
        lines = [json.loads(line) for line in service.lines if '"message":"admin ' in line]
        self.assertEqual([(one["message"].split()[-1], one["caller"], one.get("route")) for one in lines], [
            ("requested", "root", None), ("refused", "anonymous", "/models"),
            ("read", "reader", "/console/events"), ("refused", "reader", "/models/{model}"),
            ("refused", "viewer", "/console/events"), ("refused", "viewer", "/models/{model}")])
        self.assertNotRegex("".join(service.lines), "holder-|eyJ")

    def test_the_command_and_the_early_probes_use_tls(self):
        service = self.start(*self.protected, until=Service.SERVING)
        self.wait_ready(service)
        admin = address(service, "admin")
        self.assertIn("https://HOST:PORT", run_program(TOOL, "models", admin, code=1).stderr)
        self.assertIn("DAYBOOK_CA_FILE", run_program(TOOL, "models", f"https://{admin}", code=1).stderr)
        run_program(TOOL, "backup", f"https://{admin}", self.folder / "backups", "--ca_file", self.ca,
                    "--token_file", self.token_file)
        successor = self.enterContext(Program(*service.process.args, "--wait_for_data"))
        early = successor.wait_line("waiting until")["admin"]
        self.assertEqual(self.https(early, "", "GET /livez")[0], 200)
        service.stop()
        wait_for(lambda: self.https(early, self.root, "GET /models")[0] == 200, "the successor serves")
        self.assertIn("needs both", run_program(SCHOOL, self.protected[-1], code=2).stderr)

    def test_the_examples_require_tokens(self):
        for program, flags, line, status in (("transfers", [], "GET /accounts", 200),
                                             ("payee", ["--oidc_allowed_clients=*"], "GET /payees/1", 404)):
            service = self.example(program, *flags)
            self.wait_ready(service)
            self.assertEqual([send(service, token, line).status for token in ("", self.root)], [401, status])

    def test_the_switch_requires_tokens_and_watches_a_protected_service(self):
        watched = self.example("beneficiary")
        program, nobody = "beneficiary-switch", f"127.0.0.1:{free_ports(1)[0]}"
        sides = (f"--bos_address={nobody}", f"--daybook_address={nobody}")
        with mock.patch.dict(os.environ, self.variables):
            switch = self.example(program, *sides, "--authenticate_clients", "--oidc_write_scope=write",
                                  f"--query_admin=https://{address(watched, 'admin')}", edges=("rest", "admin"))
        self.assertEqual([send(switch, token, "GET /client/beneficiaries").status for token in ("", self.root)],
                         [401, 502])
        self.assertEqual(send(switch, self.root, "DELETE /beneficiaries/1").status, 403)
        self.assertIn("scope", self.https(address(switch, "admin"), self.root, "POST /api/evidence:reset")[1])
        self.token_file.write_text(self.token("watcher"))
        watched.wait_line('"caller":"watcher"')
        without_roles = [flag for flag in switch.process.args if flag not in ADMIN_ROLES]
        self.assertIn("--admin_view_role", run_program(*without_roles, code=1).stderr)


class IntegrationsTest(OperatorsCase):
    def test_the_archive_needs_roles(self):
        archive = self.example("daybook-archive", "--offline", "--oidc_clients_claim=none", "--oidc_write_scope=write")
        self.wait_ready(archive)
        plain = self.token(scope="write")
        for role, line, body, status in (
                ("archive-replay", "PUT /replays/r", {"topic": "t", "per_second": 5}, 201),
                ("archive-replay", "POST /replays/r:cancel", {}, 200),
                ("archive-erase", "POST /erasures", {"source": "/shop", "subject": "customer/7"}, 404)):
            tokens = (plain, self.token(roles=role), self.token(roles=role, scope="write"))
            self.assertEqual([send(archive, token, line, body).status for token in tokens], [403, 403, status], line)
        for line in ("GET /archive", "GET /replays"):
            self.assertEqual(send(archive, self.token(), line).status, 200)

    def test_the_roles_on_kafka_require_tokens(self):
        kafka = Cluster(self.folder / "kafka", brokers=1, session_ms=30_000)
        self.addCleanup(kafka.end)
        brokers = f"--kafka_brokers={kafka.start().bootstrap}"
        self.enterContext(mock.patch.dict(os.environ, self.variables))
        command = self.example("beneficiary", brokers, "--consume_commands", "--publish_events", "--http_address=",
                               "--grpc_address=", edges=("admin",))
        self.wait_ready(self.example("beneficiary", brokers, "--queries_only",
                                     f"--upstream_admin=https://{address(command, 'admin')}"))
        self.example("beneficiary", brokers, "--gateway_only", "--bos=uk:bos-uk", "--kafka_connect=none",
                     edges=("admin",))
