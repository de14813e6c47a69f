"""The chart's arguments, probes and backup command work, and a rolling restart fails no request.

usage: pods_test.py ACCOUNTS DAYBOOK
"""

import concurrent.futures
import pathlib
import random
import re
import ssl
import sys
import tempfile
import threading
import time
import unittest
import uuid
from typing import Any

from examples.accounts.demo.partner import Partner
from stack import process
from stack.base import HOST
from stack.kafka import Broker
from tests.data_fault import data_fault
from tests.needs import need_programs
from tests.repo.packaging.chart import CONTINUOUS, REPOSITORY, need_helm, render
from tests.repo.packaging.pods import Pod, cluster_values, renew_certificate
from tests.system.service import run_program, wait_for

CALLERS = 4
# How long a load balancer keeps using a pod after its SIGTERM.
REMOVAL_SECONDS = 1


class PodsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.volumes = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        broker, partner = Broker(self.volumes / "kafka"), Partner()
        self.addCleanup(broker.remove)
        self.addCleanup(partner.close)
        self.values = cluster_values(broker.start().bootstrap, partner.url)
        renew_certificate(self.volumes)
        self.routed_until: dict[Pod, float] = {}
        self.acknowledged: list[str] = []
        self.failures: list[str] = []
        self.done = threading.Event()

    def start(self, objects: dict[str, Any], number: int) -> Pod:
        pod = Pod(objects, number, ACCOUNTS, self.volumes)
        self.addCleanup(pod.kill)
        pod.start()
        return pod

    def route_when_ready(self, pod: Pod) -> None:
        def is_ready() -> bool:
            assert pod.child and pod.child.poll() is None, process.tail(pod.log)
            self.assertIn(pod.probe("liveness"), (0, 200))
            return pod.probe("readiness") == 200

        wait_for(is_ready, f"{pod.name} is ready")
        self.assertEqual(pod.probe("liveness"), 200)
        self.routed_until[pod] = float("inf")

    def call(self) -> None:
        while not self.done.wait(0.02):
            pod = random.choice([one for one, until in self.routed_until.items() if time.monotonic() < until])
            holder = uuid.uuid4().hex
            responses = [pod.create_account(holder)]
            if 200 <= responses[0].status < 300:
                self.acknowledged.append(holder)
            if time.monotonic() < self.routed_until[pod]:
                responses.append(pod.request("GET", "/accounts?limit=1"))
            self.failures.extend([f"{pod.name}: {one}" for one in responses if not 200 <= one.status < 300])

    def wait_for_writes(self) -> None:
        goal = len(self.acknowledged) + 50
        wait_for(lambda: len(self.acknowledged) >= goal or self.failures, "writes succeed")

    def restart(self, pod: Pod) -> None:
        self.routed_until[pod] = time.monotonic() + REMOVAL_SECONDS
        self.assertEqual(pod.stop(), 0, process.tail(pod.log))
        pod.start()
        self.route_when_ready(pod)
        self.wait_for_writes()

    def restore_as_single_instance(self) -> Pod:
        run_program(TOOL, "restore", self.volumes / "backups/accounts", self.volumes / "data-accounts-9/service")
        settings = {name: value for name, value in self.values["settings"].items() if not name.startswith("cluster")}
        settings |= {"leave_cluster": True, "partitions": 3}
        pod = self.start(render({"tls": self.values["tls"], "settings": settings}), 9)
        self.route_when_ready(pod)
        return pod

    def test_a_backup_and_a_rolling_restart_with_new_certificates_fail_no_request(self) -> None:
        objects = render(self.values)
        Pod(objects, 0, ACCOUNTS, self.volumes).init(render(self.values | {"init": True}))
        pods = [self.start(objects, number) for number in range(3)]
        for pod in pods:
            self.route_when_ready(pod)
        wait_for(lambda: all(pod.metric("cluster_owned_partitions") == 1 for pod in pods), "each pod leads")
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(CALLERS))
        self.addCleanup(self.done.set)
        callers = [pool.submit(self.call) for _ in range(CALLERS)]
        self.wait_for_writes()

        before_backup = set(self.acknowledged)
        self.assertNotIn("Warning", pods[0].back_up(TOOL))
        certificate = renew_certificate(self.volumes)
        for pod in reversed(pods):
            self.restart(pod)
        self.done.set()
        for caller in callers:
            caller.result()

        print(f"{len(self.acknowledged)} writes were acknowledged")
        self.assertEqual(self.failures, [])
        wait_for(lambda: all(pod.holders() == set(self.acknowledged) for pod in pods), "every pod has every write")
        served = {ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate((HOST, pod.ports["http"]))) for pod in pods}
        self.assertEqual(served, {certificate})
        missing = before_backup - self.restore_as_single_instance().holders()
        self.assertFalse(missing, data_fault("the backup lacks writes that were acknowledged before it"))


class RepositoryTest(unittest.TestCase):
    def setUp(self) -> None:
        self.volumes = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        renew_certificate(self.volumes)
        (self.volumes / "rclone").mkdir()
        (self.volumes / "rclone/rclone.conf").write_text(f"[vault]\ntype=alias\nremote={self.volumes}/s3\n", "utf-8")
        partner = Partner()
        self.addCleanup(partner.close)
        self.values = {"tls": {"secret": "certificate"}, "shutdownDelaySeconds": 0,
                       "settings": {"open_access": True, "validator_url": partner.url, "bank_url": partner.url}}

    def pod(self, **values: Any) -> Pod:
        pod = Pod(render(self.values | values), 0, ACCOUNTS, self.volumes)
        self.addCleanup(pod.kill)
        return pod

    def test_the_sidecar_uploads_the_last_write_and_the_job_continues_after_a_restore(self) -> None:
        pod = self.pod(backup=CONTINUOUS | {"init": True})
        pod.init(render(self.values | {"init": True}))
        sidecar = self.enterContext(pod.start_sidecar(TOOL))
        self.addCleanup(sidecar.kill)
        pod.start()
        wait_for(lambda: pod.probe("readiness") == 200 and pod.metric("backup_lag_seconds") == 0, "a base is stored")
        self.assertLess(pod.create_account("last").status, 300)
        self.assertEqual(pod.stop(), 0, process.tail(pod.log))
        sidecar.terminate()
        self.assertEqual(sidecar.wait(30), 0, process.tail(pod.log))

        restoring = self.pod(backup=CONTINUOUS, restoring=True)
        restoring.execute("rm", "--recursive", "/data/service")
        restoring.execute(TOOL, "restore", "rclone:vault:accounts", "/data/service")
        pod = self.pod(backup=REPOSITORY)
        pod.start()
        wait_for(lambda: pod.probe("readiness") == 200 and pod.holders() == {"last"}, "the last write is restored")
        with self.assertRaises(AssertionError) as refusal:
            pod.back_up(TOOL)
        [timeline] = re.findall(r"--accept_timeline=(\w+)", str(refusal.exception))
        pod.objects = render(self.values | {"backup": REPOSITORY | {"acceptTimeline": timeline}})
        pod.back_up(TOOL)


if __name__ == "__main__":
    ACCOUNTS, TOOL = sys.argv[1:3]
    need_helm()
    need_programs("rclone")
    unittest.main(argv=sys.argv[:1], verbosity=2)
