"""Runs the chart's pods as local processes of `accounts`.

Arguments and probes are the rendered ones. Only the places differ: hosts become loopback, each pod has its own ports,
and volumes are folders.
"""

import base64
import contextlib
import http.client
import json
import pathlib
import re
import ssl
import subprocess
import tempfile
import uuid
from typing import Any

from stack import process, tls, web
from stack.base import HOST, free_ports
from tests.repo.packaging.chart import NAMESPACE, RELEASE
from tests.system.service import run_program

POD_DOMAIN = f"{RELEASE}-pods.{NAMESPACE}.svc.cluster.local"


def cluster_values(brokers: str, partner_url: str) -> dict[str, Any]:
    return {"replicas": 3, "cluster": {"journal": "accounts.journal", "tlsSecret": "certificate"},
            "tls": {"secret": "certificate"}, "kafka": {"brokers": brokers}, "backup": {"claim": "backups"},
            "shutdownDelaySeconds": 3,
            "settings": {"cluster_replication": 1, "cluster_partitions": 3, "cluster_retention": "21d",
                         "open_access": True, "validator_url": partner_url, "bank_url": partner_url}}


def renew_certificate(volumes: pathlib.Path, names: str = tls.SERVER_NAMES) -> bytes:
    """Replaces the Secret's files in one step, as Kubernetes does. Returns the certificate as DER."""
    authority = tls.Authority(volumes / "authority")
    folder = pathlib.Path(tempfile.mkdtemp(dir=volumes))
    key, certificate = authority.issue(folder.name, names, "extendedKeyUsage=serverAuth,clientAuth")
    for name, file in {"tls.key": key, "tls.crt": certificate, "ca.crt": authority.certificate}.items():
        (folder / name).write_bytes(file.read_bytes())
    (volumes / "next").symlink_to(folder)
    (volumes / "next").rename(volumes / "certificate")
    return ssl.PEM_cert_to_DER_cert(certificate.read_text("ascii"))


class Pod:
    """`volumes` has a folder for each claim and Secret."""

    def __init__(self, objects: dict[str, Any], number: int, program: str, volumes: pathlib.Path) -> None:
        self.objects = objects
        self.name = f"{RELEASE}-{number}"
        self.program = program
        self.volumes = volumes
        self.spec = objects[f"StatefulSet/{RELEASE}"]["spec"]["template"]["spec"]
        self.container = self.spec["containers"][0]
        names = [port["name"] for port in self.container.get("ports", [])]
        self.ports = dict(zip(names, free_ports(len(names)) if names else [], strict=True))
        self.log = volumes / f"{self.name}.log"
        self.child: subprocess.Popen[bytes] | None = None
        self.tls = ssl.create_default_context(cafile=volumes / "authority" / "ca.pem")
        # Like Helm, it keeps the secret of the first rendering.
        if not (secret := self._folder(self.spec, "peer") / "secret").exists():
            secret.write_bytes(base64.b64decode(objects[f"Secret/{RELEASE}-peer-secret"]["data"]["secret"]))

    def _folder(self, spec: Any, name: str) -> pathlib.Path:
        volume: Any = next((one for one in spec["volumes"] if one["name"] == name), {})
        shared = volume.get("secret", {}).get("secretName") or volume.get("persistentVolumeClaim", {}).get("claimName")
        folder = self.volumes / (shared or f"{name}-{self.name}")
        folder.mkdir(exist_ok=True)
        return folder

    def _localize(self, spec: Any, container: Any, texts: list[str]) -> list[str]:
        places = {f"{one['mountPath']}/": f"{self._folder(spec, one['name'])}/" for one in container["volumeMounts"]}
        pattern = re.compile("|".join(map(re.escape, places)))
        arguments = [self.relocate(one.replace("$(POD_NAME)", self.name).replace("$(POD_ZONE)", "")) for one in texts]
        return [pattern.sub(lambda found: places[found[0]], f"{one}/")[:-1] for one in arguments]

    def _command(self, program: str, spec: Any, container: Any, arguments: list[str] | None = None) -> list[str]:
        variables = [f"{one['name']}={one['value']}" for one in container.get("env", []) if "value" in one]
        return ["env", *self._localize(spec, container, variables), program,
                *self._localize(spec, container, arguments or container["args"])]

    def relocate(self, argument: str) -> str:
        for host in ("0.0.0.0", f"{self.name}.{POD_DOMAIN}"):
            for port in self.container.get("ports", []):
                argument = argument.replace(f"{host}:{port['containerPort']}", self.address(port["name"]))
        assert not re.search(r"0\.0\.0\.0|\.svc\.", argument), f"this is not an address of the pod: {argument}"
        return argument

    def address(self, port: str) -> str:
        return f"{HOST}:{self.ports[port]}"

    def start(self) -> None:
        self.child = process.start(self._command(self.program, self.spec, self.container), self.log, attached=True)

    def init(self, objects: dict[str, Any]) -> None:
        """Runs the init container of this release's rendering with the value `init`."""
        spec = objects[f"StatefulSet/{RELEASE}"]["spec"]["template"]["spec"]
        run_program(*self._command(self.program, spec, spec["initContainers"][0]))

    def start_sidecar(self, tool: str) -> subprocess.Popen[bytes]:
        return process.start(self._command(tool, self.spec, self.spec["initContainers"][0]), self.log, attached=True)

    def execute(self, program: str, *arguments: str) -> str:
        """Like `kubectl exec`."""
        return run_program(*self._command(program, self.spec, self.container, list(arguments))).stdout

    def stop(self) -> int:
        assert self.child
        self.child.terminate()
        return self.child.wait(self.spec["terminationGracePeriodSeconds"])

    def kill(self) -> None:
        if self.child:
            self.child.kill()
            self.child.wait()

    def probe(self, kind: str) -> int:
        """Returns the status of the "liveness" or "readiness" probe, or 0 without a response."""
        probe = self.container[f"{kind}Probe"]
        url = f"http://{self.address(probe['httpGet']['port'])}{probe['httpGet']['path']}"
        return web.ask(url, seconds=probe["timeoutSeconds"]).status

    def metric(self, name: str) -> float:
        return sum(web.metric_values(web.ask(f"http://{self.address('admin')}/metrics").body, name))

    def back_up(self, tool: str, *options: str) -> str:
        job = self.objects[f"CronJob/{RELEASE}-backup"]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
        return run_program(*self._command(tool, job, job["containers"][0]), *options).stdout

    def request(self, method: str, path: str, document: object = None) -> web.Answer:
        """Sends it once, without a retry."""
        link = http.client.HTTPSConnection(self.address("http"), timeout=30, context=self.tls)
        headers = {"Content-Type": "application/json", "Idempotency-Key": uuid.uuid4().hex} if document else {}
        with contextlib.closing(link):
            try:
                link.request(method, path, json.dumps(document) if document else None, headers)
                response = link.getresponse()
                return web.Answer(response.status, response.read(), response.headers)
            except (OSError, http.client.HTTPException) as error:
                return web.Answer(0, silence=repr(error))

    def create_account(self, holder: str) -> web.Answer:
        account = {"client_id": "c1", "holder": holder, "email": f"{holder}@example.com"}
        return self.request("POST", "/accounts", account)

    def holders(self) -> set[str]:
        found, cursor = set(), ""
        while True:
            page = json.loads(self.request("GET", f"/accounts?limit=200&cursor={cursor}").body)
            found.update({row["holder"] for row in page["items"]})
            if not (cursor := page.get("next_cursor")):
                return found
