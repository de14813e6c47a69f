#!/usr/bin/env python3
"""An erased holder is on no route, in no call and in no file, also after a restore: erasure_test.py ACCOUNTS DAYBOOK"""

import base64
import contextlib
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
import uuid

ROOT = next(p for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file())
sys.path.insert(0, str(ROOT))
from examples.accounts.demo.partner import Partner
from stack.base import wait_until
from tests.data_fault import data_fault
from tests.system.service import Service
from tests.system.traces import files_with

ACCOUNTS = DAYBOOK = ""
MARKER = "zq7wxk2lmp9v"
# The marker as text, and in base64 at each alignment.
TRACES = re.compile("|".join([MARKER, *(re.escape(base64.b64encode(b"." * n + MARKER.encode()).decode()[4:16])
                                        for n in range(3))]))
STAFF = {"X-Caller-Identity": "staff", "X-Read-Clients": "*", "X-Write-Clients": "*", "X-Roles": "*"}
RECORDED = (ROOT / "tests/repo/promise/recorded/routes.txt").read_text("utf-8").split()
RECORDED_ROUTES = [line.split(":", 3)[1:] for line in RECORDED if line.startswith("accounts:")]
STREAMS = ("stream=account/{id}", "stream=validation/{id}/1")
QUERIES = {
    ("http", "/events"): ["wait=0"],
    ("admin", "/events"): [f"log=events/{n}-of-2&from=1" for n in range(2)],
    ("admin", "/upcasts"): [f"partition={n}&from=1" for n in range(2)],
    ("admin", "/state"): [*STREAMS, *(f"{stream}&at=1" for stream in STREAMS)],
    ("admin", "/console/state"): STREAMS,
    ("admin", "/console/events"): ["", "key={id}", *STREAMS],
    ("admin", "/console/causes"): ["event={place}"],
    ("admin", "/console/processes"): ["name=validation", "name=validation&key={id}", "name=validation&failing=1"],
}


class Validator(Partner):
    """Notes each request. It is down for the marker while `is_down`, and repeats the request in its error."""

    def __init__(self):
        self.requests, self.is_down = [], False
        super().__init__()

    def respond(self, path, key, request):
        self.requests.append(json.dumps(request))
        if self.is_down and MARKER in self.requests[-1]:
            return 503, request
        return super().respond(path, key, request)


class ErasureTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-erasure-")))
        self.register = f"--erasure_register={self.folder}/register"
        self.start("data", self.register)

    def start(self, name, *flags):
        """Each start has its own partner, so that it gets no call from an earlier one."""
        self.partner = self.enterContext(contextlib.closing(Validator()))
        self.data = self.folder / name
        self.service = self.enterContext(Service(
            ACCOUNTS, self.data, "--partitions=2", f"--validator_url={self.partner.url}",
            f"--bank_url={self.partner.url}", "--read_clients_header=X-Read-Clients",
            "--write_clients_header=X-Write-Clients", "--roles_header=X-Roles", *flags, until=Service.SERVING))
        self.until(lambda: self.send("GET", "/readyz?exclude=erasures", edge="admin")[0] == 200)

    def until(self, condition):
        self.assertTrue(wait_until(condition, 60), "".join(self.service.lines[-10:]))

    def send(self, method, path, body=None, key=None, edge="rest"):
        headers = STAFF | {"Idempotency-Key": key or str(uuid.uuid4()), "Prefer": "wait=30"}
        text = None if method == "GET" else json.dumps(body or {})
        status, _, response = self.service.request(method, path, headers, text, edge=edge)
        return status, response.decode(errors="replace")

    def create(self, holder, key=None):
        applicant = {"client_id": "acme", "holder": holder, "email": f"{holder}@example.com"}
        status, body = self.send("POST", "/accounts", applicant, key)
        return json.loads(body)["id"] if status == 201 else body

    def validated(self, holder, key=None):
        account = self.create(holder, key)
        self.until(lambda: "STATUS_VALIDATED" in self.send("GET", f"/accounts/{account}")[1])
        return account

    def forget(self, account):
        for verb in ("deactivate", "forget"):
            self.assertLess(self.send("POST", f"/accounts/{account}:{verb}")[0], 300)

    def daybook(self, *arguments):
        subprocess.run([DAYBOOK, *arguments], stdout=subprocess.DEVNULL, timeout=120, check=True)

    def back_up(self):
        self.daybook("backup", f"127.0.0.1:{self.service.ports['admin']}", self.folder / "backups")

    def restore(self, *flags):
        self.assertEqual(self.service.stop(), 0)
        self.daybook("restore", self.folder / "backups", self.folder / "restored")
        self.start("restored", *flags)

    def erasure(self):
        (erasure,) = json.loads(self.send("GET", "/erasures", edge="admin")[1])["erasures"]
        return erasure

    def sweep_until(self, is_done):
        def sweep():
            wanted = json.loads(self.send("POST", "/erasures/sweep", edge="admin")[1])["sweeps"]
            self.until(lambda: json.loads(self.send("GET", "/erasures/sweep", edge="admin")[1])["sweeps"] >= wanted)
            return is_done(self.erasure())
        self.until(sweep)

    def assert_swept(self):
        self.sweep_until(lambda erasure: erasure["state"] == "swept")
        self.assertEqual(files_with(MARKER, self.data), [], data_fault("erased data is left in files"))

    def routes_with_marker(self, account):
        """Asks every recorded route, except for operators' actions and for the writes that would erase the account."""
        found, created = [], self.send("GET", f"/console/events?stream=account/{account}", edge="admin")[1]
        place = "{partition}:{position}".format(**min(json.loads(created)["events"], key=lambda one: one["revision"]))
        for edge, method, route in RECORDED_ROUTES:
            if method != "GET" and (edge == "admin" or route.endswith((":deactivate", ":forget"))):
                continue
            for query in QUERIES.get((edge, route), [""]):
                path = re.sub(r"{\w+}", account, f"{route}?{query.replace('{place}', place)}".removesuffix("?"))
                status, body = self.send(method, path, edge=edge.replace("http", "rest"))
                self.assertFalse(query and status >= 400, f"{path}: {body}")
                if TRACES.search(body):
                    found.append(f"{edge} {method} {route}")
        return found

    def assert_nowhere(self, account, calls_before=0):
        self.assertEqual(self.routes_with_marker(account), [], data_fault("erased data is served"))
        self.validated(uuid.uuid4().hex)  # a later call has been made, so an earlier one was due too
        self.assertNotIn(MARKER, str(self.partner.requests[calls_before:]), data_fault("erased data is sent"))

    def test_a_marker_leaves_every_route_call_and_file_also_across_a_restore(self):
        self.partner.is_down = True
        account = self.create(MARKER)
        self.until(lambda: self.partner.requests)
        self.assertGreater(len(set(self.routes_with_marker(account))), 7)
        self.back_up()
        self.forget(account)
        self.assertEqual(self.routes_with_marker(account), [], data_fault("erased data is served"))
        self.assert_nowhere(account, len(self.partner.requests))  # an attempt may have been under way

        self.service.kill()
        self.start("data", self.register, "--erasure_sweep=24h")
        self.assert_nowhere(account)
        self.assertNotEqual(files_with(MARKER, self.data), [])
        self.assert_swept()

        self.restore(self.register, "--erasure_sweep=24h")
        self.assert_nowhere(account)
        self.forget(account)
        self.assert_nowhere(account)
        self.assert_swept()
        self.assert_nowhere(account)

    def test_a_restore_withholds_only_the_erased_account(self):
        erased, other = self.validated(MARKER), self.validated("other")
        self.back_up()
        self.forget(erased)
        self.restore(self.register)
        self.assertIn("other", self.send("GET", f"/accounts/{other}")[1])
        self.assertIn("other", self.send("GET", f"/accounts/{other}/history")[1])
        status, headers, body = self.service.request("GET", "/accounts", STAFF)
        self.assertEqual((status, headers["Missing-Changes"], [row["id"] for row in json.loads(body)["items"]]),
                         (200, "1", [other]))
        self.assertIn("erasures-missing", self.send("GET", f"/accounts/{erased}")[1])
        status, report = self.send("GET", "/readyz?verbose", edge="admin")
        self.assertEqual(status, 200)
        self.assertIn("Send their erasing commands again", report)
        self.forget(erased)
        self.until(lambda: self.send("GET", f"/accounts/{erased}")[0] == 200)

    def test_restored_data_requires_its_register_until_that_is_dropped(self):
        self.back_up()
        with self.assertRaisesRegex(RuntimeError, "Set --erasure_register"):
            self.restore()
        self.start("restored", "--drop_erasure_register")
        self.service.stop()
        self.start("restored")

    def test_a_resent_create_does_not_bring_an_erased_holder_back(self):
        self.validated("other")
        self.back_up()
        self.forget(self.validated(MARKER, key="order-7"))
        self.restore(self.register)
        self.assertIn("resource-erased", self.create(MARKER, key="order-7"))
        self.assertNotIn(MARKER, self.send("GET", "/accounts")[1], data_fault("an erased holder is back"))

    def test_an_erasure_waits_for_a_checkpoint_that_has_its_values(self):
        self.service.stop()
        self.start("data", self.register, "--erasure_sweep=24h")
        account = self.validated(MARKER)
        checkpoint = json.loads(self.send("POST", "/checkpoints", edge="admin")[1])["path"]
        self.forget(account)
        self.sweep_until(lambda erasure: erasure["state"] == "swept" or "checkpoint" in erasure["reason"])
        self.assertIn(checkpoint, str(self.erasure()["reason"]), data_fault("a checkpoint has swept values"))
        self.send("DELETE", f"/checkpoints/{pathlib.Path(checkpoint).name}", edge="admin")
        self.until(lambda: self.erasure()["state"] == "swept")
        self.assertEqual(files_with(MARKER, self.data), [], data_fault("erased data is left in files"))


if __name__ == "__main__":
    ACCOUNTS, DAYBOOK = sys.argv[1:3]
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]], verbosity=2)
