"""With --wait_for_data, the next process of a service is started before the last one ends, and takes over.

    takeover_test.py FOLDER-OF-THE-PROGRAMS
"""

import fcntl
import http.client
import json
import os
import pathlib
import sys
import tempfile
import threading
import time
import unittest

from stack.base import free_ports
from tests.data_fault import data_fault
from tests.system.service import Program, request, wait_for

PROGRAMS = pathlib.Path()
SECONDS_MAX = 120
WAITING = "waiting until another process has ended"
CLIENT = "/v1/clients/EBPCLI000001/beneficiaries"


def launch(name: str, *flags: str) -> Program:
    return Program(PROGRAMS / name, "--admin_address=127.0.0.1:0", *flags)


def told(program: Program, message: str) -> dict[str, str]:
    return dict(program.wait_line(f'"message":"{message}"', SECONDS_MAX))


def get(address: str, target: str, headers: dict[str, str] | None = None) -> tuple[int, str]:
    status, _, body = request(address, "GET", target, headers)
    return status, body.decode()


class Writer(threading.Thread):
    """Creates beneficiaries, and sends each request with its key until it is answered."""

    def __init__(self, address: str, name: str) -> None:
        super().__init__(daemon=True)
        self.address = address
        self.key = name
        self.answers: dict[str, tuple[str, int, str]] = {}  # by key: resource, version, consistency token
        self.wrong: list[str] = []
        self.longest = 0.0  # seconds from the first try of a request to its answer
        self.stopping = threading.Event()

    def run(self) -> None:
        while not self.stopping.is_set():
            key = f"{self.key}-{len(self.answers)}"
            begun = time.monotonic()
            while (answer := self.send(key)) is None and not self.stopping.is_set():
                time.sleep(0.005)
            if answer is not None:
                self.answers[key] = answer
                self.longest = max(self.longest, time.monotonic() - begun)

    def send(self, key: str) -> tuple[str, int, str] | None:
        connection = http.client.HTTPConnection(self.address, timeout=30)
        try:
            connection.request("POST", CLIENT, json.dumps({"name": key, "type": "business", "aliases": [key]}),
                               {"Idempotency-Key": key, "Content-Type": "application/json"})
            reply = connection.getresponse()
            body = reply.read()
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()
        if reply.status == 202:
            done = json.loads(body)
            return done["resource"], done["version"], done["consistency_token"]
        if reply.status != 503:
            self.wrong.append(f"{key}: {reply.status} {body!r}")
        return None


class TakeoverTest(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = tempfile.TemporaryDirectory(prefix="daybook-takeover-")
        self.addCleanup(self.directory.cleanup)
        self.data_dir = f"{self.directory.name}/data"

    def start(self, *flags: str, http_address: str = "127.0.0.1:0") -> Program:
        program = launch("beneficiary", f"--data_dir={self.data_dir}", f"--http_address={http_address}",
                         "--grpc_address=127.0.0.1:0", *flags)
        self.addCleanup(program.__exit__)
        return program

    def test_the_next_process_takes_over_and_no_write_is_lost_or_done_twice(self) -> None:
        first = self.start()
        address = told(first, "serving")["rest"]
        writers = [Writer(address, f"w{n}") for n in range(4)]
        for writer in writers:
            writer.start()

        def more_writes(number: int) -> None:
            before = sum(len(writer.answers) for writer in writers)
            wait_for(lambda: sum(len(writer.answers) for writer in writers) >= before + number, "more answers")

        more_writes(40)
        second = self.start("--wait_for_data", http_address=address)
        waiting = told(second, WAITING)
        self.assertEqual(waiting["data_dir"], self.data_dir)
        status, why = get(waiting["admin"], "/readyz?verbose")
        self.assertEqual(status, 503)
        self.assertIn(f"another process has {self.data_dir}", why)
        self.assertEqual(get(waiting["admin"], "/livez")[0], 200)
        more_writes(40)

        self.assertEqual(first.stop(), 0)
        ended = time.monotonic()
        admin = told(second, "serving")["admin"]
        print(f"served {time.monotonic() - ended:.3f} s after the first process had ended", flush=True)
        more_writes(40)
        for writer in writers:
            writer.stopping.set()
        for writer in writers:
            writer.join()
        print(f"the slowest write took {max(writer.longest for writer in writers):.3f} s", flush=True)
        wait_for(lambda: get(admin, "/readyz")[0] == 200, "ready")
        self.check_writes(address, writers)
        self.assertEqual(second.stop(), 0)

    def check_writes(self, address: str, writers: list[Writer]) -> None:
        for writer in writers:  # the list follows the log, so wait until it has the last write of each
            newest = {"Consistency-Token": list(writer.answers.values())[-1][2]}
            wait_for(lambda newest=newest: get(address, CLIENT, newest)[0] == 200, f"the last write of {writer.key}")
        found: list[str] = []
        cursor: str | None = ""
        while cursor is not None:
            page = json.loads(get(address, f"{CLIENT}?limit=200&cursor={cursor}")[1])
            found += [item["name"] for item in page["items"]]
            cursor = page["next_cursor"]
        self.assertEqual(len(found), len(set(found)), data_fault("a write was done twice"))
        for writer in writers:
            self.assertEqual(writer.wrong, [])
            self.assertLessEqual(set(writer.answers), set(found), data_fault("acknowledged writes are lost"))
            for key in list(writer.answers)[:20]:
                self.assertEqual(writer.send(key), writer.answers[key], data_fault(f"{key} has another outcome"))

    def test_of_several_that_wait_one_takes_over_and_the_others_wait_for_it(self) -> None:
        first = self.start()
        told(first, "serving")
        others = [self.start("--wait_for_data") for _ in range(3)]
        for other in others:
            told(other, WAITING)
        running = first
        while others:
            self.assertEqual(running.stop(), 0)
            running = wait_for(lambda: next((one for one in others if any('"serving"' in line for line in one.lines)),
                                            None), "another one serves")
            others.remove(running)
            for other in others:
                self.assertIsNone(other.process.poll(), other.lines)
        self.assertEqual(running.stop(), 0)

    def test_it_also_waits_if_the_first_process_has_its_admin_address(self) -> None:
        admin = told(self.start(), "serving")["admin"]
        second = self.start("--wait_for_data", f"--admin_address={admin}")
        self.assertEqual(told(second, WAITING)["admin"], "-")
        self.assertEqual(get(admin, "/readyz")[0], 200)

    def test_every_role_waits_and_can_be_stopped_meanwhile(self) -> None:
        brokers = f"--kafka_brokers=127.0.0.1:{free_ports(1)[0]}"
        for name, lock, flags in (("beneficiary", "events/0/LOCK", []), ("beneficiary", "read-models/LOCK", []),
                                  ("beneficiary", "events/1-of-2/LOCK", ["--partitions=2"]),
                                  ("beneficiary", "events/0/LOCK", [brokers, "--consume_commands", "--publish_events"]),
                                  ("beneficiary", "gateway-uk/LOCK",
                                   [brokers, "--gateway_only", "--bos=uk:bos-uk", "--kafka_connect=none"]),
                                  ("beneficiary", "read-models/LOCK", [brokers, "--queries_only"]),
                                  ("beneficiary-switch", "lock", [])):
            with self.subTest(lock=lock, flags=flags), tempfile.TemporaryDirectory(prefix="daybook-wait-") as data_dir:
                path = pathlib.Path(data_dir, lock)
                path.parent.mkdir(parents=True, exist_ok=True)
                with path.open("w") as file:
                    # RocksDB's locks are of the one kind, the switch's of the other.
                    (fcntl.flock if name == "beneficiary-switch" else fcntl.lockf)(file, fcntl.LOCK_EX)
                    with launch(name, f"--data_dir={data_dir}", "--wait_for_data", *flags) as program:
                        admin = told(program, WAITING)["admin"]
                        self.assertIn(f"another process has {data_dir}", get(admin, "/readyz?verbose")[1])
                        self.assertEqual(program.stop(), 0)
                self.assertEqual({found.name for found in path.parent.iterdir()}, {path.name}, "it changed the data")


if __name__ == "__main__":
    PROGRAMS = pathlib.Path(sys.argv.pop(1)).resolve()
    for variable in [name for name in os.environ if name.startswith(("BENEFICIARY_", "GATEWAY_", "QUERY_", "SWITCH_"))]:
        del os.environ[variable]
    unittest.main(verbosity=2)
