"""The examples' custom routes do what --print_access and /openapi.json say."""

import json
import re
import uuid

from stack import web
from tests import ROOT
from tests.system.auth.case import ACCOUNTS, AuthCase, address, bearer, grpc_code, send
from tests.system.auth.operators_test import EXAMPLES
from tests.system.service import Service, run_program

CLIENT = "EBPCLI000042"
ACCOUNT = {"account_holder": "Acme Iberia SL", "currency": "EUR", "iban": "ES9121000418450200051332",
           "bank": {"name": "CaixaBank", "country_code": "ES"}}
OTHER_ACCOUNT = ACCOUNT | {"iban": "ES7921000813610123456789"}
BENEFICIARY = {"name": "Acme Iberia SL", "type": "business", "aliases": ["acme-es"], "bank_accounts": [ACCOUNT]}
BODIES = {
    "POST /v1/clients/{client_id}/beneficiaries": BENEFICIARY,
    "PATCH /v1/beneficiaries/{id}": {"reference_information": "Invoice"},
    "POST /v1/beneficiaries/{id}/bank-accounts": OTHER_ACCOUNT,
    "PATCH /v1/beneficiaries/{id}/bank-accounts/{account_id}": {"account_holder": "Acme SL"},
    "POST /v1/beneficiaries/{id}:screening-result": {"status": "clear"},
    "POST /beneficiaries": {"client_id": CLIENT, "name": "Acme Iberia SL"},
    "PATCH /beneficiaries/{id}": {"reference_information": "Invoice"},
}


class ExamplesCase(AuthCase):
    def serve(self, program, *flags):
        return self.enterContext(Service(program, self.folder / uuid.uuid4().hex, *self.oidc, *flags))

    def access(self, program, *flags):
        """Returns who may use each route, after checking that no recorded route is missing."""
        report = run_program(EXAMPLES[program], *self.oidc, "--print_access", *flags).stdout
        self.assertNotIn("its handler decides", report)
        recorded = (ROOT / "tests/repo/promise/recorded/routes.txt").read_text("utf-8")
        for method, path in re.findall(rf"(?m)^{program}:http:(\w+):(.*)$", re.sub(r"{\w+}", "{}", recorded)):
            self.assertIn(f"  {method} {path} ", re.sub(r"{\w+}", "{}", report))
        return dict(re.findall(r"(?m)^  ([A-Z]+ /\S*) +(.*)$", report))

    def paths(self, service):
        return json.loads(send(service, self.root, "GET /openapi.json").body)["paths"]


class ExamplesTest(ExamplesCase):
    def create(self, service, token):
        created = send(service, token, f"POST /v1/clients/{CLIENT}/beneficiaries", BENEFICIARY)
        self.assertEqual(created.status, 201, created)
        return json.loads(created.body)

    def test_beneficiarys_routes_work_for_exactly_the_callers_that_the_report_names(self):
        service = self.serve(EXAMPLES["beneficiary"], "--oidc_write_scope=write")
        access = self.access("beneficiary", "--subscriptions")
        owner, stranger = (self.token(clients=[client], scope="write") for client in (CLIENT, "EBPCLI000001"))
        reader, staff = (self.token(clients="*", roles=["reviewer", "eraser"], scope=one) for one in ("read", "write"))
        for path, operations in self.paths(service).items():
            for method in operations:
                if path.startswith("/v1/operations"):
                    continue
                route, made = f"{method.upper()} {path}", self.create(service, owner)
                line = route.format(id=made["id"], account_id=made["bank_accounts"][0]["id"], client_id=CLIENT,
                                    alias="acme-es")
                line += {"/client/beneficiaries": f"?client_id={CLIENT}",
                         "/v1/beneficiary-requirements": "?bank_country=ES&currency=EUR"}.get(path, "")
                if path.endswith(":erase"):
                    send(service, owner, f"DELETE /v1/beneficiaries/{made['id']}")
                body = BODIES.get(route)
                headers = {"Prefer": "wait=3"} | ({"If-Match": "*"} if method == "patch" else {})
                admitted, refused = owner, [stranger]
                # These two lists show each caller the rows of its own clients.
                if access[route].startswith("every caller") or path in ("/v1/screening-reviews", "/v1/conflicts"):
                    admitted, refused = stranger, []
                elif "role" in access[route] or "all clients" in access[route]:
                    admitted, refused = staff, [owner]
                with self.subTest(route):
                    for token in refused if method == "get" else [*refused, reader]:
                        self.assertEqual(send(service, token, line, body, headers=headers).status, 403)
                    response = send(service, admitted, line, body, headers=headers)
                    expected = [404] if path == "/client/beneficiaries" else range(200, 300)  # BOS lists no client
                    self.assertIn(response.status, expected, response)

    def test_a_sender_keeps_its_outcome_after_an_erasure_but_a_read_only_token_sends_nothing(self):
        service = self.serve(EXAMPLES["beneficiary"], "--oidc_write_scope=write")
        sender, colleague = (self.token(name, clients=[CLIENT], scope="write") for name in ("ann", "bob"))
        reader, key = self.token("ann", clients=[CLIENT]), self.create(service, sender)["id"]
        path, method = f"/v1/beneficiaries/{key}", "/beneficiary.api.v1.BeneficiaryCommands/DeactivateBeneficiary"
        request = b"\x0a\x24" + key.encode() + b"\x12\x03\x0a\x01k"  # id and options.request_id

        def add(token):
            return send(service, token, f"POST {path}/bank-accounts", OTHER_ACCOUNT,
                        headers={"Idempotency-Key": "a", "Prefer": "respond-async"})

        operation = add(sender).headers["Operation-Location"]
        self.assertEqual([grpc_code(service, method, bearer(token), request) for token in (reader, sender, reader)],
                         ["PERMISSION_DENIED", "OK", "PERMISSION_DENIED"])
        batch = web.ask(f"http://{address(service, 'rest')}/v1/operations:batch", "POST",
                        {"requests": [{"method": "DELETE", "path": path}]}, 60, bearer(reader))
        self.assertIn(b"may only read", batch.body)
        send(service, sender, f"DELETE {path}")
        eraser = self.token("eraser", clients="*", roles="eraser", scope="write")
        self.assertLess(send(service, eraser, f"POST {path}:erase").status, 300)
        self.assertEqual([add(token).status for token in (sender, colleague, reader)], [202, 403, 403])
        self.assertEqual(grpc_code(service, method, bearer(sender), request), "OK")
        self.assertEqual([send(service, token, f"GET {operation}").status for token in (sender, colleague)], [200, 403])

    def test_transfers_lists_its_protocol_without_promising_it_in_openapi(self):
        service, access = self.serve(EXAMPLES["transfers"], "--oidc_write_scope=write"), self.access("transfers")
        self.assertEqual(access["GET /ledger/{id}"], "a caller with all clients")
        self.assertEqual([send(service, token, "GET /ledger/1").status for token in (self.token(), self.root)],
                         [403, 404])
        self.assertTrue(self.paths(service).keys().isdisjoint({"/", "/transfers", "/events"}))
        for line in ("POST /transfers", "PUT /transfers/1", "PUT /transfers/1/error", "PUT /accounts/1"):
            self.assertEqual(send(service, self.root, line, {}).status, 403, line)

    def test_openapi_describes_subscriptions_and_idempotency_keys(self):
        partners = [f"--{name}_url={self.issuer.url}" for name in ("bank", "validator")]
        paths = self.paths(self.serve(ACCOUNTS, *partners))
        self.assertEqual(paths["/events"]["get"]["x-required-roles"], ["support"])
        for is_enabled in (False, True):
            beneficiary = self.serve(EXAMPLES["beneficiary"], f"--subscriptions={is_enabled}")
            self.assertEqual("/events" in self.paths(beneficiary), is_enabled)
        pattern = paths["/accounts"]["post"]["parameters"][0]["schema"]["pattern"]
        keys = ("a", "a b", "k" * 128, "k" * 129, "", " ", "é")
        self.assertEqual(tuple(key for key in keys if re.search(pattern, key)), keys[:3])


class ArchiveTest(ExamplesCase):
    def test_the_report_names_the_roles(self):
        access = self.access("daybook-archive")
        for route, role in (("POST /erasures", "archive-erase"), ("PUT /replays/{id}", "archive-replay")):
            self.assertRegex(access[route], f"all clients.*; and the role {role}$")
