"""Calls of the real programs to other systems, which are small HTTP servers on loopback.

    outgoing_calls_test.py BINARY TOOL
"""

import dataclasses
import email.utils
import http.server
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import uuid
from collections.abc import Callable
from typing import Any
from unittest import mock

from stack.base import wait_until
from stack.handler import QuietHandler
from tests.system.service import Service

BINARY = ""
TOOL = ""
TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"
Reply = tuple[int, dict[str, str], Any]


@dataclasses.dataclass
class Call:
    at: float
    target: str
    headers: dict[str, str]
    body: Any


class Peer(http.server.ThreadingHTTPServer):
    daemon_threads = True

    def __init__(self, reply: Callable[[Call], Reply]) -> None:
        super().__init__(("127.0.0.1", 0), Exchange)
        self.reply = reply
        self.calls: list[Call] = []
        self.address = f"127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()

    def wait(self, calls: int) -> bool:
        return bool(wait_until(lambda: len(self.calls) >= calls, 60))

    def handle_error(self, request: Any, client_address: Any) -> None:
        pass  # the service has closed the connection


class Exchange(QuietHandler):
    protocol_version = "HTTP/1.1"
    server: Peer

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "null")
        call = Call(time.monotonic(), self.path, dict(self.headers), body)
        self.server.calls.append(call)
        status, headers, document = self.server.reply(call)
        self.respond(status, json.dumps(document).encode(), headers)

    def do_GET(self) -> None:
        self.do_POST()


def clear(call: Call, **more: str) -> Reply:
    return 200, {}, {"id": call.body["id"], "result": "clear", **more}


def applied(call: Call) -> Reply:
    return 200, {}, {"result": "applied", "revision": call.body["revision"]}


class OutgoingCallsTest(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="daybook-calls-")
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)

    def peer(self, reply: Callable[[Call], Reply]) -> Peer:
        peer = Peer(reply)
        self.addCleanup(peer.server_close)
        self.addCleanup(peer.shutdown)
        return peer

    def start(self, *flags: str, data: str = "data", **variables: str) -> Service:
        with mock.patch.dict(os.environ, variables):
            return Service(BINARY, str(self.directory / data), *flags)

    def create(self, service: Service, name: str, **headers: str) -> str:
        status, _, body = service.request(
            "POST", "/v1/clients/EBPCLI000042/beneficiaries",
            {"Idempotency-Key": str(uuid.uuid4()), "Prefer": "wait=30", "Content-Type": "application/json", **headers},
            json.dumps({"name": name, "type": "business"}))
        self.assertEqual(status, 201, body)
        return str(json.loads(body)["id"])

    def screened(self, service: Service, beneficiary: str) -> str:
        """The result, or the reason for a review."""

        def outcome() -> str:
            screening = json.loads(service.request("GET", f"/v1/beneficiaries/{beneficiary}")[2])["screening"]
            return str(screening.get("review") or screening["status"])

        wait_until(lambda: outcome() != "pending", 60)
        return outcome()

    def test_retry_after_delays_the_next_question_and_costs_no_try(self) -> None:
        def calls(name: str) -> list[Call]:
            return [call for call in provider.calls if call.body["name"] == name]

        def reply(call: Call) -> Reply:
            if len(calls(call.body["name"])) > 1:
                return clear(call)
            if call.body["name"] == "Seconds":
                return 429, {"Retry-After": "2"}, {}
            return 503, {"Retry-After": email.utils.formatdate(time.time() + 3, usegmt=True)}, {}

        provider = self.peer(reply)
        with self.start(f"--screening_url=http://{provider.address}/", "--screening_tries=1") as service:
            for name, beneficiary in {name: self.create(service, name) for name in ("Seconds", "Date")}.items():
                self.assertEqual(self.screened(service, beneficiary), "clear", name)
                first, second = calls(name)
                self.assertGreater(second.at - first.at, 1.9, name)

    def test_the_token_is_read_again_and_kept_while_its_file_is_missing(self) -> None:
        provider, token = self.peer(clear), self.directory / "token"
        token.write_text("first\n")
        with self.start(f"--screening_url=http://{provider.address}/", f"--screening_token_file={token}") as service:
            token.write_text("second\n")
            self.screened(service, self.create(service, "One"))
            token.unlink()
            self.screened(service, self.create(service, "Two"))
            self.assertEqual([call.headers["Authorization"] for call in provider.calls], ["Bearer second"] * 2)
            service.wait_line("cannot read --screening_token_file again")

    def test_a_large_response_is_read_and_an_oversized_one_is_named(self) -> None:
        provider = self.peer(lambda call: clear(call, matches="x" * int(call.body["name"])))
        with self.start(f"--screening_url=http://{provider.address}/", "--screening_tries=1") as service:
            large, oversized = self.create(service, "900000"), self.create(service, "1100000")
            self.assertEqual([self.screened(service, one) for one in (large, oversized)], ["clear", "WRONG_ANSWER"])
            service.wait_line("1048576 bytes")

    def test_a_failed_handshake_is_named(self) -> None:
        plain = self.peer(clear)
        with self.start(f"--screening_url=https://{plain.address}/", "--screening_tries=1", "--write_back_tls",
                        f"--write_back_address={plain.address}", "--write_back_instance=uk") as service, \
             mock.patch.object(Exchange, "handle", lambda it: it.wfile.write(b"HTTP/1.1 400 No\r\n\r\n")):
            self.assertEqual(self.screened(service, self.create(service, "One")), "TLS_FAILED")
            self.assertIn("TLS: ", service.wait_line("write-back to BOS is failing")["error"])
            self.assertIn(b"TLS: ", service.request("GET", "/write-back", edge="admin")[2])

    def test_the_proxy_is_used_only_with_the_setting(self) -> None:
        def reply(call: Call) -> Reply:
            return applied(call) if "daybook_id" in call.body else clear(call)

        server, proxy = self.peer(reply), self.peer(reply)
        address = f"127.1:{server.server_port}"  # loopback in a form that is not exempt from the proxy
        flags = [f"--screening_url=HTTP://{address}?k=1#x", f"--write_back_address={address}",
                 "--write_back_instance=uk"]
        for more, peer, prefix in (([], server, ""), (["--outbound_proxy"], proxy, f"http://{address}")):
            with self.start(*flags, *more, data=str(len(more)), http_proxy=proxy.address, no_proxy="other") as service:
                self.assertEqual(self.screened(service, self.create(service, "One")), "clear")
                self.assertTrue(peer.wait(2))
            self.assertEqual({call.target for call in peer.calls},
                             {f"{prefix}/?k=1", f"{prefix}/internal/daybook/changes"})

    def test_a_failed_connection_names_the_proxy_setting(self) -> None:
        provider = self.peer(clear)
        with self.start(f"--screening_url=http://{provider.address}/", "--screening_tries=1") as service, \
             mock.patch.object(Exchange, "handle", lambda _: None):
            self.assertEqual(self.screened(service, self.create(service, "One")), "NO_ANSWER")
            self.assertIn("--outbound_proxy", service.wait_line("the screening provider returns no results")["error"])

    def test_calls_continue_the_callers_trace_with_or_without_a_collector(self) -> None:
        collector = self.peer(lambda _: (429, {"Retry-After": "1"}, {}) if len(collector.calls) == 1 else (200, {}, {}))
        for version, flags in (("00", []), ("01", [f"--trace_endpoint=http://{collector.address}"])):
            provider, bos = self.peer(clear), self.peer(applied)
            with self.start(f"--screening_url=http://{provider.address}/", f"--write_back_address={bos.address}",
                            "--write_back_instance=uk", *flags, data=version,
                            OTEL_RESOURCE_ATTRIBUTES="team = a%2Cb,broken,service.name=other") as service:
                self.screened(service, self.create(service, "One", tracestate="vendor=1",
                                                   traceparent=f"{version}-{TRACE}-00f067aa0ba902b7-01"))
                self.assertTrue(bos.wait(1))
                for call in (provider.calls[0], bos.calls[0]):
                    self.assertRegex(call.headers.get("traceparent", ""), f"^00-{TRACE}-[0-9a-f]{{16}}-01$")
                    self.assertEqual(call.headers["tracestate"], "vendor=1")
                self.assertTrue(not flags or wait_until(lambda: "call provider" in str(collector.calls), 60))
        first, second = collector.calls[:2]
        self.assertEqual(first.body, second.body)
        self.assertGreater(second.at - first.at, 0.9)
        self.assertIn("'traceState': 'vendor=1'", str(collector.calls))
        resource = {one["key"]: one["value"]["stringValue"]
                    for one in first.body["resourceSpans"][0]["resource"]["attributes"]}
        self.assertEqual((resource["team"], resource["service.name"]), ("a,b", "other"))
        self.assertTrue(resource["service.instance.id"])

    def test_a_rejected_change_is_parked_with_its_status_until_an_operator_retries_it(self) -> None:
        bos = self.peer(lambda call: (413, {}, {}) if "Large" in str(call.body) else applied(call))
        flags = [f"--write_back_address={bos.address}", "--write_back_instance=uk"]

        def page() -> Any:
            return json.loads(service.request("GET", "/write-back", edge="admin")[2])

        with self.start(*flags) as service:
            large = self.create(service, "Large")
            self.assertIn("status 413", str(service.wait_line("write-back to BOS is failing")))
            self.assertEqual(service.wait_line("BOS keeps rejecting", 120)["beneficiary"], large)
            small = self.create(service, "Small")
            self.assertTrue(wait_until(lambda: small in str(bos.calls) and page()["waiting_count"] == 1, 60))
            self.assertEqual(service.stop(), 0)
        with self.start(*flags) as service:
            self.assertTrue(wait_until(lambda: page()["parked_count"] == 1, 60))
            self.assertEqual(page()["waiting"][0]["error"], "BOS responds with status 413")
            self.assertIn(f'action="/write-back/{large}:retry"'.encode(),
                          service.request("GET", "/write-back", {"Accept": "text/html"}, edge="admin")[2])
            self.assertEqual(service.request("POST", f"/write-back/{small}:retry", edge="admin")[0], 404)
            self.assertEqual(service.request("POST", f"/write-back/{large}:retry", edge="admin")[0], 200)
            self.assertTrue(wait_until(lambda: page()["parked_count"] == 1, 60))
            self.assertEqual(sum(call.body["daybook_id"] == large for call in bos.calls), 9)
            bos.reply = applied
            self.assertEqual(service.request("POST", "/write-back:retry", edge="admin")[0], 200)
            self.assertTrue(wait_until(lambda: page()["waiting_count"] == 0, 60))

    def test_a_change_in_its_backoff_is_reported_after_a_restart(self) -> None:
        bos = self.peer(lambda _: (503, {"Retry-After": "600"}, {}))
        flags = [f"--write_back_address={bos.address}", "--write_back_instance=uk"]

        def expect(path: str, text: bytes) -> None:
            self.assertTrue(wait_until(lambda: text in service.request("GET", path, edge="admin")[2], 30), text)

        with self.start(*flags) as service:
            self.create(service, "One")
            expect("/metrics", b'process_deadlines{process="write_back"} 1')
        with self.start(*flags) as service:
            expect("/write-back", b"BOS responds with status 503")
            expect("/readyz?verbose", b"1 failing")
        self.assertEqual(len(bos.calls), 1)
        with self.start("--accept_schema_changes=write_back") as service:
            expect("/readyz?verbose", b"[!]process.write_back: it has run")

    def test_the_daybook_command_follows_retry_after_and_names_the_status(self) -> None:
        replies: list[Reply] = [(200, {}, {}), (503, {"Retry-After": "1"}, {}), (502, {}, "Bad Gateway")]
        admin = self.peer(lambda _: replies.pop(0))
        done = subprocess.run([TOOL, "state", admin.address, "beneficiary/1"], capture_output=True, text=True,
                              timeout=60, check=False)
        self.assertIn("status 502", done.stderr)
        self.assertGreater(admin.calls[2].at - admin.calls[1].at, 0.9)


if __name__ == "__main__":
    BINARY, TOOL = sys.argv.pop(1), sys.argv.pop(1)
    unittest.main()
