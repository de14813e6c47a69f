"""Every command of `daybook` on a stopped, a running and a damaged service.

    commands_test.py PARCELS DAYBOOK
"""

import json
import os
import pathlib
import subprocess

from tests import ROOT
from tests.system.parcels import case, commands

KEPT = ROOT / "tests/repo/promise/kept/one-process/data.tar.gz"  # what release 0.1.0 has written


class CommandsTest(case.ParcelsCase):
    def call(self, arguments: list[str]) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.DAYBOOK, *arguments], capture_output=True, text=True, timeout=120, check=False)

    def check(self, kind: str, data: str, stream: str) -> None:
        out = os.path.join(self.folder, f"out-{kind}")
        os.mkdir(out)
        wrong = commands.run_all(kind, {"data": data, "out": out, "stream": stream}, self.call)
        self.assertEqual(wrong, [], "\n".join(wrong))

    def unpack(self, name: str) -> str:
        data = os.path.join(self.folder, name)
        os.mkdir(data)
        subprocess.run(["tar", "-xzf", KEPT, "-C", data], check=True)
        return data

    def test_the_table_has_every_command(self) -> None:
        names = commands.names_in(self.daybook("--help"))
        self.assertEqual(names, {row.call.split()[0] for row in commands.ROWS}, "see tests/system/parcels/commands.py")
        for name in sorted(names):
            text = self.daybook(name, "--help")
            self.assertTrue(text.startswith(f"usage: daybook {name}"), text)
            self.assertEqual("--json" in text, name not in commands.WITHOUT_JSON, text)

    def test_on_a_stopped_service(self) -> None:
        data = self.unpack("kept")
        self.check("stopped", data, "client/EBPCLI000001")
        self.assertIn("--schemas", self.call(["events", data, "--first=1"]).stderr, "it says how to see contents")

    def test_on_a_damaged_one(self) -> None:
        data = self.unpack("damaged")
        log = next(pathlib.Path(data, "events/0").glob("*.log"))
        content = bytearray(log.read_bytes())
        content[len(content) // 2] ^= 1
        log.write_bytes(content)
        self.check("damaged", data, "client/EBPCLI000001")

    def test_on_a_running_one(self) -> None:
        self.start(1)
        status, body = self.send("POST", "/clients/ACME/parcels", '{"to":"Riga"}', Idempotency_Key="k",
                                 Prefer="wait=20", Content_Type="application/json")
        self.assertEqual(status, 201, body)
        self.check("running", self.admin, "parcel/" + json.loads(body)["id"])
        for command in ("inspect", "models", "dead-letters", "prune-missing"):
            self.assertIn("is not the admin address", self.daybook(command, self.rest, code=1))
        self.assertIn("the first revision is 1", self.daybook("state", self.admin, "parcel/1", "--at=0", code=2))
        self.assertIn(f"daybook models {self.admin}", self.daybook("models", self.admin, "parked", "nothing", code=1))
        self.assertIn("1 of 1 were not discarded", self.daybook("dead-letters", self.admin, "discard", "abc", code=1))
        inside = os.path.join(self.data_dir, "backups")
        self.assertIn("if possible on another disk", self.daybook("backup", self.admin, inside, code=1))

    def test_events_are_followed(self) -> None:
        """Each is shown once, as soon as it is stored, and the command ends with the service."""
        self.start(1, "--partitions=2")
        follower = subprocess.Popen([self.DAYBOOK, "events", self.admin, "--follow", "--stream=parcel", "--json"],
                                    stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(follower.kill)
        assert follower.stdout is not None and follower.stderr is not None
        seen = set()
        for number in range(20):
            status, body = self.send("POST", "/clients/ACME/parcels", '{"to":"Riga"}', Idempotency_Key=str(number),
                                     Content_Type="application/json")
            self.assertEqual(status, 202, body)
            event = json.loads(follower.stdout.readline())
            self.assertEqual(event["event"]["parcel"]["to"], "Riga")
            seen.add(event["stream"])
        self.assertEqual(len(seen), 20)
        self.kill()
        rest, errors = follower.communicate(timeout=60)
        self.assertEqual((rest, follower.returncode), ("", 1))
        self.assertIn("no service responds", errors)


if __name__ == "__main__":
    case.main()
