"""Backups, restores and checks of a running service whose log was rolled back or lost.

    history_test.py PARCELS DAYBOOK
"""

import json
import pathlib
import re
import shutil
import urllib.request
import uuid

from tests.system.parcels import case
from tests.system.service import run_program


def contents_of(folder: pathlib.Path) -> dict[pathlib.Path, bytes]:
    return {path: path.read_bytes() if path.is_file() else b"" for path in folder.rglob("*")}


class HistoryTest(case.ParcelsCase):
    def setUp(self) -> None:
        super().setUp()
        self.data = pathlib.Path(self.data_dir)
        self.backups = pathlib.Path(self.folder, "backups")

    def write(self, parcels: int = 1) -> str:
        """Returns the path of the last parcel, once the read model has it."""
        for _ in range(parcels):
            status, body = self.send("POST", "/clients/ACME/parcels", '{"to":"Riga"}', Prefer="wait=50",
                                     Idempotency_Key=str(uuid.uuid4()), Content_Type="application/json")
            self.assertEqual(status, 201, body)
        return f"/parcels/{json.loads(body)['id']}"

    def back_up(self, *options: str, code: int = 0) -> str:
        return self.daybook("backup", self.admin, str(self.backups), "--keep=1", *options, code=code)

    def run_on(self, data: pathlib.Path, *settings: str, code: int) -> str:
        done = run_program(self.PARCELS, "1", f"--data_dir={data}", *settings, code=code)
        return done.stdout + done.stderr

    def test_a_shortened_or_missing_log_is_not_sound_and_replaces_no_backup(self) -> None:
        older = pathlib.Path(self.folder, "older")
        self.start(1)
        self.write(2)
        self.kill()
        shutil.copytree(self.data / "events", older)
        self.start(1)
        self.write(3)
        self.back_up()
        before = contents_of(self.backups)
        self.kill()
        shutil.rmtree(self.data / "events")
        for settings in (["--admin_address=127.0.0.1:0"], ["--init"]):
            self.assertIn("the last record of lost events", self.run_on(self.data, *settings, code=1))
        shutil.copytree(older, self.data / "events")
        self.start(1)
        conflict = "has reached position 5, but events/0 ends at position 2"
        self.assertIn(conflict, self.daybook("verify", self.admin, code=1))
        self.assertIn(conflict, self.back_up(code=1))
        self.kill()
        self.assertIn(conflict, self.run_on(self.data, "--verify", code=1))
        self.assertEqual(contents_of(self.backups), before)

        self.daybook("promote", self.data_dir)
        self.run_on(self.data, "--verify", code=0)
        self.start(1)
        self.daybook("verify", self.admin)
        [advice] = re.findall(r"--accept_timeline=\w+", self.back_up(code=1))
        self.assertIn("kept, because", self.back_up(advice))
        self.assertEqual(len(list(self.backups.iterdir())), 2)

    def test_a_lost_directory_with_one_new_write_replaces_no_backup(self) -> None:
        self.start(1)
        self.write(2)
        self.back_up()
        before = contents_of(self.backups)
        self.kill()
        shutil.rmtree(self.data)
        self.start(1)
        self.write()
        self.assertIn("shares no history", self.back_up(code=1))
        self.assertEqual(contents_of(self.backups), before)

    def test_the_program_checks_and_reads_a_backup_but_does_not_start_on_it(self) -> None:
        self.start(1)
        stream = self.write().replace("/parcels", "parcel")
        self.start(1)  # the first event is now in a table file
        self.write()
        self.back_up()
        self.kill()
        (backup,) = self.backups.iterdir()
        self.assertTrue(list(backup.rglob("*.sst")))
        before = contents_of(self.backups)
        self.assertRegex(self.run_on(backup, "--verify", code=0), r"2 events of 2 streams.*: sound")
        self.assertIn("ACME", self.run_on(backup, f"--show_state={stream}", code=0))
        for data in (backup, backup / "events/0", self.backups):
            self.assertIn("daybook restore", self.run_on(data, "--wait_for_data", code=1))
        self.assertEqual(contents_of(self.backups), before)

    def test_a_read_model_that_the_service_no_longer_has_is_recorded(self) -> None:
        self.start(2)
        self.write()
        self.start(1)
        self.back_up()
        (backup,) = self.backups.iterdir()
        self.assertEqual((backup / "obsolete-models").read_text("utf-8"), "parcels.v2\n~folds\n")
        self.assertIn("log 0 1:", (backup / "history").read_text("utf-8"))

    def test_the_etag_of_a_change_that_a_restore_lost_matches_no_later_change(self) -> None:
        self.start(1)
        path = self.write()
        self.back_up()

        def weigh(tag: str) -> int:
            return self.send("PATCH", path, '{"grams":5}', Prefer="wait=50", If_Match=tag,
                             Content_Type="application/json")[0]

        self.assertEqual(weigh("*"), 200)
        with urllib.request.urlopen(f"http://{self.rest}{path}", timeout=60) as response:
            lost = response.headers["ETag"]
        self.data_dir += "-restored"
        self.daybook("restore", str(self.backups), self.data_dir)
        self.start(1)
        self.assertEqual(weigh("*"), 200)
        self.assertEqual(weigh(lost), 412)


if __name__ == "__main__":
    case.main()
