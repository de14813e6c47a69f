"""A bucket that throttles, locks objects or breaks connections, and a file system that shows unfinished files."""

import contextlib
import http.client
import http.server
import json
import os
import pathlib
import re
import threading

from stack import s3
from stack.base import HOST
from stack.handler import QuietHandler
from tests.system.backups.case import BackupCase
from tests.system.service import Service, run_program

CHECKSUM = re.compile(r"content-md5|x-amz-trailer|x-amz-checksum-.*", re.IGNORECASE)


class Relay(QuietHandler):
    """Passes requests on to the S3 server, unless the test's `refusal_of` returns a status."""

    def do_GET(self):
        test = self.server.test
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if status := test.refusal_of(self, body):
            self.respond(status)
            return
        with contextlib.closing(http.client.HTTPConnection(test.server.url.removeprefix("http://"))) as link:
            link.request(self.command, self.path, body, dict(self.headers))
            response = link.getresponse()
            content = response.read()
        is_cut = self.command == "GET" and test.cut and test.cut in self.path
        self.respond(response.status, content[:100] if is_cut else content,
                     {name.title(): value for name, value in response.getheaders()
                      if name.lower() not in ("transfer-encoding", "connection")})

    do_HEAD = do_PUT = do_POST = do_DELETE = do_GET  # noqa: N815


class UploadsTest(BackupCase):
    def setUp(self):
        super().setUp()
        self.refusal_of, self.cut = lambda *_: 0, ""
        relay = self.enterContext(http.server.ThreadingHTTPServer((HOST, 0), Relay))
        relay.test = self
        threading.Thread(target=relay.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(relay.shutdown)
        settings = s3.rclone_settings(f"http://{HOST}:{relay.server_port}", "correct")
        (self.folder / "rclone.conf").write_text(settings, "utf-8")
        self.service = self.enterContext(Service(self.given.transfers, self.data, "--continuous_backup"))

    def write(self, name):
        account = json.dumps({"net_debit_cap": "1", "endpoint": f"{HOST}:{self.service.ports['admin']}"})
        self.assertEqual(self.service.request("PUT", f"/accounts/{name}.EUR", {}, account)[0], 202)

    def newest(self, folder):
        """Returns the object's name, and its encrypted key."""
        remote = self.repository.removeprefix("rclone:")
        name = f"{folder}/{max(run_program('rclone', 'lsf', f'{remote}/{folder}').stdout.split())}"
        key = run_program("rclone", "backend", "encode", "vault:", f"{remote.removeprefix('vault:')}/{name}")
        return name, key.stdout.strip()

    def test_a_bucket_that_throttles_demands_checksums_and_deletes_nothing_takes_every_object(self):
        run_program("rclone", "mkdir", "s3:backups")
        tried = set()

        def refusal_of(request, _):
            if request.command == "DELETE":
                return 403
            if request.command != "PUT" or request.path.count("/") < 2:
                return 0
            if not any(CHECKSUM.fullmatch(name) for name in request.headers):
                return 400
            key = request.path.partition("?")[0]
            is_first = key not in tried
            tried.add(key)
            return 503 if is_first else 0

        self.refusal_of = refusal_of
        self.daybook("backup", self.admin, self.repository, "--init")
        self.follow()
        self.await_protection()
        self.write("alpha")
        self.await_protection()
        self.assertNotIn("Retrying", self.follower.said())
        self.assertTrue(self.daybook("verify", self.repository)["sound"])

    def test_a_broken_download_is_an_outage_and_a_damaged_last_block_is_damage(self):
        self.daybook("backup", self.admin, self.repository, "--init")
        name, key = self.newest("backups")
        self.cut = key
        for command in (("verify", self.repository), ("restore", self.repository, self.folder / "restored"),
                        ("backup", self.admin, self.repository)):
            refusal = self.refusal(*command)
            self.assertIn(f"{name} cannot be downloaded", refusal)
            self.assertNotRegex(refusal, "damaged|--skip")
        self.cut = ""
        run_program("rclone", "copyto", f"s3:backups/{key}", raw := self.folder / "raw")
        raw.write_bytes(raw.read_bytes()[:-8] + bytes(8))
        run_program("rclone", "copyto", "--ignore-times", raw, f"s3:backups/{key}")
        self.assertIn(f"{name} is damaged", self.refusal("verify", self.repository))

    def test_a_short_segment_is_damage_only_if_its_upload_had_finished(self):
        folder = self.folder / "repository"
        self.repository = f"rclone::local:{folder}"
        self.follow("--init")
        self.await_protection()
        self.write("alpha")
        self.await_protection()
        self.follower.stop()
        segment = max(folder.glob("segments/*"))
        os.truncate(segment, segment.stat().st_size // 2)
        self.assertIn(f"{segment.name} is damaged", self.refusal("verify", self.repository))
        pathlib.Path(folder, "receipts/segments", segment.name).unlink()  # release 0.5.0 could leave this
        self.assertTrue(self.daybook("verify", self.repository)["sound"])
