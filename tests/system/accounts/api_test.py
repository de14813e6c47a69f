"""The service's REST and gRPC APIs, as restricted callers see them: api_test.py BINARY"""

import concurrent.futures
import pathlib
import subprocess
import sys
import tempfile
import unittest
import uuid

from examples.accounts.demo.client import Client
from examples.accounts.demo.deployment import Deployment, enter_environment
from tests.data_fault import data_fault


class ApiTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="daybook-accounts-")))
        cls.deployment = cls.enterClassContext(Deployment())
        cls.deployment.start(pathlib.Path(sys.argv[1]), folder, instances=1, kafka=False)
        cls.instance = cls.deployment.instances[0]

    def setUp(self):
        self.client_id = uuid.uuid4().hex
        self.email = f"pay@{self.client_id}.example"
        self.owner = Client([self.instance.http], "portal", self.client_id)
        self.other = Client([self.instance.http], "other-portal", "other")
        self.support = Client([self.instance.http], "support-desk", "*", roles="support")

    def create(self, email, caller=None):
        body = {"client_id": self.client_id, "holder": "Acme Ltd", "email": email}
        return (caller or self.owner).send("POST", "/accounts", body)

    def validated(self, email):
        status, account = self.create(email)
        self.assertEqual(status, 201, account)
        return self.owner.wait_while(account, status="STATUS_CREATED")

    def grpc(self, caller, method, **fields):
        return caller.call_grpc(self.instance.grpc, self.deployment.schemas, method, **fields)

    def test_one_of_many_simultaneous_requests_gets_an_address(self):
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            responses = pool.map(self.create, [self.email, self.email.upper(), f" {self.email} "] * 4)
        statuses = sorted(status for status, _ in responses)
        self.assertEqual(statuses, [201] + [409] * 11, data_fault("the address is not unique"))

    def test_a_change_and_a_deactivation_release_the_address(self):
        first = self.validated(self.email)
        self.owner.call("PUT", f"/accounts/{first['id']}/email", {"email": f"new.{self.email}"})
        self.assertEqual(self.create(f"new.{self.email}")[0], 409)
        second = self.validated(self.email)
        self.assertEqual(self.owner.send("PUT", f"/accounts/{first['id']}/email", {"email": self.email})[0], 409)
        self.owner.call("POST", f"/accounts/{second['id']}:deactivate")
        self.assertEqual(self.create(self.email)[0], 201)

    def test_an_address_past_the_limit_is_refused(self):
        self.assertEqual(self.create(self.email.rjust(240, "a"))[0], 201)
        for length in (241, 262, 100_000):
            self.assertEqual(self.create(self.email.rjust(length, "a"))[0], 422)

    def test_another_client_can_neither_see_nor_change_an_account(self):
        account = self.validated(self.email)
        path = f"/accounts/{account['id']}"
        self.assertEqual(self.create(f"new.{self.email}", self.other)[0], 403)
        self.assertEqual(self.other.send("GET", path)[0], 403)
        self.assertEqual(self.other.send("PUT", f"{path}/email", {"email": "a@b"})[0], 403)
        self.assertEqual(self.other.send("POST", f"{path}:deactivate")[0], 403)
        self.assertEqual(self.other.accounts(), {})
        self.assertEqual(self.owner.send("GET", "/events?wait=0")[0], 403)
        self.assertEqual(self.owner.accounts(), {account["id"]: account})

    def test_holders_are_sorted_and_searched(self):
        for number, holder in enumerate(["moreau, Emile", "Émile Durkheim", "Zola, Émile", "Sand, George"]):
            body = {"client_id": self.client_id, "holder": holder, "email": f"{number}.{self.email}"}
            self.owner.call("POST", "/accounts", body)
        path = "/accounts?sort=-holder&holder.gte=M&q=emile"
        by_grpc = self.grpc(self.owner, "List", sort="-holder", holder_gte="M", q="emile")
        for page in (self.owner.call("GET", path), self.support.call("GET", path), by_grpc):
            self.assertEqual([item["holder"] for item in page["items"]], ["Zola, Émile", "moreau, Emile"])
        self.assertEqual(self.other.call("GET", path)["items"], [])

    def test_only_support_enables_an_account(self):
        import grpc

        key = self.validated(self.email)["id"]
        self.assertEqual(self.owner.send("POST", f"/accounts/{key}:enable")[0], 403)
        with self.assertRaises(grpc.RpcError) as raised:
            self.grpc(self.owner, "Enable", id=key)
        self.assertEqual(raised.exception.code(), grpc.StatusCode.PERMISSION_DENIED)
        foreign_support = Client([self.instance.http], "other-desk", "other", roles="support")
        self.assertEqual(foreign_support.send("POST", f"/accounts/{key}:enable")[0], 403)
        self.assertEqual(self.support.call("POST", f"/accounts/{key}:enable")["enablement"], 1)

    def test_only_support_reads_the_history(self):
        path = f"/accounts/{self.validated(self.email)['id']}/history"
        self.assertEqual(self.owner.send("GET", path)[0], 403)
        self.assertEqual(Client([self.instance.http], "other-desk", "other", roles="support").send("GET", path)[0], 403)
        self.assertEqual([(item["type"], item["caller"]) for item in self.support.call("GET", path)["items"]],
                         [("accounts.v1.AccountCreated", "portal"), ("accounts.v1.AccountValidated", "validation")])

    def test_subscribers_need_the_role(self):
        self.assertEqual(Client([self.instance.http], "dashboard", "*").send("GET", "/events?wait=0")[0], 403)
        self.assertEqual(self.support.send("GET", "/events?wait=0")[0], 200)

    def test_openapi_describes_the_headers_of_errors(self):
        errors = self.owner.call("GET", "/openapi.json")["paths"]["/accounts"]["post"]["responses"]["default"]
        self.assertLessEqual({"Consistency-Token", "WWW-Authenticate"}, set(errors["headers"]))

    def test_the_list_by_status_follows_changes(self):
        kept, ended = (self.validated(f"{name}.{self.email}")["id"] for name in ("kept", "ended"))
        self.owner.call("POST", f"/accounts/{ended}:deactivate")
        self.assertEqual(list(self.owner.accounts("status=validated")), [kept])
        self.assertEqual(list(self.support.accounts(f"client_id={self.client_id}&status=deactivated")), [ended])
        self.assertEqual(self.other.accounts("status=validated"), {})

    def test_the_service_does_not_start_without_access_settings(self):
        flags = [f"--{edge}_address=127.0.0.1:0" for edge in ("http", "grpc", "admin")]
        flags += [f"--{partner}_url={self.deployment.partner.url}" for partner in ("bank", "validator")]
        with tempfile.TemporaryDirectory() as folder:
            done = subprocess.run([sys.argv[1], f"--data_dir={folder}", *flags], capture_output=True, text=True,
                                  timeout=60, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("--roles_header", done.stderr)
        self.assertNotIn("--open_access", done.stderr)

    def test_grpc_serves_every_method(self):
        key = self.grpc(self.owner, "Create", client_id=self.client_id, holder="Acme Ltd", email=self.email)["id"]
        self.owner.wait_while(self.owner.call("GET", f"/accounts/{key}"), status="STATUS_CREATED")
        self.assertEqual(self.grpc(self.owner, "Get", id=key)["status"], "STATUS_VALIDATED")
        changed = self.grpc(self.owner, "UpdateEmail", id=key, email=f"A{self.email}")
        self.assertEqual(changed["email"], f"a{self.email}")
        self.assertEqual(self.grpc(self.support, "Enable", id=key)["status"], "STATUS_ENABLED")
        self.assertEqual(self.grpc(self.owner, "Disable", id=key, reason="asked")["status"], "STATUS_DISABLED")
        self.assertEqual([row["id"] for row in self.grpc(self.owner, "List", status="STATUS_DISABLED")["items"]], [key])
        self.assertEqual(self.grpc(self.owner, "List", status="STATUS_ENABLED"), {})
        self.assertEqual(self.grpc(self.owner, "Deactivate", id=key)["status"], "STATUS_DEACTIVATED")
        self.assertNotIn("holder", self.grpc(self.owner, "Forget", id=key))


if __name__ == "__main__":
    enter_environment()
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)
