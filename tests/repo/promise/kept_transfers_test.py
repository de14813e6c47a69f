"""Today's `transfers` makes the calls that release 0.3.0 still owed, and completes its open transfers.

The open transfers expire in 2096, and callbacks are given up by their count, so the date does not matter.

Run by ctest; by hand: kept_transfers_test.py TRANSFERS DAYBOOK
"""

import base64
import http.server
import json
import pathlib
import sys
import threading
import unittest

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
import kept
from tests.data_fault import data_fault
from tests.system.service import Service

TRANSFERS = DAYBOOK = ""
KEPT = "0.3.0/transfers"
FACTS = kept.facts_of(KEPT)
OWED = {("received", "POST"), ("reserved-request-pending", "POST"), ("committed-callback-pending", "PUT"),
        ("committed-patch-pending", "PATCH"), ("aborted-callback-pending", "PUT")}
OPEN = ("received", "reserved", "reserved-request-pending")
FULFILMENT = base64.urlsafe_b64encode(bytes(range(32))).decode().rstrip("=")
POSITIONS = {"north": 90000, "east": 15000, "south": -105000, "west": 0}  # once the open transfers are committed


class TransfersTest(kept.KeptTest):
    def start_participants(self):
        """Serves the endpoint of all kept accounts. Returns the set that collects (transfer, method) of each call."""
        calls = set()

        class Handler(http.server.BaseHTTPRequestHandler):
            def accept(self):
                text = self.path + self.rfile.read(int(self.headers["Content-Length"])).decode()
                calls.update((name, self.command) for name, key in FACTS["transfers"].items() if key in text)
                self.send_response(200)
                self.send_header("Content-Length", "0")
                self.send_header("Connection", "close")
                self.end_headers()

            do_POST = do_PUT = do_PATCH = accept

            def log_message(self, *_):
                pass

        address = ("127.0.0.1", int(FACTS["endpoint"].rpartition(":")[2]))
        server = self.when_free(address[1], lambda: http.server.ThreadingHTTPServer(address, Handler))
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return calls

    def fulfil(self, service, name):
        headers = {"FSPIOP-Source": "south",
                   "Content-Type": "application/vnd.interoperability.transfers+json;version=1.1"}
        body = json.dumps({"transferState": "COMMITTED", "fulfilment": FULFILMENT})
        self.assertEqual(service.request("PUT", f"/transfers/{FACTS['transfers'][name]}", headers, body)[0], 200)

    def test_owed_calls_are_made_and_open_transfers_complete(self):
        folder, calls = self.unpack(f"{KEPT}/data.tar.xz") / "data", self.start_participants()
        with Service(TRANSFERS, folder, f"--outcome_retention={kept.OUTCOME_RETENTION}") as service:
            self.assert_answers(service, kept.lines_of(f"{KEPT}/answers.ndjson.gz"), at_least=17)
            self.assert_eventually(lambda: OWED - calls, set())
            for name in OPEN:
                self.fulfil(service, name)
            self.assert_eventually(
                lambda: {name: self.get(service, f"/accounts/{name}.EUR")["position"] for name in POSITIONS}, POSITIONS)
            results = {(name, "PUT") for name in OPEN}
            self.assert_eventually(lambda: results - calls, set())
            self.assertEqual(service.stop(), 0)
        self.assertEqual(calls, OWED | results, data_fault("a call that had been made was repeated"))
        self.run_tool(DAYBOOK, "verify", folder)


if __name__ == "__main__":
    TRANSFERS, DAYBOOK = sys.argv[1:3]
    del sys.argv[1:3]
    unittest.main(verbosity=2)
