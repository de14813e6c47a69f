"""A participant that hangs or fails delays no other, even behind the same address, and its failures are visible.

    isolation_test.py TRANSFERS
"""

import http.server
import json
import sys
import tempfile
import threading
import unittest

from stack.base import wait_until
from stack.handler import QuietHandler
from tests.system.service import Service

TRANSFERS = ""
CONNECTIONS_MAX = 64  # to one participant


class Proxy(http.server.ThreadingHTTPServer):
    """All participants. It never responds for `slow`, and responds with 500 for `broken`."""

    request_queue_size = 256

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.asked: list[str] = []
        self.released = threading.Event()


class Handler(QuietHandler):
    server: Proxy

    def do_POST(self) -> None:
        payee = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["payeeFsp"]
        self.server.asked.append(payee)
        if payee == "slow":
            self.server.released.wait()
            return
        self.respond(500 if payee == "broken" else 202)


class IsolationTest(unittest.TestCase):
    def setUp(self) -> None:
        self.proxy = Proxy()
        threading.Thread(target=self.proxy.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(self.proxy.server_close)
        self.addCleanup(self.proxy.shutdown)
        self.addCleanup(self.proxy.released.set)
        self.service = self.enterContext(Service(TRANSFERS, self.enterContext(tempfile.TemporaryDirectory())))
        account = json.dumps({"net_debit_cap": "10000", "endpoint": f"127.0.0.1:{self.proxy.server_port}"})
        for name in ("payer", "quick", "slow", "broken"):
            self.assertEqual(self.service.request("PUT", f"/accounts/{name}.EUR", {}, account)[0], 202)

    def prepare(self, name: str, payee: str) -> None:
        body = {"transferId": name, "payerFsp": "payer", "payeeFsp": payee, "ilpPacket": "AYI", "condition": "A" * 43,
                "amount": {"currency": "EUR", "amount": "1"}, "expiration": "2100-01-01T00:00:00.000Z"}
        status = self.service.request("POST", "/transfers", {"FSPIOP-Source": "payer"}, json.dumps(body))[0]
        self.assertEqual(status, 202)

    def metric(self, name: str) -> float:
        return sum(self.service.metric_values(name))

    def test_a_hanging_payee_delays_no_other(self) -> None:
        for number in range(1100):
            self.prepare(f"t{number}", "slow")
        self.assertTrue(wait_until(lambda: self.metric("process_calls_waiting") == 1100, 60))

        def overtakes() -> bool:
            timeouts, asked = self.metric("process_calls_failed_total"), self.proxy.asked.count("quick")
            self.prepare(f"q{asked}", "quick")
            self.assertTrue(wait_until(lambda: self.proxy.asked.count("quick") > asked, 60))
            return self.metric("process_calls_failed_total") == timeouts

        def overtakes_after_a_restart() -> bool:
            self.service.kill()
            asked = self.proxy.asked.count("slow")
            self.service = self.enterContext(Service(TRANSFERS, self.service.data_dir))
            self.assertTrue(wait_until(lambda: self.proxy.asked.count("slow") >= asked + CONNECTIONS_MAX, 60))
            return overtakes()

        # On a slow machine, the first calls time out before the last ones start, so every attempt meets a timeout.
        # After a restart, they all start together.
        self.assertTrue(overtakes() or wait_until(overtakes_after_a_restart, 60),
                        "it waits until hanging calls have timed out")

    def test_a_failing_call_is_reported(self) -> None:
        self.prepare("t", "broken")
        self.assertTrue(wait_until(lambda: self.metric("process_calls_failing") == 1, 60))


if __name__ == "__main__":
    TRANSFERS = sys.argv.pop(1)
    unittest.main(verbosity=2)
