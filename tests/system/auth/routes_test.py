"""Every route that the routers know refuses bad tokens, and the rules hold, in every deployment."""

import hmac
import json
import re
import time

from stack.base import free_ports
from stack.kafka_cluster import Cluster
from stack.tokens import SigningKey, base64url, signing_input
from tests.data_fault import data_fault
from tests.system.auth.case import ADMIN_ROLES, AuthCase, bearer, grpc_code, send
from tests.system.service import Service, wait_for

FLAGS = (*ADMIN_ROLES, "--partitions=2", "--log_level=debug")
FORGED = {"x-caller-identity": "ann", "x-roles": "*", "x-read": "*", "x-write": "*"}
BODY = {"school": "north", "student_id": "ann"}
KEY_E1 = b"\n\x02e1"  # a message whose first field is that id


def routes_of(service, edge):
    found = re.findall(rf'"route {edge} (\w+ [^"]+)"', "".join(service.lines))
    return {re.sub(r"{\w+}", "e1", line) for line in found}


class Scenario:
    def bad_tokens(self):
        good = self.claims(clients="*", roles=["staff", "look", "data", "act"])
        symmetric = signing_input({"alg": "HS256", "kid": "first"}, good)
        changes = [{"exp": time.time() - 1}, {"nbf": time.time() + 900}, {"iss": "https://other.example"},
                   {"aud": "schools"}, {"exp": None}, {"sub": ""}]
        return ["", "opaque", signing_input({"alg": "none", "kid": "first"}, good) + ".",
                self.key.sign(good).rpartition(".")[0] + ".",
                SigningKey(self.folder / "foreign").sign(good, kid="first"), self.key.sign(good, alg="RS512"),
                f"{symmetric}.{base64url(hmac.digest(self.key.public_pem(), symmetric.encode(), 'sha256'))}",
                self.key.sign(good, crit=["x"]), *(self.key.sign(good | change) for change in changes)]

    def check(self, command_side, service):
        self.routes = {edge: routes_of(service, edge) | routes_of(command_side, edge) for edge in ("rest", "grpc")}
        self.routes["admin"] = routes_of(service, "admin")
        self.assertLessEqual({"GET /careless", "GET /events", "PUT /log_level", "POST /daybook.v1.Events/Follow"},
                             set().union(*self.routes.values()))
        self.assertEqual(self.enrol(service, "e1", "ann", self.token("ann"), tutors=["tutor-q7"]), 201)
        self.check_bad_tokens(service)
        self.check_strangers(service)
        history = json.loads(send(service, self.token("ann"), "GET /enrolments/e1/history").body)["items"]
        self.assertEqual([one["caller"] for one in history], ["ann"], data_fault("a refused request was executed"))
        self.check_rules(service)
        for probe in ("livez", "readyz", "metrics", "version"):
            self.assertEqual(send(service, "", f"GET /{probe}", edge="admin").status, 200)
        self.assertNotIn("admin action", "".join(service.lines))
        self.assertIn('"caller":"bob"', "".join(line for line in service.lines if "admin request refused" in line))
        self.assertEqual(service.stop(), 0)
        files = b"".join(file.read_bytes() for file in service.data_dir.rglob("*") if file.is_file())
        self.assertNotIn(b"eyJhbGci", files + "".join(service.lines).encode(), data_fault("a token was kept"))

    def check_bad_tokens(self, service):
        for number, token in enumerate(self.bad_tokens()):
            for edge in ("rest", "admin"):
                for line in self.routes[edge]:
                    response = send(service, token, line, BODY, edge, FORGED)
                    self.assertEqual(response.status, 401, (number, line))
                    self.assertRegex(response.headers["WWW-Authenticate"], "^Bearer")
            for line in self.routes["grpc"]:
                code = grpc_code(service, line.split()[1], FORGED | bearer(token), KEY_E1)
                self.assertEqual(code, "UNAUTHENTICATED", (number, line))

    def check_strangers(self, service):
        for token in (self.token("ann", clients=["south"], roles=["staff"]), self.token("bob", roles=["*"])):
            for line in self.routes["rest"]:
                response = send(service, token, line, BODY if line.startswith("PUT") else {}, headers=FORGED)
                self.assertNotIn(b"tutor-q7", response.body, data_fault(f"{line} leaks"))
                if "/enrolments/" in line or "/events" in line:
                    self.assertEqual(response.status, 403, line)
            for line in self.routes["admin"]:
                self.assertEqual(send(service, token, line, edge="admin").status, 403, line)
            for method in ("Get", "End", "Create"):
                metadata = bearer(token) | {"idempotency-key": method}
                self.assertEqual(grpc_code(service, f"/school.v1.Enrolments/{method}", metadata, KEY_E1),
                                 "PERMISSION_DENIED")
            batch = {"requests": [{"method": "DELETE", "path": "/enrolments/e1"}]}
            response = service.request("POST", "/operations:batch", bearer(token), json.dumps(batch))
            self.assertEqual(json.loads(response[2])["responses"][0]["status"], 403)

    def check_rules(self, service):
        def listed(token, query=""):
            page = json.loads(send(service, token, f"GET /enrolments{query}").body)
            return [row["id"] for row in page["items"]], page["next_cursor"]

        ann, bob, staff = self.token("ann"), self.token("bob"), self.token("sue", roles="staff")
        self.assertEqual([self.enrol(service, *one) for one in (
            ("e1", "bob", bob), ("e1", "bob", ann), ("e2", "ann", bob), ("e2", "", bob))], [403] * 4)
        for key in ("e2", "e3", "e4"):
            self.assertEqual(self.enrol(service, key, "bob", bob), 201)
        self.assertEqual(listed(ann, "?limit=1"), (["e1"], None))
        self.assertEqual(listed(ann, "?student_id=bob"), ([], None))
        self.assertEqual(listed(self.token("tutor-q7")), (["e1"], None))
        self.assertEqual(listed(bob, "?sort=-id"), (["e4", "e3", "e2"], None))
        self.assertEqual(len(listed(staff)[0]), 4)
        for line in ("GET /enrolments/{}", "GET /enrolments/{}/history", "POST /enrolments/{}:withdraw"):
            foreign, missing = (send(service, ann, line.format(key)).body for key in ("e2", "e9"))
            self.assertEqual(foreign.replace(b"e2", b"e9"), missing)
            self.assertEqual([send(service, token, line.format("e2")).status for token in (bob, staff)], [200, 200])
        write = send(service, bob, "POST /enrolments/e3:withdraw", headers={"Prefer": "respond-async"}).headers
        self.assertEqual([send(service, token, f"GET {write['Operation-Location']}",
                               headers={"Consistency-Token": write["Consistency-Token"]}).status
                          for token in (bob, self.root, staff, ann, self.token(clients="*"))],
                         [200, 200, 403, 403, 403])
        self.assertEqual(send(service, self.token("e2"), "GET /enrolments/e2/history").status, 200)
        self.assertEqual(grpc_code(service, "/school.v1.Enrolments/Get", bearer(ann), KEY_E1), "OK")


class SingleInstanceTest(Scenario, AuthCase):
    def test_every_route(self):
        service = self.start(*FLAGS)
        self.check(service, service)


class QueryServiceTest(Scenario, AuthCase):
    def test_every_route(self):
        writes = f"--writes_address=127.0.0.1:{free_ports(1)[0]}"
        self.check(self.start(*FLAGS, writes),
                   self.start(*FLAGS, writes, "--queries_only", "--events_from=command_side"))


class ClusterTest(Scenario, AuthCase):
    def test_every_route(self):
        kafka = Cluster(self.folder / "kafka", brokers=1, session_ms=30_000)
        self.addCleanup(kafka.end)
        flags = (*FLAGS, "--log_level=info", f"--kafka_brokers={kafka.start().bootstrap}", "--cluster=school.journal",
                 "--cluster_replication=1")
        instances = [self.start(*flags, f"--cluster_address=127.0.0.1:{port}", until=Service.SERVING)
                     for port in free_ports(2)]
        wait_for(lambda: all(sum(one.metric_values("cluster_owned_partitions")) == 1 for one in instances),
                 "each instance leads one partition")
        instances[1].wait_ready()
        self.check(*instances)
