"""A restored service has its dead letters, and refuses the ETags and tokens of the changes that it has lost.

    backup_test.py BENEFICIARY DAYBOOK
"""

import pathlib
import re
import sys
import tempfile
import unittest
from typing import Any

from tests.data_fault import data_fault
from tests.system.service import Service, run_program

BENEFICIARY = DAYBOOK = ""
TOKEN = "Consistency-Token"
WAIT = {"Prefer": "wait=60"}


def admin_of(service: Service) -> str:
    return f"127.0.0.1:{service.ports['admin']}"


class BackupTest(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="daybook-backup-")
        self.addCleanup(directory.cleanup)
        self.folder = pathlib.Path(directory.name)
        records = self.folder / "records.ndjson"
        records.write_text('{"not":"a record"}\n{"nor":"this"}\n', "utf-8")
        self.service = self.enterContext(
            Service(BENEFICIARY, self.folder / "data", "--bos_instance=uk", f"--bos_records={records}"))

    def daybook(self, *arguments: str | pathlib.Path) -> str:
        return run_program(DAYBOOK, *arguments).stdout

    def letters_of(self, service: Service) -> list[str]:
        return re.findall(r"^[0-9a-f]{12}", self.daybook("dead-letters", admin_of(service)), re.MULTILINE)

    def back_up_and_restore(self) -> pathlib.Path:
        self.daybook("backup", admin_of(self.service), self.folder / "backups")
        self.daybook("restore", self.folder / "backups", self.folder / "restored")
        return self.folder / "restored"

    def test_the_same_letters_wait_after_a_restore(self) -> None:
        discarded, waiting = self.letters_of(self.service)
        self.daybook("dead-letters", admin_of(self.service), "discard", discarded)
        with Service(BENEFICIARY, self.back_up_and_restore(), "--bos_instance=uk") as restored:
            self.assertEqual(self.letters_of(restored), [waiting], data_fault("the dead letters are not the same"))

    def test_a_letter_that_is_half_written_is_left_out(self) -> None:
        """After a restore, it would make the next letter unreadable."""
        name = "dead-letters/bos-uk.ndjson"
        whole = (self.folder / "data" / name).read_bytes()
        with (self.folder / "data" / name).open("ab") as file:
            file.write(b'{"line":"ha')
        self.assertEqual((self.back_up_and_restore() / name).read_bytes(), whole)

    def test_the_etag_and_the_token_of_a_lost_change_are_refused(self) -> None:
        def rename(service: Service, etag: str, name: str) -> Any:
            return service.request("PATCH", path, WAIT | {"If-Match": etag}, f'{{"name": "{name}"}}')

        created = self.service.request("POST", "/v1/clients/EBPCLI000001/beneficiaries",
                                       WAIT | {"Idempotency-Key": "first"}, '{"name": "A", "type": "business"}')[1]
        path, data = created["Location"], self.back_up_and_restore()
        lost = rename(self.service, created["ETag"], "Lost")[1]
        with Service(BENEFICIARY, data, "--bos_instance=uk") as restored:
            self.assertEqual(rename(restored, created["ETag"], "Kept")[0], 200)
            self.assertEqual(restored.request("GET", path, {"If-None-Match": lost["ETag"]})[0], 200)
            self.assertEqual(rename(restored, lost["ETag"], "Overwritten")[0], 412)
            self.assertIn(b"token-lost", restored.request("GET", path, {TOKEN: lost[TOKEN]})[2])


if __name__ == "__main__":
    BENEFICIARY, DAYBOOK = sys.argv[1:]
    unittest.main(argv=sys.argv[:1], verbosity=2)
