"""Transfers through a real broker obey the rules of the HTTP API, and every command gets a result.

    adapter_test.py TRANSFERS
"""

import base64
import contextlib
import datetime
import hashlib
import http.server
import json
import pathlib
import sys
import threading
import unittest

from stack import python
from stack.base import HOST, scratch_folder
from stack.handler import QuietHandler
from stack.kafka_cluster import Cluster
from tests.system.service import Service, run_program, wait_for
from tests.system.transfers.adapter import COMMANDS, Adapter

TRANSFERS = ""
SECRET = b"a" * 32


def base64url(raw):
    return base64.urlsafe_b64encode(raw).decode().rstrip("=")


def request_of(transfer, amount="1.11", payer="alpha", payee="beta", seconds=None):
    expiration = datetime.datetime(2100, 1, 1, tzinfo=datetime.UTC)
    if seconds is not None:
        expiration = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)
    return json.dumps({"transferId": transfer, "payerFsp": payer, "payeeFsp": payee, "ilpPacket": "AYI",
                       "amount": {"currency": "USD", "amount": amount}, "expiration": expiration.isoformat(),
                       "condition": base64url(hashlib.sha256(SECRET).digest())}).encode()


FULFILMENT = json.dumps({"fulfilment": base64url(SECRET), "transferState": "COMMITTED"}).encode()
REJECTION = json.dumps({"errorInformation": {"errorCode": "5104", "errorDescription": "closed"}}).encode()


def summary(result):
    """For example "Changed ABORTED 4200", or "Rejected 3101"."""
    status = getattr(result, "transfer", result)
    code = json.loads(status.body).get("errorInformation", {}).get("errorCode", "")
    return " ".join(filter(None, (type(result).__name__, getattr(status, "transfer_state", ""), code)))


class Bank(QuietHandler):
    heard = []

    def do_POST(self):
        self.heard.append((self.command, self.path, self.rfile.read(int(self.headers["Content-Length"]))))
        self.respond(202)

    do_PUT = do_POST


class AdapterTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        stack = cls.enterClassContext(contextlib.ExitStack())
        cls.folder = stack.enter_context(scratch_folder("transfers-adapter-"))
        brokers = Cluster(cls.folder / "kafka", brokers=1)
        stack.callback(brokers.end)
        cls.brokers = f"--kafka_brokers={brokers.start().bootstrap}"
        cls.start()
        stack.callback(cls.stop)
        bank = stack.enter_context(http.server.ThreadingHTTPServer((HOST, 0), Bank))
        threading.Thread(target=bank.serve_forever, daemon=True).start()
        stack.callback(bank.shutdown)
        for name, endpoint in (("alpha", "kafka"), ("beta", "kafka"), ("web", f"{HOST}:{bank.server_port}")):
            account = json.dumps({"net_debit_cap": "1000.00", "endpoint": endpoint})
            assert cls.service.request("PUT", f"/accounts/{name}.USD", body=account)[0] == 202
        cls.adapter = stack.enter_context(contextlib.closing(Adapter(brokers.bootstrap, cls.folder)))

    @classmethod
    def start(cls):
        cls.service = Service(TRANSFERS, cls.folder / "data", cls.brokers, "--consume_commands", "--publish_events",
                              "--atomic_transfers", "--partitions=2")

    @classmethod
    def stop(cls):
        cls.service.__exit__()

    def ask(self, kind, transfer, sender, body, expected, command_id="", **headers):
        sent = self.adapter.send(kind, transfer, {"fspiop-source": sender, **headers}, body, command_id)
        result = self.adapter.result(transfer)
        self.assertEqual(summary(result), expected, result)
        self.assertEqual(getattr(result, "command_id", sent), sent)
        return result

    def test_a_transfer_and_its_duplicates_across_a_kill(self):
        request, same_id = request_of("t1"), "6f1c1b4e-8a51-4d0e-9f55-0c1f4d7c2a10"
        reserved = self.ask("Prepare", "t1", "alpha", request, "Changed RESERVED", same_id, Date="today", Cookie="x")
        self.assertEqual((reserved.payee_fsp, reserved.body), ("beta", request.decode()))
        self.assertEqual([(h.name, h.value) for h in reserved.headers], [("FSPIOP-Source", "alpha"), ("Date", "today")])
        self.ask("Prepare", "t1", "alpha", request, "Unchanged RESERVED", same_id)
        self.ask("Prepare", "t1", "alpha", request_of("t1", "2.00"), "Rejected 3106")
        self.stop()
        self.start()
        self.ask("Fulfil", "t1", "alpha", FULFILMENT, "Rejected 3100")
        self.assertEqual(self.ask("Fulfil", "t1", "beta", FULFILMENT, "Changed COMMITTED").body, FULFILMENT.decode())
        self.ask("Fulfil", "t1", "beta", FULFILMENT, "Unchanged COMMITTED")
        self.ask("Prepare", "t1", " alpha ", b"\xef\xbb\xbf" + request, "Unchanged COMMITTED")
        self.ask("Abort", "t1", "beta", REJECTION, "Rejected 3100")
        self.assertEqual(self.service.request("GET", "/transfers/t1", {"FSPIOP-Source": "alpha"})[0], 400)

    def test_every_way_to_abort(self):
        self.ask("Prepare", "a1", "alpha", request_of("a1", "5000"), "Changed ABORTED 4200")
        self.ask("Prepare", "a2", "nobody", request_of("a2", payer="nobody"), "Changed ABORTED 3202")
        self.ask("Prepare", "a3", "alpha", request_of("a3", payee="b" * 300), "Changed ABORTED 3203")
        self.ask("Prepare", "a4", "alpha", request_of("a4"), "Changed RESERVED")
        self.ask("Abort", "a4", "beta", REJECTION, "Changed ABORTED 5104")
        self.adapter.send("Prepare", "a5", {"FSPIOP-Source": "alpha"}, request_of("a5", seconds=2))
        while (result := summary(self.adapter.result("a5"))) == "Changed RESERVED":
            pass
        if result != "Rejected 3100":  # on a slow machine, it has expired on arrival
            self.assertEqual(result, "Changed ABORTED 3303")
            self.ask("Fulfil", "a5", "beta", FULFILMENT, "Rejected 3303")

    def test_invalid_requests_are_rejected_and_leave_the_id_free(self):
        valid = request_of("r1")
        self.ask("Fulfil", "r1", "beta", FULFILMENT, "Rejected 3208")
        self.ask("Prepare", "r1", "", valid, "Rejected 3102")
        self.ask("Prepare", "r1", "alpha", valid, "Rejected 3001", Accept="text/html")
        self.ask("Prepare", "r1", "alpha", valid, "Rejected 3101", Date="today\nFSPIOP-Source: beta")
        self.ask("Prepare", "r1", "alpha", request_of("r1", seconds=-1), "Rejected 3100")
        self.ask("Prepare", "r1", "alpha", valid + b" " * (512 << 10), "Rejected 3101")
        unpublishable = valid + b" " * 1_040_000
        self.assertEqual(self.service.request("POST", "/transfers", {"FSPIOP-Source": "alpha"}, unpublishable)[0],
                         400)
        for sender, body in (("beta", valid), ("b" * 9000, valid), ("alpha", request_of("r2")), ("alpha", b""),
                             ("alpha", request_of("r1", "-1")), ("alpha", b'{"\xff":"\xc3"}'),
                             ("alpha", request_of("r1", "1.111")), ("alpha", request_of("r1", "1.00001")),
                             ("b" * 1_100_000, valid)):
            self.ask("Prepare", "r1", sender, body, "Rejected 3101")
        self.ask("Prepare", "r1", "alpha", valid, "Changed RESERVED")

    def test_other_commands_become_dead_letters(self):
        for stream, kind in (("account/alpha.USD", "transfers.v1.Credit"), ("transfer/d1", "transfers.v1.Prepare"),
                             ("transfer/d1", "transfers.v1.AdapterCommand"),
                             ("account/alpha.USD", "transfers.topics.v1.Prepare")):
            sent = self.adapter.send_record(stream, kind, b"")
            self.assertIn(("ce_id", sent.encode()), self.adapter.next_record(f"{COMMANDS}.dlq").headers())

    def test_each_participant_has_its_own_transport(self):
        request = request_of("m1", payee="web")
        self.ask("Prepare", "m1", "alpha", request, "Changed RESERVED")
        wait_for(lambda: ("POST", "/transfers", request) in Bank.heard, "the payee is called")
        self.assertEqual(self.service.request("PUT", "/transfers/m1", {"FSPIOP-Source": "web"}, FULFILMENT)[0], 200)
        self.assertEqual(summary(self.adapter.result("m1")), "Changed COMMITTED")
        request = request_of("m2", payer="web")
        self.assertEqual(self.service.request("POST", "/transfers", {"FSPIOP-Source": "web"}, request)[0], 202)
        self.assertEqual(summary(self.adapter.result("m2")), "Changed RESERVED")
        self.ask("Fulfil", "m2", "beta", FULFILMENT, "Changed COMMITTED")
        wait_for(lambda: ("PUT", "/transfers/m2", FULFILMENT) in Bank.heard, "the payer is called")

    def test_commands_need_published_results(self):
        refusal = run_program(TRANSFERS, f"--data_dir={self.folder / 'x'}", self.brokers, "--consume_commands", code=2)
        self.assertIn("needs --publish_events", refusal.stderr)


if __name__ == "__main__":
    python.enter("adapter", pathlib.Path(__file__).with_name("requirements.txt"))
    TRANSFERS = sys.argv.pop(1)
    unittest.main()
