"""Erased values leave every file, and nothing else does."""

import contextlib
import itertools
import pathlib
import shutil
from unittest import mock

import deltalake

from examples.lake.daybook_lake import files, maintenance, vacuum
from examples.lake.daybook_lake.files import Files
from examples.lake.daybook_lake.table import Table
from stack import lake
from tests.data_fault import data_fault
from tests.system.lake.scripted import ScriptedCase
from tests.system.service import wait_for
from tests.system.subscriptions.case import run_tool
from tests.system.subscriptions.mock_service import SILENCE

SECRET = "q7Zx9KpW2mVt"
SCHEMA = """message Forgotten {} message Joined {
  message Place { string street = 1 PERSONAL; string country = 2; }
  string name = 1 PERSONAL; repeated Place places = 2; map<string, Place> named = 3; Joined sponsor = 4; }"""


class Crash(BaseException):
    pass


@contextlib.contextmanager
def crash_after(writes):
    """Counts written files, deleted files and commits."""
    count = itertools.count(1)

    def crashing(function):
        def call(*arguments):
            result = function(*arguments)
            if next(count) == writes:
                raise Crash
            return result
        return call

    with contextlib.ExitStack() as patches, contextlib.suppress(Crash):
        for owner, name in ((Files, "write"), (Files, "delete"), (Table, "_advance")):
            patches.enter_context(mock.patch.object(owner, name, crashing(getattr(owner, name))))
        yield


class ErasureTest(ScriptedCase):
    def setUp(self):
        super().setUp()
        self.release(SCHEMA)

    def joined(self, name, **envelope):
        place = f'{{street: "{name}" country: "LV"}}'
        return self.event("Joined", f'name: "{name}" places {place} named {{key: "k" value {place}}} '
                                    f'sponsor {{name: "{name}"}}', **envelope)

    def fill(self):
        """Leaves a checkpoint, an abandoned file, and an erasure that is committed but not applied."""
        self.deliver(self.joined("other", subject="user/2"), self.joined(SECRET))
        deltalake.DeltaTable(self.table).create_checkpoint()
        events = [self.joined(SECRET, day=1), self.event("Forgotten", day=1, erases=True), self.joined("later", day=1)]
        for writes in (1, 2):
            with crash_after(writes):
                self.deliver(*events)
        self.assertEqual(len(self.files_with(SECRET)), 3)

    def check_erased(self):
        def row(name):
            place = {"street": name, "country": "LV"}
            return name, [place], {"k": place}, name is None, name is None

        self.assertEqual(self.files_with(SECRET), [], data_fault("an erased value remains"))
        self.assertEqual(self.select("joined.* EXCLUDE (sponsor), joined.sponsor ISNULL, erased", "NOT erases"),
                         [row("other"), row(None), row(None), row("later")], data_fault("the rows differ"))

    def test_an_erasure_survives_a_crash_after_each_write(self):
        self.fill()
        original = self.table
        torn = pathlib.Path(original, "day=1970-01-01", f"lake-{2:010}-{'0' * 32}.parquet")
        torn.write_text(f"PAR1{SECRET}")
        for writes in itertools.count(1):
            self.table = shutil.copytree(original, f"{original}-{writes}")
            with crash_after(writes):
                self.deliver()
                break
            self.assertIn("lake_erasures_pending 0", self.deliver().metrics())
            self.check_erased()
        self.assertGreater(writes, 10)

    def test_a_running_lake_erases_on_s3(self):
        self.use_s3()
        self.fill()
        writer = self.follow(self.serve(*[[self.page(), SILENCE]] * 9).address, "--maintain_every=1s")
        wait_for(lambda: writer.metric("rows") and not writer.metric("erasures_pending"), "the erasure is complete")
        writer.stop()
        self.check_erased()

    def test_a_running_query_keeps_its_files_and_the_erasure_stays_pending(self):
        self.fill()
        query = deltalake.DeltaTable(self.table).to_pyarrow_dataset()
        with self.assertLogs("daybook.lake", "WARNING"):
            self.assertIn("lake_erasures_pending 1", self.deliver(flags=("--retain=1h",)).metrics())
        self.assertEqual(len(query.to_table()), 5)
        self.deliver()
        self.check_erased()

    def test_retention_delays_only_the_vacuum_and_counts_for_each_file(self):
        def deliver_on(day, *events):
            with mock.patch.object(vacuum, "time", mock.Mock(time=lambda: day * 86400)):
                return self.deliver(*events, flags=("--retain=7d",)).metrics()

        deliver_on(0, self.joined(SECRET), self.event("Forgotten", erases=True))
        deliver_on(5, self.joined("second-name"), self.event("Forgotten", erases=True))
        self.assertEqual(self.select("id", "joined.name NOTNULL"), [])
        self.assertIn("lake_erasures_pending 1", deliver_on(8))
        self.assertEqual((self.files_with(SECRET), len(self.files_with("second-name"))), ([], 1))
        self.assertIn("lake_erasures_pending 0", deliver_on(13))
        self.assertEqual(self.files_with("second-name"), [])

    def test_fields_that_a_rollback_leaves_out_keep_their_marking(self):
        self.release("message A { message B { string c = 1; string d = 2 PERSONAL; } string a = 1; B b = 2; }")
        self.deliver(self.event("A", f'b {{c: "kept" d: "{SECRET}"}}'))
        self.release("message A { string a = 1; }")
        self.deliver(self.event("A", erases=True))
        self.assertEqual((self.select("a.b.c")[0], self.files_with(SECRET)), (("kept",), []))

    def test_files_that_another_engine_has_compacted_are_erased(self):
        self.deliver(self.joined(SECRET), flags=("--retain=1h",))
        with mock.patch.object(maintenance, "_MERGED_FILES_MAX", 1):
            self.deliver(self.joined("other", subject="user/2"), flags=("--retain=1h",))
        self.assertEqual(deltalake.DeltaTable(self.table).optimize.compact()["numFilesAdded"], 1)
        self.deliver(self.event("Forgotten", erases=True))
        self.assertEqual(self.select("joined.name"), [(None,), ("other",), (None,)])
        self.assertEqual(self.files_with(SECRET), [])

    def test_the_latest_erasure_of_a_stream_counts_however_many_fit_in_memory(self):
        for limit in (1, 100):
            with mock.patch.object(maintenance, "_ERASURES_MAX", limit):
                self.deliver(*(event for day in range(3) for event in (
                    self.joined(SECRET, day=day), self.event("Forgotten", day=day, erases=True))))
            self.assertEqual(self.files_with(SECRET), [])

    def test_a_type_filter_does_not_hide_erasures(self):
        events = self.joined(SECRET), self.event("Forgotten"), self.event("Forgotten", erases=True)
        service = self.serve([self.page(*events)])
        self.copy(service.address, "--type=shop.J*")
        self.assertEqual(list(service.requests[-1].types), [])
        self.assertEqual((self.select("sequence"), self.files_with(SECRET)), ([(1,), (3,)], []))

    def test_newly_marked_and_removed_fields_are_erased_in_earlier_erasures(self):
        self.release("message A { string a = 1; string b = 2; string c = 3; } message Old { string d = 1; }")
        self.deliver(self.event("A", f'a: "{SECRET}" b: "{SECRET}" c: "kept"'), self.event("Old", f'd: "{SECRET}"'),
                     self.event("A", erases=True))
        self.assertTrue(self.files_with(SECRET))
        self.release("message A { string renamed = 1 PERSONAL; reserved 2; string c = 3; }")
        self.deliver()
        self.assertEqual((self.select("a.c")[0], self.files_with(SECRET)), (("kept",), []))

    def test_the_lake_erases_what_the_beneficiary_service_sweeps(self):
        service = lake.Beneficiary(self.folder / "service", pathlib.Path(self.given.beneficiary))
        self.addCleanup(service.remove)
        with mock.patch.object(files, "_GROUP_BYTES", 1 << 20):  # several row groups per file
            self.copy(service.start_with_history().grpc)
        self.assertRegex(run_tool("erasures", service.admin, "sweep"), r"revision \d+ .* swept ")
        self.check_equal_to_log(service.admin)
