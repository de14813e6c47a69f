"""Console sessions work across tabs and instances, renew themselves, and end at sign-out."""

import concurrent.futures
import hashlib
import http.server
import json
import secrets
import time
import urllib.parse

from stack.tokens import SigningKey, base64url
from tests.system.auth.case import ADMIN_ROLES, AuthCase, send
from tests.system.service import wait_for


class Provider(http.server.BaseHTTPRequestHandler):
    """A code is its PKCE challenge, and each refresh token works once."""

    def respond(self, status, body):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self):
        url = self.server.url
        endpoints = {f"{name}_endpoint": f"{url}/{name}" for name in self.server.case.endpoints}
        self.respond(200, {"issuer": url, "jwks_uri": f"{url}/keys", "keys": self.server.keys} | endpoints)

    def do_POST(self):
        case = self.server.case
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        if self.server.is_down:
            return self.respond(503, {})
        if ("Authorization" in self.headers) == ("client_id" in form):  # a client names itself exactly once
            return self.respond(401, {"error": "invalid_request"})
        if "code" in form:
            is_valid = form["code"] == base64url(hashlib.sha256(form["code_verifier"].encode()).digest())
        else:
            is_valid = case.refresh_tokens.pop(form.get("refresh_token") or form["token"], False)
        if self.path == "/revocation":
            return self.respond(200, {})
        if not is_valid:
            return self.respond(400, {"error": "invalid_grant"})
        refresh = secrets.token_hex(case.refresh_bytes)
        case.refresh_tokens[refresh] = True
        access = case.token("u-17", roles=case.roles, exp=time.time() + case.lifetime_s, name="Operator 17")
        return self.respond(200, {"access_token": access, "refresh_token": refresh} | case.response)

    def log_message(self, *_):
        pass


class Cookies(dict):
    """A browser, which follows the redirect of a renewal."""

    def send(self, service, line):
        header = "; ".join(f"{name}={value}" for name, value in self.items())
        response = send(service, "", line, edge="admin", headers={"Cookie": header, "Host": "ops.example"})
        for cookie in response.headers.get_all("Set-Cookie", []):
            name, value = cookie.split(";")[0].split("=", 1)
            self[name] = value
            if "Max-Age=0;" in cookie:
                del self[name]
        if response.status != 307:
            return response
        method, target = line.split()
        assert urllib.parse.urljoin(target, response.headers["Location"]) == target
        return self.send(service, f"{method} {target}")

    def begin(self, service):
        query = dict(urllib.parse.parse_qsl(self.send(service, "GET /console/login").headers["Location"].split("?")[1]))
        return f"GET /console/callback?code={query['code_challenge']}&state={query['state']}"

    def sign_in(self, service):
        response = self.send(service, self.begin(service))
        assert response.status == 303, str(response)
        return self

    def read(self, service):
        return self.send(service, "GET /console/events?key=a/b").status


class SessionsTest(AuthCase):
    def setUp(self):
        super().setUp()
        self.issuer.RequestHandlerClass, self.issuer.case = Provider, self
        self.endpoints, self.roles = ["authorization", "token", "revocation"], ["data"]
        self.refresh_tokens, self.refresh_bytes, self.lifetime_s, self.response = {}, 16, 3600, {}
        (self.folder / "key").write_text(secrets.token_hex(32))
        self.shared = f"--oidc_console_key_file={self.folder}/key"

    def console(self, *flags):
        return self.start(*ADMIN_ROLES, "--oidc_console_client=console", *flags)

    def test_tabs_finish_at_any_instance_and_one_sign_out_ends_them_all(self):
        one, other, browser = self.console(), self.console(), Cookies()
        callbacks = [browser.begin(one) for _ in range(12)]
        self.assertEqual(len(browser), 8)
        self.assertEqual(Cookies().send(other, callbacks[-1]).status, 403)
        copies = []
        for callback in callbacks[-2:]:
            self.assertEqual((browser.send(other, callback).status, browser.read(other)), (303, 200))
            copies.append(Cookies(browser))
        self.assertIn(b"--oidc_console_key_file", browser.send(one, "GET /models").body)
        browser.send(other, "DELETE /console/session")
        self.assertEqual([copy.read(other) for copy in copies], [401, 401])
        self.assertIn("prompt=login", browser.send(other, "GET /console/login").headers["Location"])

    def test_a_confidential_client_signs_in_renews_and_revokes(self):
        (self.folder / "secret").write_text("a-secret\n")
        flags = (self.shared, f"--oidc_console_secret_file={self.folder}/secret")
        browser, later = Cookies().sign_in(self.console(*flags)), self.console(*flags)
        self.assertEqual(browser.read(later), 200)
        browser.send(later, "DELETE /console/session")
        self.assertEqual(self.refresh_tokens, {})

    def test_a_sign_out_reaches_other_instances_and_later_processes(self):
        one, other = self.console(self.shared), self.console(self.shared)
        lasting = Cookies().sign_in(one)
        self.assertLessEqual(json.loads(lasting.send(other, "GET /console/session").body)["expiry"], time.time() + 60)
        Cookies(lasting).sign_in(other).send(other, "DELETE /console/session")
        self.assertEqual((lasting.read(other), lasting.read(self.console(self.shared))), (401, 401))
        self.lifetime_s = 3
        brief = Cookies().sign_in(one)
        Cookies(brief).send(one, "DELETE /console/session")
        wait_for(lambda: brief.read(other) == 401, "the other instance has asked the provider")

    def test_parallel_requests_share_one_renewal_after_a_restart_and_an_outage(self):
        browser = Cookies().sign_in(self.console(self.shared))
        later = self.console(self.shared)
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            self.assertEqual(set(pool.map(lambda _: Cookies(browser).read(later), range(8))), {200})
        browser = Cookies().sign_in(later)
        last = self.console(self.shared)
        self.issuer.is_down = True
        self.assertEqual(browser.read(last), 503)
        self.assertIn(b"not revoked", Cookies(browser).send(later, "DELETE /console/session").body)
        self.issuer.is_down = False
        wait_for(lambda: browser.read(last) == 200, "the session has outlasted the outage")

    def test_a_session_outlasts_its_token_and_follows_the_roles(self):
        service, self.lifetime_s = self.console(), 3
        browser = Cookies().sign_in(service)
        self.roles, self.lifetime_s = ["look"], 3600
        wait_for(lambda: browser.read(service) == 403, "the session is renewed")
        session = json.loads(browser.send(service, "GET /console/session").body)
        self.assertEqual([session[name] for name in ("name", "display_name", "may_act")],
                         ["u-17", "Operator 17", False])
        self.assertNotRegex("".join(service.lines), "|".join(["Operator 17", *self.refresh_tokens]))

    def test_a_sign_in_and_a_renewal_wait_for_a_rotated_key(self):
        keys = self.folder / "keys.json"  # a file is read more often than a provider
        keys.write_text(json.dumps({"keys": [self.key.jwk]}))
        flags = self.shared, f"--oidc_keys_file={keys}"
        browser = Cookies().sign_in(self.console(*flags))
        later = self.console(*flags)
        for key_id, signs_in in (("second", False), ("third", True), ("third", True)):
            self.key = SigningKey(self.folder / key_id, "ES256")
            keys.write_text(json.dumps({"keys": [self.key.jwk]}))
            self.assertEqual((Cookies().sign_in(later) if signs_in else browser).read(later), 200)
        self.key = SigningKey(self.folder / "unpublished", "ES256")
        self.assertIn(b"key is unknown", browser.send(later, browser.begin(later)).body)

    def test_a_refused_sign_in_offers_another_account(self):
        service, browser = self.console("--oidc_console_parameters=prompt=consent"), Cookies()
        self.roles, self.response = [], {"id_token": self.token(name="<b>")}
        page = browser.send(service, browser.begin(service)).body.decode()
        self.assertRegex(page, r'(?s)account &lt;b&gt; lacks.*href="login\?switch')
        location = browser.send(service, "GET /console/login?switch&root").headers["Location"]
        self.assertRegex(location, r"prompt=login%20consent.*\.root")

    def test_a_cookie_omits_a_refresh_token_that_is_irrevocable_or_too_large(self):
        self.endpoints.remove("revocation")
        shared, single = self.console(self.shared), self.console()
        browser = Cookies().sign_in(shared)
        self.assertEqual((browser.read(shared), browser.read(self.console(self.shared))), (200, 401))
        shared.wait_line("cannot revoke refresh tokens")
        self.refresh_bytes = 2000
        self.assertLess(len(str(Cookies().sign_in(single))), 4096)
        single.wait_line("too large")

    def test_an_id_token_stands_in_for_an_opaque_access_token_only_at_the_sign_in(self):
        service, browser = self.console("--oidc_grants=u-17=role:data"), Cookies()
        self.response = {"access_token": "opaque", "id_token": self.token("u-17", aud="another-client")}
        self.assertEqual(browser.send(service, browser.begin(service)).status, 403)
        self.response["id_token"] = self.token("u-17", aud="console", at_hash="h")
        self.assertEqual(browser.sign_in(service).read(service), 200)
        self.assertEqual(send(service, self.response["id_token"], "GET /models", edge="admin").status, 401)
