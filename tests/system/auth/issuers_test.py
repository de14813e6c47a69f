"""Several issuers, imitations of providers' tokens, kinds of token, and the scope for writes."""

import json

from stack.tokens import SigningKey
from tests.system.auth.case import ADMIN_ROLES, SCHOOL, AuthCase, bearer, grpc_code, send
from tests.system.service import run_program

ZITADEL_ROLES = "urn:zitadel:iam:org:project:roles"
WORKLOAD = "system:serviceaccount:north:billing"
# Each provider's settings, and the claims with which it makes a caller staff of the client north.
PROVIDERS = {
    "auth0": ({"clients_claim": "org_id", "roles_claim": "permissions"}, {"org_id": "north", "permissions": ["staff"]}),
    "b2c": ({"clients_claim": "extension_client", "roles_claim": "scp"},
            {"extension_client": "north", "scp": "read staff", "nonce": "n"}),
    "cognito": ({"audience_fallback_claim": "client_id", "clients_claim": "cognito:groups",
                 "roles_claim": "cognito:groups"},
                {"aud": None, "client_id": "school", "token_use": "access", "cognito:groups": ["north", "staff"]}),
    "entra": ({"clients_claim": "tid", "extra_audiences": ["api://school"]},
              {"aud": "api://school", "tid": "north", "roles": ["staff"]}),
    "google": ({"clients_claim": "hd", "also_accept": ["id_token"], "grants": ["7=role:staff", "7=write:north"]},
               {"sub": "7", "at_hash": "h"}),
    "keycloak": ({"clients_claim": "organization", "roles_claim": "realm_access.roles",
                  "extra_roles_claims": ["resource_access.school.roles"]},
                 {"typ": "Bearer", "nonce": "n", "organization": {"north": {"id": "1"}},
                  "realm_access": {"roles": ["user"]}, "resource_access": {"school": {"roles": ["staff"]}}}),
    "kubernetes": ({"clients_claim": "kubernetes.io.namespace", "grants": [f"{WORKLOAD}=role:staff"]},
                   {"sub": WORKLOAD, "kubernetes.io": {"namespace": "north"}}),
    "okta": ({"clients_claim": "groups", "roles_claim": "scp"}, {"groups": ["VPN Users", "north"], "scp": ["staff"]}),
    "zitadel": ({"clients_claim": "urn:zitadel:iam:user:resourceowner:id", "roles_claim": ZITADEL_ROLES},
                {"urn:zitadel:iam:user:resourceowner:id": "north", ZITADEL_ROLES: {"staff": {"north": "a.example"}}}),
}


class IssuersTest(AuthCase):
    def start_with(self, issuers, key, *flags):
        """Each issuer is at /NAME, but its discovery document is elsewhere."""
        url, file, settings = self.issuer.url, self.folder / "issuers.json", {}
        self.issuer.pages["/extra/keys"] = 200, {"keys": [key.jwk]}
        for name, own in issuers.items():
            settings[name] = {"issuer": f"{url}/{name}", "audience": "school",
                              "discovery_url": f"{url}/policy?p={name}"} | own
            self.issuer.pages[f"/policy?p={name}"] = 200, {"issuer": f"{url}/{name}", "jwks_uri": f"{url}/extra/keys"}
        file.write_text(json.dumps(settings))
        return self.start(f"--oidc_extra_issuers_file={file}", *flags)

    def test_each_providers_tokens_work_by_settings(self):
        service = self.start_with({name: settings | {"allowed_roles": ["staff"]}
                                   for name, (settings, _) in PROVIDERS.items()}, self.key)
        for name, (_, claims) in PROVIDERS.items():
            own = claims | {"iss": f"{self.issuer.url}/{name}", "clients": None}
            self.assertEqual([self.enrol(service, name, "bob", self.token(**own | {"aud": "other"})),
                              self.enrol(service, name, "bob", self.token(**own), school="south"),
                              self.enrol(service, name, "bob", self.token(**own))], [401, 403, 201], name)

    def test_issuers_share_no_callers_keys_or_rights(self):
        key = SigningKey(self.folder / "customers", "ES256")
        self.issuer.pages["/down"] = 503, {}
        service = self.start_with({"customers": {}, "partner": {"allowed_clients": ["south"]},
                                   "down": {"discovery_url": f"{self.issuer.url}/down"}}, key,
                                  "--oidc_grants=sue=role:staff")

        def token(issuer, caller="ann", **claims):
            return key.sign(self.claims(caller, iss=f"{self.issuer.url}/{issuer}", **claims))

        def read(one, enrolment):
            return send(service, one, f"GET /enrolments/{enrolment}").status

        customer = token("customers", roles=["staff"])
        self.assertEqual(self.enrol(service, "main", "ann", self.token()), 201)
        self.assertEqual(self.enrol(service, "own", "customers:ann", customer), 201)
        self.assertEqual([read(one, "main") for one in (customer, token("customers", "sue"), self.token("sue"))],
                         [403, 403, 200])
        self.assertEqual(service.wait_line("may not grant")["caller"], "customers:ann")
        self.assertEqual([read(one, "own") for one in (self.token(), self.token("customers:ann"), token("unknown"),
                                                       token("customers", clients="*"), token("down"),
                                                       key.sign(self.claims(), kid="first"))],
                         [403, 401, 401, 403, 503, 401])
        self.assertEqual([self.enrol(service, school, "partner:ann", token("partner", clients="*"), school=school)
                          for school in ("north", "south")], [403, 201])
        self.assertIn(b"issuer.down", send(service, "", "GET /readyz?verbose", edge="admin").body)

        for one in (customer, self.token(roles="staff")) * 2:
            send(service, one, "POST /enrolments/own:withdraw", headers={"Idempotency-Key": "same"})
        history = json.loads(send(service, self.root, "GET /enrolments/own/history").body)["items"]
        self.assertCountEqual([one["caller"] for one in history], ["customers:ann", "customers:ann", "ann"])

    def test_each_listed_tenant_is_an_issuer_of_its_own(self):
        pattern = self.issuer.url + "/{tenantid}/v2.0"
        self.issuer.pages["/common/v2.0/.well-known/openid-configuration"] = 200, {
            "issuer": pattern, "jwks_uri": f"{self.issuer.url}/keys"}
        self.issuer.keys = [self.key.jwk | {"issuer": pattern},
                            self.key.jwk | {"kid": "south", "issuer": pattern.format(tenantid="south")}]
        service = self.start(f"--oidc_issuer={pattern}", "--oidc_tenants=north,south")

        def enrol(tenant, kid="first", **claims):
            claims = self.claims(iss=pattern.format(tenantid=tenant), tid=tenant, roles="staff") | claims
            return self.enrol(service, "a", "north:ann", self.key.sign(claims, kid=kid))

        self.assertEqual([enrol("south"), enrol("south", kid="south"), enrol("west"), enrol("{tenantid}"),
                          enrol("south", tid="north"), enrol("north", kid="south"), enrol("north")],
                         [403, 403, 401, 401, 401, 503, 201])

    def test_mistakes_in_the_file_stop_the_start(self):
        for issuers, message in (({"a:b": {}}, "Each name"), ({"a": {"role_claim": "x"}}, "role_claim is not"),
                                 ({"a": {"grants": "x"}}, "array of strings"),
                                 ({"a": {"issuer": self.issuer.url}}, "named twice"),
                                 ({"a": {"clients_claim": "none"}}, "declares an owner")):
            with self.assertRaisesRegex(RuntimeError, message):
                self.start_with(issuers, self.key)

    def test_an_empty_list_allows_no_client(self):
        service = self.start_with({"a": {"allowed_clients": [], "grants": ["sue=write:north"]},
                                   "b": {"allowed_clients": [], "clients_claim": "none"}}, self.key)
        for name, caller, clients, status in (("a", "ann", "north", 403), ("a", "ann", "*", 403),
                                              ("b", "ann", None, 403), ("a", "sue", None, 201)):
            token = self.token(caller, iss=f"{self.issuer.url}/{name}", clients=clients)
            self.assertEqual(self.enrol(service, "a", f"{name}:{caller}", token), status)

    def test_spaces_around_values_are_ignored(self):
        service = self.start_with({"a": {"audience": " school ", "extra_audiences": [" api"], "roles_claim": "roles ",
                                         "allowed_roles": ["staff "]}}, self.key, "--oidc_audience=school ")
        self.assertEqual(self.enrol(service, "main", "bob"), 201)
        for audience in ("school", "api"):
            token = self.token(iss=f"{self.issuer.url}/a", aud=audience, roles="staff")
            self.assertEqual(self.enrol(service, audience, "bob", token), 201)

    def test_a_refusal_names_the_real_cause(self):
        service = self.start_with({"a": {}}, self.key)
        for token, cause in ((self.key.sign(self.claims(typ="Refresh"), alg="HS512"), "refresh or logout"),
                             (self.key.sign(self.claims(typ="Offline"), kid="private"), "refresh or logout"),
                             (self.token(aud=None), "audience mapper"), (self.token(aud="account"), "audience mapper"),
                             (self.token(iss=f"{self.issuer.url}/a", typ="ID"), "setting also_accept")):
            body = send(service, token, "GET /enrolments").body.decode()
            self.assertIn(cause, body)
            self.assertIn("token-invalid", body)

    def test_a_token_without_the_write_scope_changes_nothing(self):
        service = self.start_with({"extra": {}}, self.key, "--oidc_write_scope=write", "--oidc_grants=ann=write:*",
                                  *ADMIN_ROLES)
        self.assertEqual(self.enrol(service, "a", "ann", self.token(scope="read write")), 201)
        self.assertEqual(self.enrol(service, "b", "ann", self.token(scp=["write"])), 201)
        self.assertEqual(self.enrol(service, "c", "extra:ann", self.token(iss=f"{self.issuer.url}/extra")), 403)
        reader = self.token(scope="read rewrite", roles=["staff", "act"])
        for edge, read, write in (("rest", "GET /enrolments/a", "DELETE /enrolments/a"),
                                  ("admin", "GET /models", "DELETE /models/x")):
            self.assertEqual(send(service, reader, read, edge=edge).status, 200)
            refusal = send(service, reader, write, edge=edge)
            self.assertIn(b"scope-required", refusal.body)
            self.assertEqual(refusal.headers.get_all("WWW-Authenticate"), ['Bearer error="insufficient_scope"'])
        metadata = bearer(reader) | {"idempotency-key": "k"}
        self.assertEqual(grpc_code(service, "/school.v1.Enrolments/End", metadata, b"\n\x01a"), "PERMISSION_DENIED")


class ReportTest(AuthCase):
    def run_with(self, text, *flags, code=0):
        file = self.folder / "issuers.json"
        file.write_text(text)
        return run_program(SCHOOL, *self.oidc, f"--oidc_extra_issuers_file={file}", "--listen=mirror=off",
                           "--print_access", *flags, code=code)

    def entry(self, **settings):
        return json.dumps({"a": {"issuer": f"{self.issuer.url}/a", "audience": "school"} | settings})

    def test_it_describes_each_issuer_without_asking_it(self):
        entry = self.entry(allowed_clients=["north"], write_scope="", grants=['x":{=write:*'], also_accept=["id_token"])
        report = self.run_with(entry, "--oidc_write_scope=change", "--oidc_clients_claim=none",
                               "--oidc_allowed_clients=*").stdout
        self.assertRegex(report, "(?s)main issuer.*every caller gets all clients.*any role.*change.*only access tokens"
                                 ".*issuer a .*only north.*roles +none.*writes all clients.*no scope.*id_token")
        self.assertEqual(self.issuer.fetches, 0)

    def test_it_names_the_cause_and_place_of_each_mistake(self):
        missing = str(self.folder / "missing")
        for text, message in (('{"a":{},\n "\\u0061" :{}}', 'line 2, column 2: "a" appears twice'),
                              ('{"a":{"grants":[],"grants":[]}}', '"grants" appears twice'),
                              ('{"a":{},\n}', "line 1, column 8: JSON allows no trailing comma"),
                              ('{"a":["b",]}', "trailing comma"), ("{} # a", "no comment"),
                              ("{\n// a\n}", "line 2, column 1: JSON allows no comment"), ("", "incomplete"),
                              ("null", "must hold an object"), ('{"a":null}', "must be an object"),
                              ('{"a":{}}', "need both issuer and audience"),
                              (self.entry(allowed_clients=None), "allowed_clients must be an array"),
                              (self.entry(write_scope=None), "write_scope must be a string"),
                              (self.entry(write_scope=" "), "write_scope is empty"),
                              (self.entry(write_clients_claim=""), "write_clients_claim is empty"),
                              (self.entry(allowed_roles=[""]), ": allowed_roles has an empty entry"),
                              (self.entry(keys_file=missing), ": keys_file"),
                              (self.entry(issuer=self.issuer.url.replace("http", "https"), ca_file=missing),
                               ": ca_file")):
            with self.subTest(text):
                self.assertIn(message, self.run_with(text, code=1).stderr)
        self.assertIn("--admin_view_role", self.run_with("{}", "--oidc_console_client=console", code=1).stderr)


class KindsTest(AuthCase):
    def test_other_kinds_of_token_are_refused_unless_a_setting_accepts_them(self):
        access = [self.key.sign(self.claims(), typ=one) for one in ("JWT", "at+jwt", "application/AT+JWT")]
        acceptable = [self.token(nonce="n"), self.token(at_hash="h"), self.token(token_use="id"), self.token(typ="ID"),
                      self.key.sign(self.claims(), typ="JOSE"), self.token(cnf={"jkt": "AAAA"}),
                      self.token(cnf={"x5t#S256": "A" * 43}), self.token(cnf={"x5t#S256": ""})]
        others = [self.key.sign(self.claims(), typ="logout+jwt"), self.token(typ="Refresh")]
        for flags, statuses in (([], [200, 401, 401]),
                                (["--oidc_also_accept=id_token,unchecked_binding,typ:JOSE"], [200, 200, 401])):
            service = self.start(*flags)
            for tokens, status in zip((access, acceptable, others), statuses, strict=True):
                self.assertEqual([send(service, one, "GET /enrolments").status for one in tokens],
                                 [status] * len(tokens), flags)
