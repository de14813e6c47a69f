"""`daybook inspect`, `events`, `state` and `verify` on a service: running, killed, backed up and damaged.

    look_test.py PARCELS DAYBOOK
"""

import json
import os
import pathlib
import subprocess

from tests.system.parcels import case

PARCELS = 300


class LookTest(case.ParcelsCase):
    def check_all(self, source: str, stream: str) -> None:
        """What the commands say of `source` is what was sent."""
        stores = {store["folder"]: store for store in json.loads(self.daybook("inspect", source, "--json"))["stores"]}
        log = stores["events/0"]
        self.assertEqual((log["events"], log["aggregates"]),
                         (PARCELS + 1, [{"type": "parcel", "streams": PARCELS, "events": PARCELS + 1}]))
        self.assertIn("parcels.v1", {table["name"] for table in stores["read-models"]["tables"]})
        lines = self.daybook("events", source, f"--stream={stream}", "--json").splitlines()
        events = [json.loads(line) for line in lines]
        self.assertEqual([event["type"].rpartition(".")[2] for event in events], ["Sent", "Weighed"])
        self.assertEqual(events[0]["event"]["parcel"]["to"], "Riga")
        self.assertEqual(events[1]["event"], {"grams": "7"})  # ProtoJSON
        self.assertIn("sound", self.daybook("verify", source))

    def test_a_service_is_looked_into(self) -> None:
        self.start(1)
        requests = [{"method": "POST", "path": "/clients/ACME/parcels", "body": {"to": "Riga"},
                     "headers": {"Idempotency-Key": str(n)}} for n in range(PARCELS)]
        status, body = self.send("POST", "/operations:batch", json.dumps({"requests": requests}),
                                 Content_Type="application/json")
        self.assertEqual(status, 200, body)
        path = json.loads(body)["responses"][0]["body"]["resource"]
        status, body = self.send("PATCH", path, '{"grams":7}', If_Match="*", Content_Type="application/json")
        self.assertEqual(status, 202, body)
        stream = "parcel/" + path.rpartition("/")[2]

        self.check_all(self.admin, stream)
        self.assertIn("after revision 1,", self.daybook("state", self.admin, stream, "--at=1"))
        self.assertIn('client_id: "ACME"', self.daybook("state", self.admin, stream))
        self.assertIn("give its --admin_address", self.daybook("verify", self.data_dir, code=1))
        backups = os.path.join(self.folder, "backups")
        self.daybook("backup", self.admin, backups)
        self.check_all(backups, stream)
        self.kill()
        self.check_all(self.data_dir, stream)
        shown = subprocess.run([self.PARCELS, "1", f"--data_dir={self.data_dir}", f"--show_state={stream}"],
                               capture_output=True, text=True, timeout=60, check=True)
        self.assertEqual(json.loads(shown.stdout)["state"], {"client_id": "ACME", "is_there": True})

        log = next(pathlib.Path(self.data_dir, "events/0").glob("*.log"))
        content = bytearray(log.read_bytes())
        content[len(content) // 2] ^= 1
        log.write_bytes(content)
        self.assertIn("is damaged in", self.daybook("verify", self.data_dir, code=1))


if __name__ == "__main__":
    case.main()
