"""Erasures and responses survive a lost machine, and mistakes are refused."""

import contextlib
import json
import os
import subprocess
import uuid
from unittest import mock

from examples.accounts.demo.partner import Partner
from tests.data_fault import data_fault
from tests.system.backups.case import BackupCase, now
from tests.system.service import Service, run_program

STAFF = {"X-Caller-Identity": "staff", "Prefer": "wait=30"}


class AccountsTest(BackupCase):
    def setUp(self):
        super().setUp()
        self.partner = self.enterContext(contextlib.closing(Partner()))
        self.register = self.folder / "register"
        self.start()

    def start(self):
        self.service = self.enterContext(Service(
            self.given.accounts, self.data, "--partitions=2", "--continuous_backup", "--open_access",
            f"--erasure_register={self.register}", f"--validator_url={self.partner.url}",
            f"--bank_url={self.partner.url}", until=Service.SERVING))
        self.until(lambda: self.service.request("GET", "/readyz?exclude=erasures", edge="admin")[0] == 200, "not ready")

    def post(self, path, body=None):
        """Equal requests have the same idempotency key."""
        text = json.dumps(body or {})
        key = {"Idempotency-Key": str(uuid.uuid5(uuid.NAMESPACE_URL, path + text))}
        status, _, response = self.service.request("POST", path, STAFF | key, text)
        return status, response.decode()

    def create(self, holder):
        return self.post("/accounts", {"client_id": "acme", "holder": holder, "email": f"{holder}@example.com"})

    def get(self, path, **headers):
        return self.service.request("GET", path, STAFF | headers)[2].decode()

    def erase(self, path):
        self.until(lambda: "STATUS_VALIDATED" in self.get(path), "the account is not validated")
        for verb in ("deactivate", "forget"):
            self.assertLess(self.post(f"{path}:{verb}")[0], 300)

    def checkpoints(self):
        return sum("the stores were copied" in line for line in list(self.service.lines))

    def objects(self):
        return run_program("rclone", "lsf", "--recursive", self.repository.removeprefix("rclone:")).stdout

    def test_a_restore_to_before_an_erasure_withholds_the_person(self):
        self.follow("--init")
        self.await_protection()
        created = {holder: self.create(holder) for holder in ("stays", "leaves")}
        path = f"/accounts/{json.loads(created['leaves'][1])['id']}"
        self.until(lambda: "STATUS_VALIDATED" in self.get(path), "the account is not validated")
        before = now()
        self.erase(path)
        self.await_protection()
        self.lose_machine()
        self.register.unlink()

        restore = ("restore", self.repository, self.data, f"--before={before}")
        self.assertIn(f"--erasure_register={self.register}", self.refusal(*restore))
        unfinished = run_program(self.given.accounts, f"--data_dir={self.data}", "--open_access", code=1)
        self.assertIn("daybook restore", unfinished.stderr)
        self.daybook(*restore, f"--erasure_register={self.register}")
        self.start()
        self.until(lambda: "stays" in self.get("/accounts", Prefer="handling=lenient"), "the other one is not listed")
        self.assertEqual(json.loads(self.get("/accounts"))["status"], 503, "the list lacks a row")
        served = [self.get(path), self.get("/accounts", Prefer="handling=lenient"), self.create("leaves")]
        self.assertNotIn("leaves", str(served), data_fault("erased data is served"))
        retried = [(status, json.loads(body)["id"]) for status, body in (created["stays"], self.create("stays"))]
        self.assertEqual(*retried, data_fault("a retry has another outcome"))

    def test_an_idle_service_uploads_nothing(self):
        self.follow("--init", "--base_every=100ms")
        self.until(lambda: self.lag() == 0, "the base is not stored")
        self.assertIn("already", self.refusal("backup", self.admin, self.repository, "--follow"))
        objects, checkpoints = self.objects(), self.checkpoints()
        self.until(lambda: self.checkpoints() >= checkpoints + 2, "no base backup is due")
        self.assertEqual(self.objects(), objects)

    def test_the_lag_survives_a_restart(self):
        self.follow("--init")
        self.await_protection()
        self.follower.stop()
        self.create("stays")
        acknowledged = now()
        for end in (Service.kill, Service.stop):
            end(self.service)
            self.start()
            self.assertLess(self.protected_until(), acknowledged)

    def test_damage_under_encryption_is_named_and_prevents_no_new_backup(self):
        self.follow("--init")
        self.await_protection()
        path = f"/accounts/{json.loads(self.create('leaves')[1])['id']}"
        self.erase(path)
        self.await_protection()
        self.follower.stop()
        damaged = [max(name for name in self.objects().split() if name.startswith(kind))
                   for kind in ("erasures/", "segments/")]
        (self.folder / "noise").write_bytes(self.random.randbytes(500))
        for name in damaged:
            stored = run_program("rclone", "backend", "encode", "vault:", f"{self.repository.split(':')[2]}/{name}")
            run_program("rclone", "copyto", self.folder / "noise", f"s3:backups/{stored.stdout.strip()}")
        faults = run_program(self.given.tool, "verify", self.repository, code=1).stdout
        for name in damaged:
            self.assertIn(f"{name} is damaged", faults)
        self.daybook("backup", self.admin, self.repository)
        self.daybook("restore", self.repository, self.folder / "restored", f"--erasure_register={self.folder}/new")
        self.assertEqual((self.folder / "new").read_text(), self.register.read_text())

    def test_a_follower_that_stops_without_a_backup_fails(self):
        with subprocess.Popen([self.given.tool, "backup", self.admin, self.repository, "--follow", "--retry_refusals"],
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as follower:
            first = follower.stdout.readline()
            follower.terminate()
            self.assertIn("--init", first)
            self.assertIn("the last writes are not backed up", follower.stderr.read())
        self.assertEqual(follower.returncode, 1)

    def test_a_wrong_password_and_a_missing_rclone_are_explained(self):
        backup = ("backup", self.admin, self.repository)
        self.assertIn("--init", self.refusal(*backup))
        self.assertIn("rclone:REMOTE:PATH", self.refusal("backup", self.admin, "vault:orders"))
        self.daybook(*backup, "--init")
        self.use_password("wrong")
        for command in (backup, ("verify", self.repository), ("restore", self.repository, self.folder / "restored")):
            self.assertIn("encryption password", self.refusal(*command))
        with mock.patch.dict(os.environ, PATH=str(self.folder)):
            self.assertIn("apt install rclone", self.refusal(*backup))
