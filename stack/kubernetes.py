"""Helm, and a Kubernetes control plane on loopback. It has no node, so pods are created but never run.

Neither uses the user's own Kubernetes or Helm configuration.
"""

import contextlib
import http.client
import json
import pathlib
import secrets
import ssl
import subprocess
from collections.abc import Iterator
from typing import Any

from stack import conda, process, tls
from stack.base import HOST, Problem, accepts, free_ports, wait_until

START_SECONDS = 180


def helm_program() -> pathlib.Path:
    return conda.programs("helm", "kubernetes-helm=4") / "helm"


def server_programs() -> pathlib.Path:
    return conda.programs("kubernetes", "kubernetes-server=1.34", "etcd")


def helm(home: pathlib.Path, *arguments: object, values: object = None) -> str:
    """Runs Helm with these values. It reaches only the control plane whose directory is `home`."""
    done = subprocess.run([helm_program(), *map(str, arguments), "--values=-"], input=json.dumps(values or {}),
                          env={"HOME": str(home), "KUBECONFIG": str(home / "kubeconfig")},
                          capture_output=True, text=True, timeout=300, check=False)
    if done.returncode != 0:
        raise Problem(f"helm {arguments[0]} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


class ApiClient:
    """An administrator's access to the API server."""

    def __init__(self, port: int, authority: pathlib.Path) -> None:
        self.port = port
        self.authority = authority
        self.token = secrets.token_hex(16)

    def send(self, method: str, path: str, document: object = None) -> tuple[int, str]:
        context = ssl.create_default_context(cafile=self.authority)
        with contextlib.closing(http.client.HTTPSConnection(HOST, self.port, timeout=60, context=context)) as link:
            link.request(method, path, None if document is None else json.dumps(document),
                         {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"})
            response = link.getresponse()
            return response.status, response.read().decode()

    def call(self, method: str, path: str, document: object = None) -> Any:
        status, body = self.send(method, path, document)
        if status >= 300:
            raise Problem(f"{method} {path}: {status} {body}")
        return json.loads(body)

    def kubeconfig(self) -> str:
        cluster = {"server": f"https://{HOST}:{self.port}", "certificate-authority": str(self.authority)}
        return json.dumps({"apiVersion": "v1", "kind": "Config", "current-context": "test",
                           "clusters": [{"name": "test", "cluster": cluster}],
                           "users": [{"name": "test", "user": {"token": self.token}}],
                           "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]})


@contextlib.contextmanager
def control_plane(directory: pathlib.Path) -> Iterator[ApiClient]:
    """Runs etcd, the API server, and the controllers that create pods."""
    port, *etcd_ports = free_ports(3)
    etcd, peer = (f"http://{HOST}:{one}" for one in etcd_ports)
    authority = tls.Authority(directory / "tls")
    key, certificate = authority.issue_server()
    client = ApiClient(port, authority.certificate)
    (directory / "tokens").write_text(f"{client.token},test,test,system:masters\n", "ascii")
    (directory / "kubeconfig").write_text(client.kubeconfig(), "utf-8")
    with contextlib.ExitStack() as running:
        def start(name: str, *flags: str) -> subprocess.Popen[bytes]:
            child = process.start([server_programs() / name, *flags], directory / f"{name}.log", attached=True)
            running.callback(child.wait)
            running.callback(child.kill)
            return child

        start("etcd", f"--data-dir={directory}/etcd", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}",
              f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
              f"--initial-cluster=default={peer}")
        server = start("kube-apiserver", f"--etcd-servers={etcd}", f"--bind-address={HOST}", f"--secure-port={port}",
                       f"--advertise-address={HOST}", "--endpoint-reconciler-type=none", "--authorization-mode=RBAC",
                       f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}",
                       f"--token-auth-file={directory}/tokens", "--service-cluster-ip-range=192.0.2.0/24",
                       f"--service-account-issuer=https://{HOST}:{port}", f"--service-account-key-file={certificate}",
                       f"--service-account-signing-key-file={key}")

        def is_ready() -> bool:
            return accepts(port) and client.send("GET", "/readyz")[0] == 200

        if not wait_until(lambda: server.poll() is not None or is_ready(), START_SECONDS, 0.3) or server.poll():
            raise Problem(f"the API server did not start:\n{process.tail(directory / 'kube-apiserver.log')}")
        start("kube-controller-manager", f"--kubeconfig={directory}/kubeconfig", "--secure-port=0",
              "--leader-elect=false", "--controllers=statefulset,job,serviceaccount",
              f"--flex-volume-plugin-dir={directory}/plugins")
        yield client
