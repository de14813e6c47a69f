"""Today's programs open the directories and backups of earlier releases, respond as those did, and accept writes.

Run by ctest; by hand: kept_test.py BENEFICIARY SWITCH DAYBOOK
"""

import json
import shutil
import sys
import tempfile
import unittest

from tests import FIXTURES
from tests.data_fault import data_fault
from tests.repo.promise import kept
from tests.system.service import Service, verify
from tests.system.switch_process import SwitchProcess
from tests.system.upstream import Upstream

BENEFICIARY = SWITCH = DAYBOOK = ""
RECORDS = FIXTURES / "bos-b" / "records.ndjson.gz"
FLAGS = (f"--outcome_retention={kept.OUTCOME_RETENTION}",)
# Of every process.
ADMIN_PATHS = ("/livez", "/readyz", "/metrics", "/version")
SWITCH_PATHS = ("/", "/api/status", "/api/evidence", "/api/modes")


class DirectoryTest(kept.KeptTest):
    def assert_sound(self, folder):
        code, said = verify(BENEFICIARY, folder)
        self.assertEqual(code, 0, data_fault(f"kept data is not sound after it was used: {said}"))


class Release1Test(DirectoryTest):
    def test_answers_outcomes_and_input_positions_are_kept_and_it_goes_on(self):
        folder = self.unpack("one-process/data.tar.gz")
        answers = kept.lines_of("one-process/answers.ndjson.gz")
        changed = next(then["request"] for then in answers if "Kept 15 Ltd" in then["body"])
        with Service(BENEFICIARY, folder, *FLAGS, "--bos_instance=eu", f"--bos_records={RECORDS}") as service:
            again = service.wait_line('"message":"recorded changes were read"')
            self.assertEqual((again["applied"], again["commands"]), (0, 0), data_fault("known changes came in again"))
            for path in (*ADMIN_PATHS, "/status"):
                self.assertEqual(service.request("GET", path, edge="admin")[0], 200, path)
            self.assert_answers(service, answers)
            self.assert_retries(service, "one-process/retries.ndjson.gz")
            written = self.change(service, changed)
            service.kill()
        with Service(BENEFICIARY, folder, *FLAGS) as service:
            _, headers, body = service.request("GET", changed)
            self.assertEqual((headers["ETag"], body), written, data_fault("what was written later is lost"))
            self.assert_answers(service, [then for then in answers if "Kept 15 Ltd" not in then["body"]])
            self.assert_retries(service, "one-process/retries.ndjson.gz")
            self.assertEqual(service.stop(), 0)
        self.assert_sound(folder)

    def test_its_read_models_are_replaced_and_give_the_same_responses(self):
        folder = self.unpack("one-process/data.tar.gz")
        answers = kept.lines_of("one-process/answers.ndjson.gz")
        with Service(BENEFICIARY, folder, *FLAGS) as service:
            self.assert_answers(service, answers)
            models = json.loads(service.request("GET", "/models", edge="admin")[2])["models"]
            self.assertEqual({model["name"] for model in models}, {"directory.v1", "conflicts.v2", "compat.v2"})
            self.assertEqual(service.stop(), 0)
        with Service(BENEFICIARY, folder, *FLAGS) as service:
            self.assert_answers(service, answers)
            self.assertEqual(service.stop(), 0)

    def test_the_log_of_the_command_service_gives_the_same_read_models(self):
        folder = self.unpack("processes/data.tar.xz") / "beneficiary-command/data"
        with Service(BENEFICIARY, folder, *FLAGS, "--compat_instance=uk") as service:
            self.assert_answers(service, kept.lines_of("processes/answers.ndjson.gz"))
            self.assertEqual(service.stop(), 0)
        self.assert_sound(folder)


class KilledServiceTest(DirectoryTest):
    def assert_keeps_responses_outcomes_and_input_positions(self, name, *flags):
        folder = self.unpack(f"{name}/data.tar.xz") / "data"

        def start():
            service = Service(BENEFICIARY, folder, *FLAGS, *flags, "--bos_instance=eu", f"--bos_records={RECORDS}")
            self.addCleanup(service.__exit__)
            again = service.wait_line('"message":"recorded changes were read"')
            self.assertEqual((again["applied"], again["commands"]), (0, 0), data_fault("known changes came in again"))
            return service

        self.assert_continues(start, name)
        self.assert_sound(folder)

    def test_release_2(self):
        self.assert_keeps_responses_outcomes_and_input_positions("0.2.0/embedded", kept.END_SCREENING)

    def test_release_3(self):
        self.assert_keeps_responses_outcomes_and_input_positions("0.3.0/embedded")

    def test_release_4(self):
        self.assert_keeps_responses_outcomes_and_input_positions("0.4.0/embedded")

    def test_release_5(self):
        self.assert_keeps_responses_outcomes_and_input_positions("0.5.0/embedded")


class BackupTest(DirectoryTest):
    def daybook(self, *arguments):
        self.run_tool(DAYBOOK, *arguments)

    def test_the_newest_backup_is_restored(self):
        folder = self.unpack("0.2.0/backup/backups.tar.xz")
        self.daybook("verify", folder / "backups")
        self.daybook("restore", folder / "backups", folder / "data")
        flags = (*FLAGS, kept.END_SCREENING, "--partitions=4")
        self.assert_continues(lambda: Service(BENEFICIARY, folder / "data", *flags), "0.2.0/backup")
        self.daybook("verify", folder / "data")

    def test_an_earlier_backup_is_restored(self):
        folder = self.unpack("0.2.0/backup/backups.tar.xz")
        self.daybook("restore", folder / "backups", folder / "data", "--before=2026-12-26T09:37:55Z")
        created = kept.created("0.2.0/backup")
        with Service(BENEFICIARY, folder / "data", *FLAGS, kept.END_SCREENING, "--partitions=4") as service:
            self.assertEqual([service.request("GET", path)[0] for path in created], [200] * 20 + [404] * 20)


class SwitchTest(unittest.TestCase):
    def test_each_client_keeps_its_mode(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        shutil.copy(kept.HERE / "kept/switch/modes.json", folder.name)
        side = Upstream()
        self.addCleanup(side.close)
        switch = SwitchProcess(SWITCH, folder.name, side.address, side.address)
        self.addCleanup(switch.kill)
        for path in (*ADMIN_PATHS, *SWITCH_PATHS):
            self.assertEqual(switch.request("GET", path, edge="admin")[0], 200, path)
        modes = switch.admin("GET", "/api/modes")[1]
        self.assertEqual((modes["for_all"], modes["clients"]), ("shadow", {"EBPCLI000009": "daybook-shadowed"}),
                         data_fault("kept modes differ"))


if __name__ == "__main__":
    BENEFICIARY, SWITCH, DAYBOOK = sys.argv[1:4]
    del sys.argv[1:4]
    unittest.main(verbosity=2)
