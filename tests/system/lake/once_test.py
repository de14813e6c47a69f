"""Each event of a real service arrives once, or the lake refuses to go on."""

import os
import pathlib
import random
import shutil
import signal
from unittest import mock

import daybook
import deltalake
from deltalake.exceptions import CommitFailedError

from examples.lake.daybook_lake import LakeError, columns, settings
from examples.lake.daybook_lake.files import Files
from examples.lake.daybook_lake.table import Table
from tests.system.lake.case import LakeCase
from tests.system.service import wait_for
from tests.system.subscriptions.case import bulk, parcel, process_status, run_tool
from tests.system.subscriptions.kills import Load

NO_FILTERS = settings.Settings(types=[], subjects=[]).filters


class OnceTest(LakeCase):
    def check_kills(self):
        rng, instance = random.Random(self.given.seed), self.start("--partitions=4")
        writers = [self.follow(instance.grpc, "--maintain_every=500ms") for _ in range(2)]
        load = Load([instance])
        self.addCleanup(load.stop)

        def await_progress(*running):
            goal = max(one.metric("rows") for one in running) + rng.randint(1, 300)
            wait_for(lambda: max(one.metric("rows") for one in running) >= goal, "more events are committed")

        for kill in range(20 if self.given.long else 1):
            await_progress(*writers)
            other, active = sorted(writers, key=lambda one: one.metric("rows"))
            os.kill(active.pid, signal.SIGSTOP)
            await_progress(other)
            os.kill(active.pid, signal.SIGCONT)
            await_progress(*writers)
            other.stop(clean=False)
            if kill % 4 == 0:
                instance.kill()
                instance.start()
            other.start()
            print(kill + 1, end=" ", flush=True)
        await_progress(*writers)
        load.stop()
        self.assertIn("Standing by", "".join(one.log.read_text() for one in writers))
        for writer in writers:
            writer.stop(clean=False)
        self.copy(instance.grpc)
        self.check_equal_to_log(instance.admin)
        self.assertEqual(sum("day=" in name for name in self.stored_files()),
                         len(deltalake.DeltaTable(self.table).file_uris()))

    def test_competing_writers_are_frozen_and_killed(self):
        self.check_kills()

    def test_competing_writers_are_frozen_and_killed_on_s3(self):
        self.use_s3()
        self.check_kills()

    def copy_with_interruption(self, interrupt):
        """Interrupts the writer between its file and its commit."""
        instance = self.start()
        self.copy(instance.grpc)
        instance.write(parcel())
        write, pending = Files.write, [interrupt]

        def interrupted(*arguments):
            added = write(*arguments)
            if pending:
                pending.pop()(instance)
            return added

        with mock.patch.object(Files, "write", interrupted):
            self.copy(instance.grpc, "--every=10ms")
        self.assertEqual(pending, [])
        self.check_equal_to_log(instance.admin)

    def test_a_stale_writer_cannot_commit(self):
        with self.assertLogs("daybook.lake", "WARNING"):
            self.copy_with_interruption(lambda instance: self.copy(instance.grpc))

    def test_a_stale_writer_cannot_add_columns_or_commit_after_a_vacuum(self):
        instance = self.start()
        self.copy(instance.grpc)
        stale = Table(self.table, NO_FILTERS)
        instance.write(parcel())
        self.copy(instance.grpc)
        before = self.stored_files()
        self.assertEqual(stale.dead_files(), set())
        columns.column_for(stale.fields, "event New", "new", "boolean")
        self.assertRaises(CommitFailedError, stale.record, rows=0)
        self.assertRaises(CommitFailedError, stale.append, {}, stale.cursor)
        self.assertEqual({name for name in self.stored_files() if not name.endswith(".tmp")}, set(before))

    def test_a_vacuum_spares_a_file_that_can_still_be_committed(self):
        self.copy_with_interruption(lambda _: self.assertEqual(Table(self.table, NO_FILTERS).dead_files(), set()))

    def test_a_restored_or_different_service_is_refused(self):
        instance = self.start()
        instance.write(parcel("kept"))
        run_tool("backup", instance.admin, str(self.folder / "backups"))
        instance.write(parcel("lost"))
        self.copy(instance.grpc)
        before = self.stored_files()
        instance.kill()
        instance.data_dir = self.folder / "restored"
        run_tool("restore", str(self.folder / "backups"), str(instance.data_dir))
        instance.start()
        instance.write(parcel("new"), parcel("newer"))
        refused = self.run_program(instance.grpc)
        self.assertEqual((refused.returncode, "a new --table" in refused.stderr), (3, True), refused.stderr)
        with self.assertRaises(daybook.LogReplacedError):
            self.copy(self.start(name="other").grpc)
        self.assertEqual(self.stored_files(), before)

    def test_filters_are_checked_and_cannot_change(self):
        instance = self.start()
        instance.write(parcel(), bulk("a", 1), bulk("b", 1), bulk("c", 1))
        with self.assertRaisesRegex(daybook.RefusedError, "matches no event type"):
            self.copy(instance.grpc, "--type=Misspelt")
        self.copy(instance.grpc, "--subject=bulk/a", "--subject=bulk/b")
        self.copy(instance.grpc, "--subject=bulk/b", "--subject=bulk/a")
        with self.assertRaisesRegex(LakeError, "has the filters"):
            self.copy(instance.grpc)
        self.assertCountEqual(self.select("subject"), [("bulk/a",), ("bulk/b",)])

    def test_a_table_that_another_program_has_restored_or_created_is_refused(self):
        instance = self.start()
        instance.write(parcel())
        self.copy(instance.grpc)
        (delta := deltalake.DeltaTable(self.table)).restore(1)
        with self.assertRaisesRegex(LakeError, "has 0 rows instead of 1"):
            self.copy(instance.grpc)
        self.table += "-foreign"
        deltalake.DeltaTable.create(self.table, delta.schema())
        with self.assertRaisesRegex(LakeError, "belongs to another program"):
            self.copy(instance.grpc)

    def test_a_table_that_has_lost_a_file_is_refused(self):
        instance = self.start()
        instance.write(parcel())
        self.copy(instance.grpc)
        next(self.folder.rglob("lake-*.parquet")).unlink()
        with self.assertRaisesRegex(LakeError, "has lost 1 file"):
            self.copy(instance.grpc)

    def test_the_cursor_outlives_the_log_files_that_held_it(self):
        instance = self.start("--partitions=4")
        instance.write(*(parcel() for _ in range(20)))
        self.copy(instance.grpc)
        deltalake.DeltaTable(self.table).create_checkpoint()
        for file in sorted(pathlib.Path(self.table).glob("_delta_log/*.json"))[:-1]:
            file.unlink()
        instance.write(parcel())
        self.copy(instance.grpc)
        self.check_equal_to_log(instance.admin)

    def test_a_table_that_is_replaced_under_a_writer_gets_no_gap(self):
        instance = self.start()
        self.copy(instance.grpc)
        shutil.copytree(self.table, self.folder / "backup")
        writer = self.follow(instance.grpc)
        instance.write(parcel())
        wait_for(lambda: writer.metric("rows") == 1, "the event arrives")
        shutil.rmtree(self.table)
        shutil.copytree(self.folder / "backup", self.table)
        instance.write(parcel())
        wait_for(lambda: writer.metric("rows") == 2, "the writer recovers")
        self.check_equal_to_log(instance.admin)
        instance.kill()
        lag = writer.metric("lag_seconds")
        wait_for(lambda: writer.metric("lag_seconds") > lag + 0.3, "the lag grows while the service is down")

    def test_a_backlog_of_large_events_needs_bounded_memory(self):
        if not self.given.long:
            self.skipTest("needs --long")
        instance = self.start()
        for key in range(200):
            instance.write(bulk(key, 10, padding=1 << 20))
        writer = self.follow(instance.grpc, "--every=10s", "--maintain_every=5s")
        wait_for(lambda: writer.metric("rows") == 2000 and "The vacuum deleted" in writer.said(), "2 GB arrive", 600)
        self.assertLess(process_status(writer.pid, "VmHWM"), 800 << 10)
