"""A client's writes move from BOS to Daybook and back while they go on, and both sides stay equal.

    move_writes_live_test.py SERVICE SWITCH          the one-process service, and the switch in front of it
"""

import concurrent.futures
import json
import sys
import threading
import unittest
from typing import Any

from stack.base import scratch_folder, wait_until
from stack.daybook import Service
from stack.stack import Stack
from tests.system.stack import compare
from tests.system.switch_process import SwitchProcess

SERVICE = SWITCH = ""
CLIENT = "EBPCLI000001"


class MoveWritesLiveTest(unittest.TestCase):
    def setUp(self) -> None:
        path = self.enterContext(scratch_folder("move-writes-live-"))
        self.stack = Stack(path / "stack")
        self.addCleanup(self.stack.remove)
        self.stack.up(clients=3, beneficiaries=12)
        self.bos = self.stack.bos[0]
        bos = self.bos.url.removeprefix("http://")
        self.service = Service(path / "beneficiary", "beneficiary", SERVICE, lambda: {
            "bos": "uk:bos", "kafka_connect": "none",
            "kafka_brokers": self.stack.kafka.bootstrap, "write_back_address": bos,
            "write_back_instance": "uk"}, ("http", "grpc", "admin"))
        self.addCleanup(self.service.remove)
        self.service.start()
        self.assertTrue(wait_until(lambda: not self.differences(), 90), "BOS's beneficiaries never came")
        self.switch = SwitchProcess(SWITCH, str(path / "switch"), bos, self.service.address("http"),
                                    "--settling_time=3s", "--compare_timeout=60s")
        self.addCleanup(self.switch.__exit__, None, None, None)

    def differences(self) -> list[Any]:
        found: list[Any] = compare.compat_differences(
            self.stack.postgres, self.bos, self.service.address("http"))[1]
        return found

    def write(self, method: str, path: str, body: object = None) -> tuple[str, Any]:
        """Who answered, and what."""
        status, headers, text = self.switch.request(method, path, {"Content-Type": "application/json"},
                                                    None if body is None else json.dumps(body))
        self.assertLess(status, 300, text)
        return headers["X-Answered-By"], json.loads(text) if text else None

    def move(self, side: str) -> None:
        """A slow machine may need more than one try: 2 s for the last writes to arrive are not much there."""
        answers: list[Any] = []

        def moves() -> bool:
            answers.append(self.switch.admin("PUT", f"/api/writes/clients/{CLIENT}", {"mode": side, "by": "a test"}))
            return bool(answers[-1][0] == 200)

        self.assertTrue(wait_until(moves, 90), answers[-1:])

    def test_writes_move_there_and_back(self) -> None:
        answered, made = self.write("POST", "/beneficiaries", {"client_id": CLIENT, "name": "Made at BOS"})
        self.assertEqual(answered, "bos")
        path = f"/beneficiaries/{made['beneficiary_id']}"
        over = threading.Event()
        sides: list[str] = []

        def write_on() -> None:
            while not over.is_set():
                sides.append(self.write("PATCH", path, {"name": f"Name {len(sides)}"})[0])
                over.wait(0.05)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            writer = pool.submit(write_on)
            try:
                self.move("daybook")
                answered, here = self.write("POST", "/beneficiaries", {"client_id": CLIENT, "name": "Made in Daybook"})
                self.assertEqual(answered, "daybook")
                self.move("bos")
            finally:
                over.set()
            writer.result()  # raises what went wrong there
        self.assertEqual({"bos", "daybook"}, set(sides))
        # The id that Daybook gave works at BOS, too.
        self.assertEqual(self.write("PATCH", f"/beneficiaries/{here['beneficiary_id']}", {"name": "Changed"})[0], "bos")
        self.assertTrue(wait_until(lambda: not self.differences(), 90), "the sides differ")
        last = self.write("GET", path)[1]["name"]
        self.assertEqual(last, f"Name {len(sides) - 1}")


if __name__ == "__main__":
    SERVICE, SWITCH = sys.argv.pop(1), sys.argv.pop(1)
    unittest.main(verbosity=2)
