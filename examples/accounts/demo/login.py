"""Runs the service with bearer tokens from a real OpenID Connect provider, and without a proxy."""

import base64
import contextlib
import http.client
import json
import pathlib
import secrets
from typing import Any, Self

from examples.accounts.demo.deployment import HERE, TIMEOUT_S, Instance, Program
from examples.accounts.demo.partner import Partner
from stack import node, web
from stack.base import HOST, Problem, accepts, free_ports, wait_until


class LoginDemo(contextlib.ExitStack):
    """Leaving the `with` block ends every process."""

    def start(self, binary: pathlib.Path, folder: pathlib.Path) -> Self:
        modules = node.packages("oidc-provider", HERE / "provider")
        self._port, admin_port, *ports = free_ports(4)
        self._secret = secrets.token_hex(8)
        self.issuer = f"http://{HOST}:{self._port}"
        provider = Program(folder / "provider.log", ["node", HERE / "provider/provider.mjs", modules, self._port,
                                                     f"http://{HOST}:{admin_port}", self._secret])
        self.callback(provider.kill)
        wait_until(lambda: accepts(self._port), TIMEOUT_S)
        provider.check()
        partner = self.enter_context(contextlib.closing(Partner()))
        self.instance = Instance(binary, folder / "instance", [admin_port, *ports], [
            f"--oidc_issuer={self.issuer}", "--oidc_audience=accounts", "--oidc_console_client=console",
            "--admin_view_role=ops-view", "--admin_data_role=ops-data", "--admin_action_role=ops-act",
            f"--cors_origins={self.issuer}",
            f"--validator_url={partner.url}", f"--bank_url={partner.url}"])
        self.callback(self.instance.kill)
        self.instance.wait_ready()
        return self

    def token(self, program: str) -> str:
        headers = {"Authorization": "Basic " + base64.b64encode(f"{program}:{self._secret}".encode()).decode(),
                   "Content-Type": "application/x-www-form-urlencoded"}
        with contextlib.closing(http.client.HTTPConnection(HOST, self._port, timeout=TIMEOUT_S)) as connection:
            connection.request("POST", "/token", "grant_type=client_credentials", headers)
            return str(json.load(connection.getresponse())["access_token"])

    def show(self) -> None:
        api, admin = self.instance.http, self.instance.admin
        print(f"The provider at {self.issuer} issues the tokens. Each line is one caller's request.\n")
        self._ask("", 401, "GET", api, "/accounts")
        account = {"client_id": "acme", "holder": "Acme Ltd", "email": "pay@acme.example"}
        path = "/accounts/" + self._ask("acme-portal", 201, "POST", api, "/accounts", account)["id"]
        self._ask("globex-portal", 403, "GET", api, path)
        self._ask("acme-portal", 403, "GET", api, f"{path}/history")
        self._ask("support-desk", 200, "GET", api, f"{path}/history")
        print("\nThe admin address has roles of its own, and its probes stay open.\n")
        self._ask("", 200, "GET", admin, "/version")
        self._ask("support-desk", 200, "GET", admin, "/models")
        self._ask("support-desk", 403, "DELETE", admin, "/models/accounts.v1")

    def instructions(self) -> str:
        return f"""
Everything keeps running until you press Ctrl-C. Sign in to the console at http://{self.instance.admin}/, or try:

  API=http://{self.instance.http}
  TOKEN=$(curl -s -u acme-portal:{self._secret} -d grant_type=client_credentials {self.issuer}/token |
          jq -r .access_token)
  curl -H "Authorization: Bearer $TOKEN" $API/accounts"""

    def _ask(self, caller: str, expected: int, method: str, address: str, path: str, body: object = None) -> Any:
        headers = {"Idempotency-Key": secrets.token_hex(8), "Prefer": "wait=30"}
        if caller:
            headers["Authorization"] = f"Bearer {self.token(caller)}"
        response = web.ask(f"http://{address}{path}", method, body, TIMEOUT_S, headers)
        if response.status != expected:
            raise Problem(f"{method} {path} should return {expected}, not {response}")
        document = json.loads(response.body)
        print(f"  {caller or '(no token)':14} {method} {path}: {response.status} {document.get('detail', '')}")
        return document
