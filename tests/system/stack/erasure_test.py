"""BOS masks one beneficiary and deletes another. After a sweep and the topics' retention, nothing has their values."""

import argparse
import json
import random
import string
import subprocess
import sys
import unittest

from stack import topics, web
from stack.base import scratch_folder, wait_until
from stack.bos import daybook_id
from stack.connect import TABLES
from stack.kafka import Options
from stack.stack import Stack
from tests.data_fault import data_fault
from tests.system.stack import live
from tests.system.traces import files_with

ARGUMENTS = argparse.Namespace()
RETENTION_S = 60
EAGER_BROKER = {"log.retention.check.interval.ms": "1000", "log.cleaner.backoff.ms": "1000",
                "log.cleaner.enable": "true"}
COMPACTED = {"cleanup.policy": "compact", "max.compaction.lag.ms": "1000", "delete.retention.ms": "600000"}

CREATE = """
v = {value!r}
made = services.create_beneficiary(
    Client.objects.first(), "N" + v, address=dict(street_name="S" + v, address_line_1="L" + v), aliases=["A" + v],
    emails=[v + "@example.org"], reference_information="R" + v,
    accounts=[dict(bank=Bank.objects.first(), account_number="1" + v, currency="EUR")] * {accounts})
print(made.pk)
"""


class ErasureTest(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(scratch_folder("erasure-"))
        cluster = ARGUMENTS.instances if ARGUMENTS.instances > 1 else 0
        self.stack = self.enterContext(Stack(folder / "stack", binaries=ARGUMENTS.binaries, cluster=cluster,
                                             broker_options=Options(extra=EAGER_BROKER), partitions=1))
        self.gateway, self.query = self.stack.find("beneficiary-gateway"), self.stack.find("beneficiary-query")
        self.services = [self.gateway, *self.stack.command_side, self.query]
        self.add_flags(self.gateway, erase_masked="true")
        for instance in self.stack.command_side:
            retention = {"cluster_retention": f"{RETENTION_S}s"} if cluster else {}
            self.add_flags(instance, events_retention=f"{RETENTION_S}s", **retention)
        self.stack.up(clients=2, beneficiaries=20)
        self.bos = self.stack.bos[0]
        self.rng = random.Random(ARGUMENTS.seed)

    @staticmethod
    def add_flags(service, **more):
        flags = service.flags
        service.flags = lambda: flags() | more

    def until(self, holds, what, seconds=120):
        self.assertTrue(wait_until(holds, seconds, 0.5), what)

    def in_bos(self, code):
        imports = ("from beneficiaries import services; from beneficiaries.models import Beneficiary; "
                   "from clients.models import Client; from core.models import Bank\n")
        return self.bos.manage("shell", "-c", imports + code)

    def read(self, key):
        return web.ask(f"http://{self.query.address('http')}/v1/beneficiaries/{daybook_id('uk', 'beneficiary', key)}")

    def create(self, accounts):
        """Returns the primary key and the value of a beneficiary that has been screened, and changed on both sides."""
        value = "".join(self.rng.choices(string.ascii_lowercase, k=14))
        key = int(self.in_bos(CREATE.format(value=value, accounts=accounts)).split()[-1])
        self.until(lambda: value.encode() in self.read(key).body, "the beneficiary did not arrive")
        url = (f"http://{self.stack.command_side[0].address('http')}/v1/beneficiaries/"
               f"{daybook_id('uk', 'beneficiary', key)}")
        self.until(lambda: web.ask(url, "PATCH", {"name": "M" + value}, headers={"If-Match": "*"}).status < 300,
                   "the change was refused")
        name = f"SELECT name FROM beneficiaries_beneficiary WHERE id = {key}"
        self.until(lambda: "M" + value in self.stack.postgres.sql(name, self.bos.database), "nothing was written back")
        return key, value

    def kcat(self, *arguments):
        return subprocess.run(["kcat", "-q", "-b", self.stack.kafka.bootstrap, "-X", "broker.address.family=v4",
                               *arguments], capture_output=True, check=True, timeout=120).stdout

    def topics_with(self, *values):
        names = [topic["topic"] for topic in json.loads(self.kcat("-L", "-J"))["topics"]]
        records = {name: self.kcat("-C", "-e", "-X", "isolation.level=read_uncommitted", "-X", "fetch.wait.max.ms=10",
                                   "-f", "%k %h %s\n", "-t", name).lower() for name in names}
        return sorted(name for name in names if any(value.encode() in records[name] for value in values))

    def sweep(self, service):
        done = subprocess.run([ARGUMENTS.tool, "erasures", service.address("admin"), "sweep"], capture_output=True,
                              text=True, check=False, timeout=300)
        print(f"--- {service.name}\n{done.stdout}{done.stderr}", file=sys.stderr)
        return done.returncode == 0

    def expire_topics(self, values):
        """Follows docs/guides/personal-data.md. Kafka compacts a segment only after a later record has closed it."""
        bootstrap = self.stack.kafka.bootstrap
        topics.change(bootstrap, alter=[f"bos.public.{table}" for table in TABLES], configuration=COMPACTED)
        topics.change(bootstrap, alter=live.COMMANDS, configuration={"retention.ms": "30000", "segment.ms": "30000"})

        def have_expired():
            self.stack.connect.snapshot_again(self.stack.sources[0])
            self.in_bos(f"Beneficiary.objects.update(reason_for_trade='{self.rng.random()}')")  # in every partition
            remaining = self.topics_with(*values)
            print(f"still in {remaining}", file=sys.stderr)
            return not remaining

        self.assertTrue(wait_until(have_expired, 5 * RETENTION_S, 5), "a topic keeps erased values")

    def test_no_file_and_no_topic_keeps_erased_values(self):
        # BOS keeps the bank accounts of a deleted beneficiary, so that one has none.
        (masked, masked_value), (deleted, deleted_value), (kept, kept_value) = map(self.create, (1, 0, 1))
        values = (masked_value, deleted_value)
        for value in values:
            self.assertLessEqual({live.COMMANDS[0], live.EVENTS[0], "bos.public.beneficiaries_alias"},
                                 set(self.topics_with(value)))
            for service in self.services:
                self.assertTrue(files_with(value, service.directory / "data"), service.name)

        self.in_bos(f"services.mask(Beneficiary.objects.get(pk={masked})); "
                    f"services.hard_delete(Beneficiary.objects.get(pk={deleted}))")
        self.until(lambda: b"*****" in self.read(masked).body and self.read(deleted).status == 404, "they are served")
        for service in self.services:
            if service in self.stack.command_side:
                self.until(lambda: json.loads(service.admin("/erasures")[1])["pending"] == 2,  # noqa: B023
                           "the erasures are not listed")
            self.until(lambda: self.sweep(service), "the sweep skips an erasure")  # noqa: B023
            for value in values:  # the directory also has the process's output
                self.assertEqual(files_with(value, service.directory), [], data_fault(f"{service.name} keeps values"))

        self.expire_topics(values)
        self.assertIn(kept_value.encode(), self.read(kept).body)
        self.assertEqual([service.trouble() for service in self.services], [""] * len(self.services))
        for instance in self.stack.command_side:
            instance.stop()
            subprocess.run([instance.binary, f"--data_dir={instance.directory / 'data'}", "--verify"], check=True)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", help="such as build/release/examples/beneficiary")
    parser.add_argument("tool", help="the program daybook")
    parser.add_argument("--instances", type=int, default=1, help="of the command side")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    _, for_unittest = parser.parse_known_args(namespace=ARGUMENTS)
    print(f"seed {ARGUMENTS.seed}", file=sys.stderr)
    unittest.main(argv=[sys.argv[0], *for_unittest], verbosity=2)
