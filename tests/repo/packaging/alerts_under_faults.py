"""A real Prometheus with the chart's rules is silent for a healthy accounts cluster, and alerts on each fault.

Each pod has a network namespace, so it keeps its rendered addresses and its DNS name. The rules' durations are shorter.
"""

import argparse
import contextlib
import json
import os
import pathlib
import random
import sys
import tempfile
import threading
import uuid
from collections.abc import Iterator
from typing import Any
from unittest import mock

from examples.accounts.demo.partner import Faults, Partner
from stack import kafka, process, tls, web
from stack.base import HOST, say, wait_until
from tests.needs import need_programs
from tests.repo.packaging.chart import need_helm, render
from tests.repo.packaging.pods import POD_DOMAIN, Pod, cluster_values, renew_certificate
from tests.system.cluster.network import Machine, Network, isolate
from tests.system.service import run_program
from tests.system.stack.monitoring import Prometheus, shortened
from tests.system.stack.parts import Disk

SPEED = 20
SILENT_SECONDS = 45
ACCEPT = "--accept_inconsistent"
PATIENCE_SECONDS = 240
PARTNER_PORT = 8000
BROKER_PORT = 9092


class NetworkedPod(Pod):
    machine: Machine
    host: str

    def address(self, port: str) -> str:
        return next(f"{self.host}:{one['containerPort']}" for one in self.container["ports"] if one["name"] == port)

    def relocate(self, argument: str) -> str:
        return argument

    def start(self) -> None:
        with self.machine.entered():
            super().start()


class ChartPrometheus(Prometheus):
    def prepare(self) -> None:
        objects = self.services[0].objects
        rules = json.dumps(objects["PrometheusRule/accounts"]["spec"]).replace('"for": "', "for: ")
        rules = shortened(rules, self.factor).replace("for: ", '"for": "')
        (self.directory / "alerts.yml").write_text(rules, "utf-8")
        endpoint = objects["PodMonitor/accounts"]["spec"]["podMetricsEndpoints"][0]
        job = {"job_name": endpoint["relabelings"][0]["replacement"],
               "static_configs": [{"targets": [pod.address(endpoint["port"]) for pod in self.services]}]}
        settings = {"global": {"scrape_interval": "2s", "evaluation_interval": "1s"}, "rule_files": ["alerts.yml"],
                    "scrape_configs": [job]}
        (self.directory / "prometheus.yml").write_text(json.dumps(settings), "utf-8")


class Run:
    def __init__(self, options: argparse.Namespace, cleanup: contextlib.ExitStack) -> None:
        self.options = options
        self.cleanup = cleanup
        self.volumes = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        here, machines = isolate(), [Machine(number) for number in (2, 3, 4)]
        self.to_clients, self.to_broker, self.to_peers = (Network(number, [here, *machines]) for number in (1, 2, 3))
        self.here = here
        self.addresses = ",".join(f"IP:{self.to_clients.address(machine)}" for machine in machines)
        self.renew()
        values = cluster_values(self.start_broker(), f"http://{HOST}:{PARTNER_PORT}")
        values |= {"monitoring": {"podMonitor": True, "prometheusRule": True}, "networkPolicy": {"enabled": False}}
        self.partners: list[Partner] = []
        self.disks: dict[Pod, Disk] = {}
        self.pods = [self.add_pod(render(values), number, machine) for number, machine in enumerate(machines)]
        self.pods[0].init(render(values | {"init": True}))
        self.victim = random.Random(options.seed).choice(self.pods)
        hosts = "".join(f"{self.to_peers.address(pod.machine)} {pod.name}.{POD_DOMAIN}\n" for pod in self.pods)
        (self.volumes / "hosts").write_text(f"{HOST} localhost\n{hosts}", "ascii")
        run_program("mount", "--bind", self.volumes / "hosts", "/etc/hosts")  # only in this mount namespace
        self.prometheus = ChartPrometheus(self.volumes / "prometheus", self.pods, SPEED)
        cleanup.callback(self.prometheus.remove)
        self.done = threading.Event()
        cleanup.callback(self.done.set)

    def start_broker(self) -> str:
        address = f"{self.to_broker.address(self.here)}:{BROKER_PORT}"
        listeners = {"listeners": f"PLAINTEXT://:{BROKER_PORT},CONTROLLER://{HOST}:{BROKER_PORT + 1}",
                     "advertised.listeners": f"PLAINTEXT://{address}"}
        broker = kafka.Broker(self.volumes / "kafka", kafka.Options(extra=listeners))
        broker.use_ports(BROKER_PORT, BROKER_PORT + 1)
        self.cleanup.callback(broker.remove)
        broker.start()
        return address

    def add_pod(self, objects: dict[str, Any], number: int, machine: Machine) -> NetworkedPod:
        pod = NetworkedPod(objects, number, self.options.accounts, self.volumes)
        pod.machine, pod.host = machine, self.to_clients.address(machine)
        with machine.entered():
            self.partners.append(self.cleanup.enter_context(contextlib.closing(Partner(PARTNER_PORT))))
        self.disks[pod] = Disk(self.volumes / f"data-{pod.name}")
        self.cleanup.callback(self.disks[pod].unmount)
        self.cleanup.callback(pod.kill)
        return pod

    def renew(self, domain: str = POD_DOMAIN) -> None:
        renew_certificate(self.volumes, f"subjectAltName=DNS:*.{domain},{self.addresses}")

    def call(self, pod: Pod) -> None:
        while not self.done.wait(0.3):
            pod.create_account(uuid.uuid4().hex)

    def describe(self) -> str:
        pods = [f"{pod.name}: {web.ask('http://' + pod.address('admin') + '/readyz')}\n{process.tail(pod.log, 8)}"
                for pod in self.pods]
        return "\n".join([f"firing: {self.prometheus.firing()}", *pods])

    def expect(self, *alerts: str) -> None:
        for alert in alerts:
            fires = wait_until(lambda alert=alert: alert in self.prometheus.firing(), PATIENCE_SECONDS, 0.5)
            assert fires, f"{alert} does not fire; {self.describe()}"
        say(f"firing: {sorted(self.prometheus.firing())}")

    def is_healthy(self) -> bool:
        """Also restarts the pods that have exited, as the kubelet would."""
        for pod in self.pods:
            if pod.child is None or pod.child.poll() is not None:
                pod.start()
        leading = all(pod.probe("readiness") == 200 and pod.metric("cluster_owned_partitions") for pod in self.pods)
        return leading and not self.prometheus.query("ALERTS")

    @contextlib.contextmanager
    def step(self, name: str) -> Iterator[None]:
        say(name)
        yield
        assert wait_until(self.is_healthy, PATIENCE_SECONDS, 1), f"no recovery after {name}; {self.describe()}"

    def check_healthy_cluster(self) -> None:
        with self.step("the start"):
            self.prometheus.start()
        with self.step("a healthy cluster under load, with a backup"):
            for pod in self.pods:
                threading.Thread(target=self.call, args=(pod,), daemon=True).start()
            self.pods[0].back_up(self.options.tool)
            assert not wait_until(self.prometheus.firing, SILENT_SECONDS, 0.5), self.describe()

    def check_callers_and_partners(self) -> None:
        with self.step("a subscriber stops"):
            self.victim.request("GET", "/events?name=audit&wait=0")
            for _ in range(400):
                self.victim.create_account(uuid.uuid4().hex)
            self.expect("SubscriberLags")
            self.victim.stop()
        with self.step("the partner is down"), contextlib.ExitStack() as faults:
            for partner in self.partners:
                faults.enter_context(mock.patch.object(partner, "faults", Faults(down=1)))
            self.expect("CallsFail", "SagasStuck")

    def check_network(self) -> None:
        with self.step("one instance loses Kafka"), self.to_broker.cut(self.victim.machine):
            self.expect("InstanceIsolated", "DoesNotFollow", "HttpRequestsFail")
        with self.step("one instance loses its peers"), self.to_peers.cut(self.victim.machine):
            self.expect("InstanceIsolated", "PartitionWithoutOwner")
        with self.step("a backup and a start while Kafka is away"):
            with self.to_broker.cut(self.here):
                assert "possibly inconsistent" in self.pods[0].back_up(self.options.tool, ACCEPT)
                self.pods[1].kill()
                self.pods[1].start()
                self.expect("DoesNotFollow", "BackupInconsistent", "SlowStart")
            assert wait_until(lambda: "everything acknowledged" in self.pods[0].back_up(self.options.tool, ACCEPT),
                              PATIENCE_SECONDS, 2)

    def check_certificates(self) -> None:
        with self.step("a certificate is about to expire"):
            with mock.patch.object(tls, "DAYS", "1"):
                self.renew()
            self.expect("CertificateExpiresSoon")
            self.renew()
        with self.step("a renewed certificate has the wrong name, and a pod restarts with it"):
            self.renew("other.invalid")
            self.expect("CredentialsNotRenewed")
            self.victim.stop()
            self.victim.start()
            self.expect("ProcessDown", "PodsMissing")
            self.renew()

    def check_disk(self) -> None:
        with self.step("a disk is full"):
            self.disks[self.victim].fill()
            self.expect("DiskAlmostFull")
            self.disks[self.victim].make_room()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("accounts")
    parser.add_argument("tool")
    parser.add_argument("--seed", type=int, default=0, help="chooses the instance that suffers the faults")
    options = parser.parse_args()
    if os.environ.get("DAYBOOK_UNSHARED_PID") != str(os.getpid()):
        need_programs("prometheus", "unshare", "ip")
        need_helm()
        kafka.formatted()  # downloads need the real network
        kafka.archive()
        unshare = ["unshare", "--mount", "--propagation=private", *(["--map-root-user"] if os.geteuid() else [])]
        os.environ["DAYBOOK_UNSHARED_PID"] = str(os.getpid())
        os.execvp("unshare", [*unshare, sys.executable, *sys.orig_argv[1:]])
    with contextlib.ExitStack() as cleanup:
        run = Run(options, cleanup)
        run.check_healthy_cluster()
        run.check_network()
        run.check_certificates()
        run.check_disk()
        run.check_callers_and_partners()


if __name__ == "__main__":
    main()
