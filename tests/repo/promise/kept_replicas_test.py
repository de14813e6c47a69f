"""Today's `accounts` continues the clusters that earlier releases ran with --copies=2, and imports their backups.

The open sagas are undoing their steps, which have no timeout, so the date does not matter.

Run by ctest; by hand: kept_replicas_test.py ACCOUNTS DAYBOOK
"""

import concurrent.futures
import contextlib
import json
import shutil
import sys
import unittest

from examples.accounts.demo.partner import Faults
from tests.data_fault import data_fault
from tests.repo.promise import kept
from tests.repo.promise.keyed_partner import KeyedPartner
from tests.system.service import Service

ACCOUNTS = DAYBOOK = ""


def flags_for(journal, broker, partner):
    return (f"--cluster={journal}", "--cluster_replication=1", "--cluster_partitions=4", "--copies=2",
            f"--kafka_brokers={broker.bootstrap}", f"--outcome_retention={kept.OUTCOME_RETENTION}",
            f"--validator_url={partner.url}", f"--bank_url={partner.url}", "--open_access")


class ReplicasTest(kept.KeptTest):
    def use_journal(self, journal):
        self.partner = self.enterContext(contextlib.closing(KeyedPartner()))
        self.flags = flags_for(journal, self.broker, self.partner)

    def start(self, *names):
        """Starts them together, because each one needs the others' partitions."""

        def start_one(name):
            return self.enterContext(Service(ACCOUNTS, self.folder / name, *self.flags, "--erasure_sweep=24h",
                                             f"--erasure_register={self.folder / name}.register"))

        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(start_one, names))

    def create(self, instance, key):
        body = json.dumps({"client_id": "c1", "holder": key, "email": f"{key}@example.com"})
        status, _, text = instance.request("POST", "/accounts", {"Idempotency-Key": key}, body, timeout=90)
        self.assertLess(status, 300, text)
        return text.decode()

    def assert_as_kept(self, instances):
        self.assert_eventually(lambda: kept.is_settled(instances, 4), True)
        for instance in instances:
            self.assert_answers(instance, self.answers, at_least=34)
            events = self.get(instance, f"/events?wait=0&after={self.facts['cursor']}")["events"]
            self.assertEqual([event["id"] for event in events], self.facts["events_after_cursor"],
                             data_fault("the kept cursor skips or repeats events"))
        self.assertIn(self.facts["accounts"]["kept-key-0"], self.create(instances[-1], "kept-key-0"),
                      data_fault("a kept key is forgotten"))

    def assert_open_work_finishes(self, instances):
        def effects():
            records = self.partner.records()
            return {name: records[key].effects for name, key in self.facts["accounts"].items() if key in records}

        def states_after_a_sweep():
            self.sweep(instances[0])
            erasures = self.get(instances[0], "/erasures", edge="admin")["erasures"]
            return [erasure["state"] for erasure in erasures if erasure["stream"].startswith("account/")]

        self.partner.faults = Faults()
        self.assert_eventually(effects, self.facts["remaining_calls"])
        self.assertLessEqual(set(self.facts["pending_keys"]), {key for _, key in self.partner.calls.copy()},
                             data_fault("a pending call has another key"))
        self.assert_eventually(states_after_a_sweep, ["swept"] * 2)
        self.create(instances[-1], "later")
        self.assert_eventually(lambda: b'"later"' in instances[0].request("GET", "/accounts?q=later")[2], True)
        for instance in instances:
            instance.kill()
        for instance in instances:
            self.run_tool(DAYBOOK, "verify", instance.data_dir)

    def test_release_4(self):
        self.assert_the_instances_a_new_instance_and_the_backup_continue("0.4.0/cluster")

    def test_release_5(self):
        self.assert_the_instances_a_new_instance_and_the_backup_continue("0.5.0/replicas")

    def assert_the_instances_a_new_instance_and_the_backup_continue(self, name):
        self.facts, self.answers = kept.facts_of(name), kept.lines_of(f"{name}/answers.ndjson.gz")
        self.folder = self.unpack(f"{name}/data.tar.xz")
        for port in self.facts["former_ports"]:
            self.reserve(port)
        self.broker = self.start_broker(self.folder / "kafka")
        shutil.copy(self.folder / "a0.register", self.folder / "imported.register")

        self.use_journal("accounts.journal")
        instances = self.start("a0", "a1", "a2")
        self.assert_as_kept(instances)
        instances += self.start("empty")
        self.assert_as_kept(instances)
        self.assert_open_work_finishes(instances)

        self.use_journal("second.journal")
        self.run_tool(ACCOUNTS, *self.flags, f"--data_dir={self.folder}/imported",
                      f"--cluster_import={next(self.folder.glob('backups/2*'))}")
        instances = self.start("imported", "peer")
        self.assert_as_kept(instances)
        self.assert_open_work_finishes(instances)


if __name__ == "__main__":
    ACCOUNTS, DAYBOOK = sys.argv[1:3]
    del sys.argv[1:3]
    unittest.main(verbosity=2)
