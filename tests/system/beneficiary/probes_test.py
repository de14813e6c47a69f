"""What a supervisor and a load balancer see during a start, a full disk and a shutdown.

    probes_test.py BENEFICIARY DAYBOOK
"""

import contextlib
import fcntl
import http.client
import json
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
import uuid

from stack.base import free_ports, wait_until
from tests.system.service import Program, request, run_program, wait_for

BINARY = TOOL = ""
CLIENT = "/v1/clients/EBPCLI000001/beneficiaries"


class ProbesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-probes-")))
        self.data = self.folder / "data"
        self.rest, self.admin = (f"127.0.0.1:{port}" for port in free_ports(2))

    def start(self, *flags: str, prefix: tuple[str, ...] = ()) -> Program:
        program = Program(*prefix, BINARY, f"--data_dir={self.data}", f"--http_address={self.rest}", "--grpc_address=",
                          f"--admin_address={self.admin}", *flags)
        self.addCleanup(program.__exit__)
        return program

    def page(self, target: str, method: str = "GET") -> str:
        try:
            status, _, body = request(self.admin, method, target)
        except OSError:
            return "no response"
        return f"{status} {body.decode()}"

    def await_readiness(self, text: str = "200 ok") -> None:
        wait_for(lambda: text in self.page("/readyz"), f"/readyz says {text}", 60)

    def connect(self, address: str) -> http.client.HTTPConnection:
        return self.enterContext(contextlib.closing(http.client.HTTPConnection(address, timeout=30)))

    def get(self, connection: http.client.HTTPConnection, target: str) -> http.client.HTTPResponse:
        connection.request("GET", target)
        response = connection.getresponse()
        response.read()
        return response

    def create(self) -> int:
        key = uuid.uuid4().hex
        return int(request(self.rest, "POST", CLIENT, {"Idempotency-Key": key, "Content-Type": "application/json"},
                           json.dumps({"name": key, "type": "business"}))[0])

    def test_an_instance_waits_for_kafka_until_it_is_told_to_stop(self) -> None:
        refusing = self.enterContext(socket.socket())
        refusing.bind(("127.0.0.1", 0))
        brokers = f"127.0.0.1:{refusing.getsockname()[1]}"
        program = self.start("--cluster=journal", f"--kafka_brokers={brokers}", "--shutdown_delay=1h")
        self.await_readiness("Connection refused")
        self.assertEqual(self.page("/livez"), "200 ok\n")
        self.assertIn('health_check{check="starting"} 0', self.page("/metrics"))
        for target in ("/readyz?exclude=starting", "/", "/status", "/a/b/c"):
            self.assertRegex(self.page(target), f"^503 .*{brokers}")
        self.assertRegex(self.page("/checkpoints", "POST"), f"^503 .*{brokers}")
        self.assertEqual(program.stop(), 0)

    def test_one_admin_connection_lasts_through_the_whole_start(self) -> None:
        run_program(BINARY, f"--data_dir={self.data}", "--init")
        (self.data / "read-models").mkdir()
        with (self.data / "read-models/LOCK").open("w") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            self.start("--wait_for_data")
            self.await_readiness("another process has")
            connection = self.connect(self.admin)
            self.assertEqual(self.get(connection, "/status").status, 503)
            first = connection.sock
        wait_for(lambda: self.get(connection, "/status").status == 200, "the admin pages")
        self.assertIs(connection.sock, first)

    def test_it_serves_during_the_shutdown_delay_until_a_second_signal(self) -> None:
        program = self.start("--shutdown_delay=1h")
        self.await_readiness()
        connection = self.connect(self.rest)
        program.process.send_signal(signal.SIGHUP)
        self.assertFalse(self.get(connection, CLIENT).will_close)
        program.process.terminate()
        program.wait_line("shutdown delay")
        self.assertRegex(self.page("/readyz?exclude=stopping"), "^503 .*stopping")
        last = self.get(connection, CLIENT)
        self.assertEqual((last.status, last.will_close), (200, True))
        # Signals within half a second count as one.
        self.assertFalse(wait_until(lambda: self.create() != 202, 1))
        self.assertEqual(program.stop(), 0)

    def test_the_shutdown_delay_ends_by_itself(self) -> None:
        self.assertEqual(self.start("--shutdown_delay=-1s").process.wait(30), 2)
        program = self.start("--shutdown_delay=100ms")
        self.await_readiness()
        self.assertEqual(program.stop(), 0)

    def test_it_exits_for_a_restart_only_when_its_full_disk_has_room_again(self) -> None:
        on_small_disk = ("unshare", "--mount", "--map-root-user", "sh", "-c",
                         'mount -t tmpfs -o size=36m tmpfs "$0" && exec "$@"', str(self.folder))
        if subprocess.run(["env", *on_small_disk, "true"], check=False).returncode != 0:
            self.skipTest("it needs a mount namespace")
        program = self.start(prefix=on_small_disk)
        self.await_readiness()
        ballast = pathlib.Path(f"/proc/{program.process.pid}/root{self.folder}/ballast")
        with contextlib.suppress(OSError):
            ballast.write_bytes(bytes(36 << 20))
        wait_for(lambda: [self.create() for _ in range(50)] and "No space" in self.page("/readyz"), "a write fails")
        self.assertFalse(wait_until(lambda: self.page("/livez") != "200 ok\n", 7))
        ballast.unlink()
        self.assertEqual(program.process.wait(60), 1)
        self.assertIn("has room again", program.wait_line('"this process needs a restart"')["why"])

    def test_lost_and_found_is_no_part_of_the_data(self) -> None:
        backups, restored = self.folder / "backups", self.folder / "restored"
        for volume in (self.data, backups, restored):
            found = volume / "lost+found"
            found.mkdir(parents=True)
            # Root can read the folder in any case, so it also looks like a damaged store that is in use.
            for name in ("CURRENT", "backup.json"):
                (found / name).touch()
            fcntl.lockf(self.enterContext((found / "LOCK").open("w")), fcntl.LOCK_EX)
            found.chmod(0)
        run_program(BINARY, f"--data_dir={self.data}", "--init")
        program = self.start("--wait_for_data")
        self.await_readiness()
        self.assertEqual(self.create(), 202)
        self.assertEqual(program.stop(), 0)
        run_program(TOOL, "backup", self.data, backups, "--keep=1")
        self.assertEqual(list(backups.glob("2*/lost+found")), [])
        run_program(TOOL, "restore", backups, restored)
        run_program(TOOL, "verify", restored)
        run_program(BINARY, "--verify", f"--data_dir={restored}")


if __name__ == "__main__":
    BINARY, TOOL = sys.argv.pop(1), sys.argv.pop(1)
    unittest.main(verbosity=2)
