"""Every command of `daybook` on an instance of a cluster.

    cluster_commands_test.py BENEFICIARY DAYBOOK
"""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from stack.kafka_cluster import Cluster
from tests.system.parcels import commands
from tests.system.service import Service

BENEFICIARY = DAYBOOK = ""
CLIENT = "EBPCLI000042"


def call(arguments: list[str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run([DAYBOOK, *arguments], capture_output=True, text=True, timeout=120, check=False)


class ClusterCommandsTest(unittest.TestCase):
    def test_every_command(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="daybook-cluster-commands-")
        self.addCleanup(directory.cleanup)
        folder = pathlib.Path(directory.name)
        brokers = Cluster(folder / "kafka", brokers=1)
        self.addCleanup(brokers.end)
        brokers.start()
        with Service(BENEFICIARY, str(folder / "data"), "--cluster=beneficiary.journal", "--cluster_replication=1",
                     "--partitions=2", f"--kafka_brokers={brokers.bootstrap}") as service:
            status, _, body = service.request(
                "POST", f"/v1/clients/{CLIENT}/beneficiaries",
                {"Idempotency-Key": "k", "Prefer": "wait=60", "Content-Type": "application/json"},
                json.dumps({"name": "Payee", "type": "business", "email_notification": False}), timeout=90)
            self.assertEqual(status, 201, body)
            out = folder / "out"
            out.mkdir()
            wrong = commands.run_all("clustered", {"data": f"127.0.0.1:{service.ports['admin']}", "out": str(out),
                                                   "stream": f"beneficiary/{json.loads(body)['id']}"}, call)
            self.assertEqual(wrong, [], "\n".join(wrong))


if __name__ == "__main__":
    BENEFICIARY, DAYBOOK = (os.path.abspath(binary) for binary in sys.argv[1:3])
    unittest.main(argv=sys.argv[:1], verbosity=2)
