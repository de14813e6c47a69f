"""The switch tells when writes fail, when the writer is down, and when BOS refuses an acknowledged change: in its first
sentence, its state, its log and its metrics. The switch and the writer are real, and BOS is a stand-in.

    write_health_test.py SWITCH BENEFICIARY
"""

import http.server
import json
import os
import re
import sys
import tempfile
import threading
import unittest

from stack.base import free_ports, wait_until
from stack.handler import QuietHandler
from tests.system.service import Service
from tests.system.switch_process import SwitchProcess
from tests.system.upstream import Upstream

SWITCH = BENEFICIARY = ""
CLIENT = "EBPCLI000042"
OTHER_CLIENT = "EBPCLI000043"
LIMIT = 120  # seconds for anything that must happen


class BosHandler(QuietHandler):
    """Responds to reads with 200 and to writes with `server.write_status`. It refuses changes from Daybook."""

    def do_GET(self):
        self.respond(200, b"[]")

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        if self.path == "/internal/daybook/changes":
            self.respond(200, b'{"result": "RESULT_REFUSED", "reason": "CHECK_CONSTRAINT"}')
        else:
            self.respond(self.server.write_status, b"{}")


class WriteHealthTest(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-write-health-"))
        self.bos = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), BosHandler))
        self.bos.write_status = 201
        threading.Thread(target=self.bos.serve_forever, daemon=True).start()
        self.addCleanup(self.bos.shutdown)
        self.bos_address = f"127.0.0.1:{self.bos.server_address[1]}"
        # The query service, and the admin address of the command service.
        self.reader = self.enterContext(Upstream())
        self.command = self.enterContext(Upstream(b"ok"))
        self.rest, self.admin = (f"127.0.0.1:{port}" for port in free_ports(2))
        self.switch = self.enterContext(
            SwitchProcess(
                SWITCH,
                os.path.join(self.directory, "switch"),
                self.bos_address,
                self.reader.address,
                f"--daybook_write_address={self.rest}",
                f"--writer_admin={self.admin}",
                f"--command_admin={self.command.address}",
            )
        )
        self.expect("good", "Daybook follows BOS")  # no writer runs, but none is needed

    def start_writer(self):
        flags = (
            f"--http_address={self.rest}",
            f"--admin_address={self.admin}",
            f"--write_back_address={self.bos_address}",
            "--write_back_instance=uk",
        )
        return self.enterContext(Service(BENEFICIARY, os.path.join(self.directory, "writer"), *flags))

    def move(self, side):
        change = {"mode": side, "by": "a test", "accept": ["*"]}
        self.assertEqual(self.switch.admin("PUT", f"/api/writes/clients/{CLIENT}", change)[0], 200)

    def create(self, client=CLIENT, name="Acme"):
        body = json.dumps({"client_id": client, "name": name})
        return self.switch.request("POST", "/beneficiaries", {"Content-Type": "application/json"}, body)[0]

    def status(self):
        return self.switch.admin("GET", "/status")[1]

    def expect(self, state, sentence):
        def holds():
            status = self.status()
            return status["state"] == state and re.search(sentence, status["summary"])

        self.assertTrue(wait_until(holds, LIMIT, 0.05), f"{state}, {sentence}: {self.status()}")

    def expect_metrics(self, *lines):
        metrics = self.switch.request("GET", "/metrics", edge="admin")[2].decode().splitlines()
        for line in lines:
            self.assertIn(line, metrics)

    def expect_log(self, *messages):
        for message in messages:
            field = f'"message":"{message}"'
            found = wait_until(lambda field=field: any(field in line for line in self.switch.lines), LIMIT, 0.05)
            self.assertTrue(found, f"{message}: {self.switch.lines}")

    def test_a_writer_that_is_killed_is_named_until_it_is_back(self):
        writer = self.start_writer()
        self.move("daybook")
        self.assertEqual([self.create(name=7) for _ in range(5)], [400] * 5)
        self.expect("good", "")
        writer.kill()
        self.expect("bad", "^Writes go to Daybook, .*the writer does not respond.* Do: Start beneficiary ")
        self.assertEqual([self.create() for _ in range(15)], [502] * 15)
        self.assertEqual(self.create(OTHER_CLIENT), 201)
        self.assertEqual(self.switch.get()[0], 200)
        self.expect("bad", "15 of the last 15 writes to Daybook failed.* Do: Start beneficiary ")
        self.expect_metrics(
            "switch_writer_down 1",
            'switch_writes_failing{side="daybook"} 1',
            'switch_writes_failing{side="bos"} 0',
            'switch_write_failures_total{side="daybook"} 15',
        )
        self.expect_log("writes fail", "writes go to Daybook, but no writer is ready")
        self.start_writer()
        self.expect("good", "")  # without another write
        self.expect_metrics("switch_writer_down 0", 'switch_writes_failing{side="daybook"} 0')
        self.expect_log("the writer outage has ended")

    def test_a_writer_without_clients_is_not_missed(self):
        self.move("daybook")
        self.expect_log("writes go to Daybook, but no writer is ready")
        self.assertEqual([self.create() for _ in range(2)], [502] * 2)
        self.expect("bad", "writes to Daybook failed")
        self.move("bos")
        self.expect("good", "")

    def test_a_change_that_bos_refuses_is_named_until_someone_decides(self):
        writer = self.start_writer()
        self.move("daybook")
        self.assertEqual(self.create(), 201)
        refused = f"^BOS has refused acknowledged changes of 1 beneficiary.* Do: Open http://{self.admin}/write-back"
        self.expect("bad", refused)
        self.expect_metrics("switch_writes_refused 1")
        self.expect_log("BOS lacks acknowledged changes")
        self.move("bos")
        self.assertRegex(self.status()["summary"], refused)
        one = json.loads(writer.request("GET", "/write-back", edge="admin")[2])["refused"][0]
        decided = writer.request("POST", f"/write-back/{one['beneficiary']}:accept?seen={one['seen']}", edge="admin")
        self.assertEqual(decided[0], 200, decided)
        self.expect("good", "")

    def test_reads_that_work_do_not_hide_writes_that_fail_at_bos(self):
        self.bos.write_status = 500
        for _ in range(3):
            self.assertEqual((self.create(), self.switch.get()[0]), (500, 200))
        self.expect("bad", r"^3 of the last 3 writes to BOS failed \(it responded with status 500\).* Do: Check BOS")
        self.bos.write_status = 201
        self.assertEqual(self.create(), 201)
        self.assertEqual(self.status()["state"], "good")
        self.expect_log("writes fail", "writes succeed again")

    def test_a_stopped_publisher_is_named_and_not_its_backlog(self):
        self.command.body = b"not ready: events: TOPIC_OF_ANOTHER_LOG: they differ; follows: FALLEN_BEHIND: 9 wait\n"
        self.command.status = 503
        self.expect("bad", "TOPIC_OF_ANOTHER_LOG.* Do: Follow the instructions at http://")
        self.assertNotRegex(self.status()["summary"], "Wait|FALLEN_BEHIND")
        self.expect_log("Daybook does not follow BOS")
        self.command.status = 200
        self.expect_log("Daybook follows BOS again")


if __name__ == "__main__":
    SWITCH, BENEFICIARY = map(os.path.abspath, (sys.argv.pop(1), sys.argv.pop(1)))
    unittest.main(verbosity=2)
