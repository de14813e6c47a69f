"""The Helm chart refuses wrong values, and a real Kubernetes control plane creates its pods."""

import base64
import json
import pathlib
import re
import shutil
import tempfile
import unittest
from typing import Any

from stack import kubernetes
from stack.base import Problem
from tests import ROOT
from tests.needs import need_programs
from tests.repo.packaging.chart import (CHART, CONTINUOUS, NAMESPACE, RELEASE, REPOSITORY, SINGLE, from_yaml,
                                        need_helm, render)
from tests.system.service import run_program, wait_for

CORE = f"/api/v1/namespaces/{NAMESPACE}"


def manual_values(without: str = "repository:") -> dict[str, Any]:
    """Merges the manual's examples, which together use every kind of object. Backups have one destination."""
    text = (ROOT / "docs" / "operate" / "kubernetes.md").read_text("utf-8")
    examples = re.findall(r"^```yaml\n(.*?)^```", text, re.DOTALL | re.MULTILINE)
    merged: dict[str, Any] = {}
    for values in from_yaml("\n---\n".join(one for one in examples if without not in one)):
        merged |= values
    return merged


class ValuesTest(unittest.TestCase):
    def test_mistakes_are_refused_by_name(self) -> None:
        mistakes: dict[str, dict[str, Any]] = {
            "image": {"image": ""},
            "replicaCount": {"replicaCount": 3},
            "different data": {"replicas": 3},
            "kafka.brokers": {"cluster": {"journal": "j"}},
            "kafka.files": {"kafka": {"secret": "s"}},
            "--data_dir": {"settings": {"data_dir": "/tmp"}},
            "rules always apply": {"edition": 0},
            "edition from settings": {"settings": {"edition": 2027}},
            "gateway_only: true": {"program": "/usr/bin/beneficiary-gateway"},
            "would override A_CLUSTER_ZONE": {"cluster": {"journal": "j"}, "env": [{"name": "A_CLUSTER_ZONE"}]},
            "backup.instance": {"backup": {"claim": "c", "instance": 1}},
            "adminFrom": {"monitoring": {"podMonitor": True}},
            "backup.repository": {"backup": REPOSITORY | {"repository": "s3://accounts"}},
            "rcloneSecret": {"backup": REPOSITORY | {"rcloneSecret": ""}},
            "continuous needs backup.repository": {"backup": {"continuous": True}},
            "acceptTimeline needs": {"backup": {"acceptTimeline": "1f"}},
            "one destination": {"backup": REPOSITORY | {"claim": "c"}},
            "cluster's journal": {"backup": CONTINUOUS, "cluster": {"journal": "j"}, "kafka": {"brokers": "k:1"}},
            "query services": {"backup": CONTINUOUS, "settings": {"queries_only": True}},
            "and gateways": {"backup": CONTINUOUS, "independentReplicas": True},
            "have no log": {"backup": CONTINUOUS, "settings": {"gateway_only": True}},
            "value init": {"settings": {"init": True}},
            "need none": {"init": True, "settings": {"queries_only": True}},
            "same secret": {"settings": {"queries_only": True, "writes_address": "orders-0.orders-pods:9097"}},
            "clientsFrom": {"settings": {"behind_proxy": True}},
            "restoring": {"restoring": True, "replicas": 0},
        }
        for text, values in mistakes.items():
            with self.subTest(text), self.assertRaisesRegex(Problem, text):
                render(values)

    def test_only_the_sidecar_needs_a_later_kubernetes(self) -> None:
        self.assertIn("CronJob/accounts-backup", render({"backup": REPOSITORY}, "--kube-version=1.27.0"))
        self.assertNotIn("CronJob/accounts-backup", render({"backup": CONTINUOUS}, "--kube-version=1.29.0-eks-1"))
        with self.assertRaisesRegex(Problem, "Kubernetes 1.29"):
            render({"backup": CONTINUOUS}, "--kube-version=1.28.9")

    def test_a_restore_stops_the_service_and_its_backups(self) -> None:
        objects = render({"backup": CONTINUOUS | {"claim": "c"}, "restoring": True})
        pod = objects["StatefulSet/accounts"]["spec"]["template"]["spec"]
        self.assertEqual([one["name"] for one in pod.get("initContainers", []) + pod["containers"]], ["restore"])
        self.assertTrue(objects["CronJob/accounts-backup"]["spec"]["suspend"])

    def test_the_job_of_a_claim_accepts_a_timeline(self) -> None:
        job = render({"backup": {"claim": "c", "acceptTimeline": "1f"}})["CronJob/accounts-backup"]
        self.assertIn("--accept_timeline=1f", str(job))

    def test_each_kind_of_backup_confirms_a_move(self) -> None:
        for backup in ({"claim": "c"}, CONTINUOUS):
            self.assertIn("--supersede=5f0c", str(render({"backup": backup | {"supersede": "5f0c"}})))

    def test_only_init_creates_a_log_and_it_runs_no_service(self) -> None:
        values = {"replicas": 3, "cluster": {"journal": "j"}, "kafka": {"brokers": "k:1"}, "backup": {"claim": "c"}}
        usual, first = render(values), render(values | {"init": True})
        self.assertNotIn("--init", str(usual))
        [service] = usual["StatefulSet/accounts"]["spec"]["template"]["spec"]["containers"]
        pods = first["StatefulSet/accounts"]["spec"]
        [init], [waiting] = (pods["template"]["spec"][kind] for kind in ("initContainers", "containers"))
        self.assertEqual(init["args"], [*service["args"], "--init"])
        self.assertEqual((init["env"], init["volumeMounts"]), (service["env"], service["volumeMounts"]))
        self.assertEqual((pods["replicas"], waiting["command"][0]), (1, "sh"))
        self.assertTrue(first["CronJob/accounts-backup"]["spec"]["suspend"])

    def test_the_service_and_every_backup_get_the_same_secret(self) -> None:
        for backup, given in (({"claim": "c"}, ""), (REPOSITORY, ""), (CONTINUOUS | {"claim": "c"}, "ours")):
            objects = render({"backup": backup, "peerSecret": given})
            self.assertEqual("Secret/accounts-peer-secret" in objects, not given)
            job = objects["CronJob/accounts-backup"]["spec"]["jobTemplate"]
            for pod in (one["spec"]["template"]["spec"] for one in (objects["StatefulSet/accounts"], job)):
                [volume] = [one for one in pod["volumes"] if one["name"] == "peer"]
                self.assertEqual(volume["secret"]["secretName"], given or "accounts-peer-secret")
                for container in pod.get("initContainers", []) + pod["containers"]:
                    self.assertIn("--peer_secret_file=/secrets/peer/secret", container["args"])
                    self.assertIn({"name": "peer", "mountPath": "/secrets/peer", "readOnly": True},
                                  container["volumeMounts"])

    def test_every_client_of_the_admin_port_follows_its_tls(self) -> None:
        objects = render(manual_values() | {"tls": {"adminSecret": "s"}})
        service = objects["StatefulSet/accounts"]["spec"]["template"]["spec"]["containers"][0]
        self.assertIn("--admin_key_file=/secrets/admin/tls.key", service["args"])
        self.assertIn("/secrets/admin", [mount["mountPath"] for mount in service["volumeMounts"]])
        for probe in ("livenessProbe", "readinessProbe"):
            self.assertEqual(service[probe]["httpGet"]["scheme"], "HTTPS")
        monitor = objects["PodMonitor/accounts"]["spec"]["podMetricsEndpoints"][0]
        job = objects["CronJob/accounts-backup"]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
        self.assertEqual(monitor["scheme"], "https")
        self.assertLessEqual({f"https://{monitor['tlsConfig']['serverName']}:9091", "--ca_file=/admin/ca.crt"},
                             set(job["containers"][0]["args"]))
        self.assertIn({"name": "admin", "secret": {"secretName": "s", "items": [{"key": "ca.crt", "path": "ca.crt"}]}},
                      job["volumes"])

    def test_a_program_gets_only_the_settings_that_it_has(self) -> None:
        objects = render({"ports": {"http": 0, "grpc": 0}, "settings": {"in_flight_max": 2000000, "must_exist": False}})
        self.assertEqual(set(objects), {"StatefulSet/accounts", "Service/accounts-pods", "NetworkPolicy/accounts",
                                        "Secret/accounts-peer-secret"})
        self.assertEqual(objects["StatefulSet/accounts"]["spec"]["template"]["spec"]["containers"][0]["args"],
                         ["--admin_address=0.0.0.0:9091", "--data_dir=/data/service",
                          "--peer_secret_file=/secrets/peer/secret", "--shutdown_delay=10s", "--wait_for_data=true",
                          "--in_flight_max=2000000", "--must_exist=false"])

    def test_a_cluster_gets_the_zone_of_its_pod(self) -> None:
        cluster = {"cluster": {"journal": "j"}, "kafka": {"brokers": "k:1"}}
        zone = {"name": "POD_ZONE",
                "valueFrom": {"fieldRef": {"fieldPath": "metadata.labels['topology.kubernetes.io/zone']"}}}
        without_zones = cluster | {"cluster": {"journal": "j", "zoneField": ""}}
        for values, has_zone in (({}, False), (cluster, True), (without_zones, False)):
            container = render(values)["StatefulSet/accounts"]["spec"]["template"]["spec"]["containers"][0]
            self.assertEqual(container["env"][1:], [zone] * has_zone)
            self.assertEqual([one for one in container["args"] if "zone" in one],
                             ["--cluster_zone=$(POD_ZONE)"] * has_zone)

    def test_the_rules_alert_only_on_their_own_release(self) -> None:
        objects = render(manual_values())
        job = objects["PodMonitor/accounts"]["spec"]["podMetricsEndpoints"][0]["relabelings"][0]["replacement"]
        series = [f'up{{job="{job}"}}', 'up{job="daybook-other"}',
                  f'kube_cronjob_created{{namespace="{NAMESPACE}", cronjob="accounts-backup"}}']
        expected = [{"labels": f'{{alertname="{name}", job="{job}"}}', "value": 1}
                    for name in ("ProcessDown", "PodsMissing", "BackupOverdue")]
        test = {"interval": "1m", "input_series": [{"series": one, "values": "0x200"} for one in series],
                "promql_expr_test": [{"expr": "count by (alertname, job) (ALERTS)", "eval_time": "190m",
                                      "exp_samples": expected}]}
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "rules.yml").write_text(json.dumps(objects["PrometheusRule/accounts"]["spec"]), "utf-8")
        (folder / "test.yml").write_text(json.dumps({"rule_files": ["rules.yml"], "tests": [test]}), "utf-8")
        run_program("promtool", "test", "rules", folder / "test.yml")


class ControlPlaneTest(unittest.TestCase):
    def setUp(self) -> None:
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.api = self.enterContext(kubernetes.control_plane(self.home))
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        self.api.call("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE, "labels": labels}})
        for kind in ("PodMonitor", "PrometheusRule"):
            self.define_operator_kind(kind)

    def define_operator_kind(self, kind: str) -> None:
        """Stands in for the Prometheus Operator's definition, and accepts any fields."""
        group, plural = "monitoring.coreos.com", f"{kind.lower()}s"
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        spec = {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
                "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}
        self.api.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                      {"metadata": {"name": f"{plural}.{group}"}, "spec": spec})
        wait_for(lambda: plural in self.api.send("GET", f"/apis/{group}/v1")[1], f"{kind} is defined")

    def install(self, release: str, values: dict[str, Any]) -> None:
        kubernetes.helm(self.home, "upgrade", "--install", release, CHART, "--namespace", NAMESPACE, values=values)

    def pods(self, labels: dict[str, str]) -> list[str]:
        selector = ",".join(f"{name}%3D{value}" for name, value in labels.items())
        pods = self.api.call("GET", f"{CORE}/pods?labelSelector={selector}")["items"]
        return [pod["metadata"]["name"] for pod in pods]

    def start_backup(self, name: str) -> Any:
        batch = f"/apis/batch/v1/namespaces/{NAMESPACE}"
        job = self.api.call("GET", f"{batch}/cronjobs/accounts-backup")["spec"]["jobTemplate"]["spec"]
        self.api.call("POST", f"{batch}/jobs", {"metadata": {"name": name}, "spec": job})
        return job["template"]["spec"]

    def test_an_upgrade_with_the_values_of_release_0_5_works_or_names_its_step(self) -> None:
        def deploy(release: str, *flags: str, chart: pathlib.Path = CHART) -> str:
            kubernetes.helm(self.home, "upgrade", "--install", release, chart, "--namespace", NAMESPACE, *flags,
                            values=SINGLE)
            return str(self.api.call("GET", f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/{release}")["spec"])

        # That chart had two more defaults, and passed the flag to new installations.
        earlier = shutil.copytree(CHART, self.home / "earlier")
        (earlier / "templates/checks.yaml").unlink()
        for file, old, new in (("values.yaml", "\nsettings:", '\nedition: auto\nenvPrefix: ""\nsettings:'),
                               ("templates/_program.tpl", "args:\n", "args:\n  - --edition=2027\n")):
            (earlier / file).write_text((earlier / file).read_text("utf-8").replace(old, new), "utf-8")
        upgrade = ("--reuse-values", "--set=image=accounts.invalid/accounts:2")
        self.assertIn("--edition", deploy("usual", chart=earlier))
        with self.assertRaisesRegex(Problem, "Set image to a new tag"):
            deploy("usual", "--reuse-values")
        for _ in range(2):
            self.assertNotIn("edition", deploy("usual", *upgrade))
        deploy("lenient", "--set=edition=0", chart=earlier)
        with self.assertRaisesRegex(Problem, "--set edition=auto"):
            deploy("lenient", *upgrade)
        self.assertNotIn("edition", deploy("lenient", *upgrade, "--set=edition=auto"))

    def test_a_plaintext_cluster_rolls_twice_and_keeps_its_secret(self) -> None:
        values = SINGLE | {"replicas": 2, "cluster": {"journal": "j"}, "kafka": {"brokers": "k:1"}}
        earlier = shutil.copytree(CHART, self.home / "earlier")
        (earlier / "templates/peer-secret.yaml").unlink()
        helpers = earlier / "templates/_helpers.tpl"
        helpers.write_text(re.sub("peer_secret_file: .*\n", "", helpers.read_text("utf-8")), "utf-8")
        kubernetes.helm(self.home, "install", RELEASE, earlier, "--namespace", NAMESPACE, values=values)
        pods = f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/{RELEASE}"
        wait_for(lambda: self.api.call("GET", pods)["status"]["replicas"] == 2, "the earlier release has pods")
        with self.assertRaisesRegex(Problem, "accept_peers_without_secret=true"):
            self.install(RELEASE, values)
        self.install(RELEASE, values | {"settings": {"accept_peers_without_secret": True}})
        secret = self.api.call("GET", f"{CORE}/secrets/accounts-peer-secret")["data"]
        self.assertEqual(len(base64.b64decode(secret["secret"])), 48)
        self.install(RELEASE, values)
        self.assertEqual(self.api.call("GET", f"{CORE}/secrets/accounts-peer-secret")["data"], secret)

    def test_a_restricted_namespace_admits_a_single_service_and_a_cluster(self) -> None:
        self.install("single", SINGLE)
        secured = SINGLE | {"backup": CONTINUOUS | {"claim": "c"}, "tls": {"adminSecret": "s"}}
        self.install("followed", secured)
        self.install("new", secured | {"init": True})
        self.install("restored", secured | {"restoring": True})
        self.install(RELEASE, manual_values(without="claim:"))
        self.start_backup("remote")
        self.install(RELEASE, manual_values())
        backup = self.start_backup("local")
        wait_for(lambda: len(self.pods({})) == 9, "seven instances and two backups have pods")
        sidecar = self.api.call("GET", f"{CORE}/pods/followed-0")["spec"]["initContainers"][0]
        self.assertEqual(sidecar["restartPolicy"], "Always")

        clients, peers = (self.api.call("GET", f"{CORE}/services/{name}")["spec"]
                          for name in ("accounts", "accounts-pods"))
        budget = self.api.call("GET", f"/apis/policy/v1/namespaces/{NAMESPACE}/poddisruptionbudgets/accounts")["spec"]
        for selector in (clients["selector"], peers["selector"], budget["selector"]["matchLabels"]):
            self.assertEqual(self.pods(selector), ["accounts-0", "accounts-1", "accounts-2"])
        self.assertEqual({port["targetPort"] for port in clients["ports"]}, {"http", "grpc"})
        self.assertTrue(peers["publishNotReadyAddresses"])

        first = self.api.call("GET", f"{CORE}/pods/accounts-0")["spec"]
        self.assertFalse(first["enableServiceLinks"])
        self.assertEqual({one["topologyKey"]: one["whenUnsatisfiable"] for one in first["topologySpreadConstraints"]},
                         {"kubernetes.io/hostname": "ScheduleAnyway", "topology.kubernetes.io/zone": "DoNotSchedule"})
        self.assertIn(backup["volumes"][0], first["volumes"])
        self.assertIn(f"{first['hostname']}.{first['subdomain']}.{NAMESPACE}.svc.cluster.local:9091",
                      backup["containers"][0]["args"])
        beside = backup["affinity"]["podAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"][0]
        self.assertEqual(self.pods(beside["labelSelector"]["matchLabels"]), ["accounts-0"])

        self.install(RELEASE, manual_values() | {"replicas": 4, "image": "accounts.invalid/accounts:2"})
        wait_for(lambda: "accounts-3" in self.pods({}), "an upgrade adds a pod")
        self.install(RELEASE, manual_values() | {"replicas": 0})
        wait_for(lambda: not self.pods(clients["selector"]), "the pods are removed, as for a restore")


if __name__ == "__main__":
    need_helm()
    need_programs("promtool", "openssl")
    unittest.main(verbosity=2)
