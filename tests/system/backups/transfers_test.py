"""A payment switch on four partitions loses its machine or its bucket, and no money."""

import contextlib
import datetime
import os
import re
import shutil
import signal

from tests.data_fault import data_fault
from tests.system.backups.banks import Banks
from tests.system.backups.case import BackupCase, now
from tests.system.service import Service

BUFFER_BYTES = 64 << 20
PACKET_BYTES = 24_000


class TransfersTest(BackupCase):
    def setUp(self):
        super().setUp()
        self.banks = self.enterContext(contextlib.closing(Banks(self.random)))
        self.mode = f"--atomic_transfers={self.random.choice(['true', 'false'])}"
        self.start()
        self.banks.open_accounts()

    def start(self):
        self.service = self.banks.service = self.enterContext(
            Service(self.given.transfers, self.data, "--partitions=4", "--continuous_backup", self.mode))

    def await_commits(self, more):
        def committed():
            return sum(transfer.committed is not None for transfer in list(self.banks.transfers.values()))

        enough = committed() + more
        self.until(lambda: committed() >= enough, "transfers do not commit")

    def restore(self, *options, protected=None):
        """Checks that the service has the transfers up to `protected` and to the reported time, which it returns."""
        restored = self.daybook("restore", self.repository, self.data, *options)
        until = datetime.datetime.fromisoformat(restored["restored_until"])
        self.start()
        self.until(lambda: self.service.metric_values("projection_lag_events") and not any(
            self.service.metric_values("projection_lag_events")), "the read models do not catch up")
        ledger = self.banks.rows("/ledger")
        for name, transfer in self.banks.transfers.items():
            if transfer.committed and transfer.committed < max(until, protected or until):
                self.assertEqual(ledger.get(name, {}).get("phase"), "COMMITTED", data_fault(f"{name} is lost"))
            if transfer.sent > until:
                self.assertNotIn(name, ledger, data_fault(f"{name} was sent after the restored time"))
        self.until(self.banks.settle, "the positions do not agree with the ledger")
        return until

    def test_a_lost_machine_keeps_every_write_that_was_reported_as_backed_up(self):
        self.follow("--init")
        with self.banks.paying():
            self.await_protection()
            self.await_commits(20)
            self.await_protection()
            protected = self.protected_until()
            self.lose_machine()
        self.restore(protected=protected)
        self.banks.transfers = {name: self.banks.transfers[name] for name in self.banks.rows("/ledger")}

        kept = [one for one in self.banks.transfers.values() if one.committed and one.committed < protected]
        confirmations, accounts = [one.confirmations for one in kept], self.banks.rows("/accounts")
        self.assertEqual({self.banks.prepare(one) for one in kept}, {202})
        self.until(lambda: all(one.confirmations > before for one, before in zip(kept, confirmations, strict=True)),
                   "a retry does not get its original result")
        positions = [{name: row["position"] for name, row in rows.items()}
                     for rows in (accounts, self.banks.rows("/accounts"))]
        self.assertEqual(*positions, data_fault("a retry has moved money"))

        timeline = re.search(r"--accept_timeline=\w+", self.refusal("backup", self.admin, self.repository, "--follow"))
        self.follow(timeline[0])
        self.await_protection()
        self.banks.pay()
        self.await_commits(1)
        protected = now()
        self.stop_and_verify()  # it waits for the last upload
        shutil.rmtree(self.data)
        self.restore(protected=protected)

    def test_random_times_conserve_money(self):
        self.follow("--init", "--base_every=3s")
        self.await_protection()
        first = now()
        with self.banks.paying():
            self.await_commits(400 if self.given.long else 100)
            last = now()
            self.await_protection()
        self.lose_machine()
        for _ in range(20 if self.given.long else 2):
            time = first + (last - first) * self.random.random()
            self.assertEqual(self.restore(f"--before={time.isoformat()}"), time)
            self.stop_and_verify()
            shutil.rmtree(self.data)

    def test_writes_continue_while_the_bucket_hangs_and_the_backup_resumes(self):
        self.follow("--init")
        self.await_protection()
        os.kill(self.server.pid, signal.SIGSTOP)
        try:
            self.assertEqual(self.banks.pay(), 202)
            first = now()
            for _ in range(BUFFER_BYTES * 3 // (4 * PACKET_BYTES) + 1):
                self.assertEqual(self.banks.pay(PACKET_BYTES), 202)
            gap = now()
            self.assertLess(self.protected_until(), first, "the lag hides the discarded writes")
            if self.given.long:
                self.until(lambda: b"unprotected" in self.service.request("GET", "/readyz?verbose", edge="admin")[2],
                           "the outage is not reported")
                self.assertIn("has run for", self.follower.said())
        finally:
            os.kill(self.server.pid, signal.SIGCONT)
        self.await_protection()
        self.assertIn("its buffer has overflowed", self.follower.said())
        self.lose_machine()
        self.assertRegex(self.refusal("restore", self.repository, self.data, f"--before={gap.isoformat()}"),
                         "nearest earlier time.*nearest later time")
        self.restore()
        self.assertEqual(len(self.banks.rows("/ledger")), len(self.banks.transfers), data_fault("writes are lost"))

    def test_every_listed_backup_restores_after_kills_during_uploads(self):
        self.daybook("backup", self.admin, self.repository, "--init")
        with self.banks.paying():
            for _ in range(20 if self.given.long else 3):
                self.follow("--base_every=1s", "--keep_for=1d")
                self.await_commits(self.random.randint(5, 80))
                self.assertTrue(self.follower.is_running(), self.follower.said())
                self.follower.stop(clean=False)
        self.lose_machine()
        checked = self.daybook("verify", self.repository)
        self.assertTrue(checked["sound"], data_fault(str(checked)))
        times = sorted({span[edge] for span in checked["spans"] for edge in ("from", "until")})
        for time in times if self.given.long else times[-1:]:
            self.restore(f"--before={time}")
            self.stop_and_verify()
            shutil.rmtree(self.data)
