"""`daybook backup` of a service that takes as many writes as it can, and what `daybook restore` makes of it.

    backup_test.py PARCELS DAYBOOK
"""

import base64
import contextlib
import http.client
import json
import os
import subprocess
import threading
import time

from tests.data_fault import data_fault
from tests.system.parcels import case

WRITERS = 4
BATCH = 50
PARTITIONS = 2


class Load:
    """Writers that send batches until they are told to end. `acknowledged` has, for each parcel, its path, its place in
    the logs, and when the answer came."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.acknowledged: list[tuple[str, int, int, float]] = []
        self.stopping = threading.Event()
        self.errors: list[str] = []
        self.threads = [threading.Thread(target=self._run, args=(n,), daemon=True) for n in range(WRITERS)]
        for thread in self.threads:
            thread.start()

    def _run(self, writer: int) -> None:
        with contextlib.closing(http.client.HTTPConnection(self.address, timeout=60)) as connection:
            self._send(writer, connection)

    def _send(self, writer: int, connection: http.client.HTTPConnection) -> None:
        count = 0
        while not self.stopping.is_set():
            requests = [{"method": "POST", "path": f"/clients/C{writer}/parcels", "body": {"to": "Riga"},
                         "headers": {"Idempotency-Key": f"{writer}-{count}-{n}"}} for n in range(BATCH)]
            count += 1
            connection.request("POST", "/operations:batch", json.dumps({"requests": requests}),
                               {"Content-Type": "application/json"})
            answer = connection.getresponse()
            body = answer.read().decode()
            now = time.time()
            if answer.status != 200:
                self.errors.append(body)
                return
            for one in json.loads(body)["responses"]:
                if one["status"] != 202:
                    self.errors.append(str(one))
                    return
                token = base64.urlsafe_b64decode(one["headers"]["Consistency-Token"] + "==").decode()
                partition, position = (int(number) for number in token.split(":")[2:4])
                self.acknowledged.append((one["body"]["resource"], partition, position, now))

    def wait_for_more(self, parcels: int) -> None:
        end = len(self.acknowledged) + parcels
        while len(self.acknowledged) < end and not self.errors:
            time.sleep(0.01)

    def join(self) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join()


class BackupTest(case.ParcelsCase):
    def back_up(self, folder: str) -> dict[str, object]:
        answer = json.loads(self.daybook("backup", self.admin, folder, "--json"))
        assert isinstance(answer, dict)
        return answer

    def check(self, ends: list[int], taken_at: float, load: Load) -> None:
        """Every command up to the position of the backup is there, and none behind it."""
        there = 0
        with contextlib.closing(http.client.HTTPConnection(self.rest, timeout=60)) as connection:
            for path, partition, position, at in load.acknowledged:
                is_in = position <= ends[partition]
                if at < taken_at:
                    self.assertTrue(is_in, data_fault(f"{path} was acknowledged before the backup, and is not in it"))
                connection.request("GET", path)
                answer = connection.getresponse()
                answer.read()
                self.assertEqual(answer.status, 200 if is_in else 404, data_fault(f"{path} at {partition}:{position}"))
                there += is_in
        self.assertEqual(there, sum(ends), "each parcel is one event")

    def test_a_backup_under_load_has_every_command_before_it_and_none_after_it(self) -> None:
        self.start(1, f"--partitions={PARTITIONS}")
        load = Load(self.rest)
        load.wait_for_more(3000)
        backups = os.path.join(self.folder, "backups")
        self.back_up(backups)
        load.wait_for_more(500)
        before = time.time()
        made = self.back_up(backups)
        load.wait_for_more(500)
        load.join()
        self.assertEqual(load.errors, [])
        self.assertEqual(os.listdir(os.path.join(self.data_dir, "checkpoints")), [], "nothing is left of the backup")
        logs = made["logs"]
        assert isinstance(logs, list)
        ends = [log["position"] for log in logs]
        self.assertEqual(len(ends), PARTITIONS)

        self.data_dir = os.path.join(self.folder, "restored")
        self.assertIn(f"Start the service with --data_dir={self.data_dir} --partitions={PARTITIONS}\n",
                      self.daybook("restore", backups, self.data_dir))
        self.assertNotIn("secret", self.daybook("inspect", self.data_dir))
        self.start(1, f"--partitions={PARTITIONS}", "--must_exist")
        while self.send("GET", "/clients/C0/parcels")[0] == 503:  # the read models are a little behind the logs
            time.sleep(0.01)
        while '"lag_events":0,' not in self.daybook("models", f"--admin={self.admin}", "--json"):
            time.sleep(0.01)
        self.check(ends, before, load)
        self.kill()
        verified = subprocess.run([self.PARCELS, "1", "--verify", f"--data_dir={self.data_dir}"], capture_output=True,
                                  text=True, timeout=120, check=False)
        self.assertEqual(verified.returncode, 0, "its read models equal a rebuild: " + verified.stdout)


if __name__ == "__main__":
    case.main()
