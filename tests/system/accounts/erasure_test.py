"""An erased holder is on no route, in no call and in no file, also after a restore.

    erasure_test.py ACCOUNTS DAYBOOK [ErasureTest | TopicsTest]
"""

import contextlib
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
import uuid

from examples.accounts.demo.partner import Partner
from stack.base import wait_until
from stack.kafka import Broker
from tests.data_fault import data_fault
from tests.system.markers import MARKER, TRACES, grpc_response, recorded_routes, records_of
from tests.system.service import Service
from tests.system.traces import files_with

ACCOUNTS = DAYBOOK = ""
TOPIC = "accounts.account.events.v1"
STAFF = {"X-Caller-Identity": "staff", "X-Read-Clients": "*", "X-Write-Clients": "*", "X-Roles": "*"}
ROUTES = sorted({*recorded_routes("accounts"), ("admin", "GET", "/console/calls")})
STREAMS = ("stream=account/{id}", "stream=validation/{id}/1")
QUERIES = {
    ("rest", "/events"): ["wait=0"],
    ("admin", "/events"): [f"log=events/{n}-of-2&from=1" for n in range(2)],
    ("admin", "/upcasts"): [f"partition={n}&from=1" for n in range(2)],
    ("admin", "/state"): [*STREAMS, *(f"{stream}&at=1" for stream in STREAMS)],
    ("admin", "/console/state"): STREAMS,
    ("admin", "/console/events"): ["", "key={id}", *STREAMS],
    ("admin", "/console/causes"): ["event={place}"],
    ("admin", "/console/processes"): ["name=validation", "name=validation&key={id}", "name=validation&failing=1"],
}


def key_of(holder):
    return str(uuid.uuid5(uuid.NAMESPACE_OID, holder))


def applicant(holder):
    return {"client_id": "acme", "holder": holder, "email": f"{holder}@example.com"}


class Validator(Partner):
    """Notes each request. It responds to the marker with the status `error`, if set, and repeats the request."""

    def __init__(self):
        self.requests, self.error = [], None
        super().__init__()

    def respond(self, path, key, request):
        self.requests.append(json.dumps(request))
        if self.error and MARKER in self.requests[-1]:
            return self.error, request
        return super().respond(path, key, request)


class StubbornBank(Validator):
    """Does not cancel cards, and names their holder."""

    def respond(self, path, key, request):
        return (403, {"holder": MARKER}) if path == "/cards/cancel" else super().respond(path, key, request)


class Accounts(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-erasure-")))
        self.register = f"--erasure_register={self.folder}/register"
        self.start("data", self.register)

    def start(self, name, *flags, partner=Validator):
        """Each start has its own partner, so that it gets no call from an earlier one."""
        self.partner = self.enterContext(contextlib.closing(partner()))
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

    def create(self, holder):
        status, body = self.send("POST", "/accounts", applicant(holder), key=key_of(holder))
        return json.loads(body)["id"] if status == 201 else body

    def validated(self, holder):
        account = self.create(holder)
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

    def other_responses(self, account):
        """Repeats the marker's create in each form, and reads over gRPC."""
        key, body = {"Idempotency-Key": key_of(MARKER)}, applicant(MARKER)
        batch = {"requests": [{"method": "POST", "path": "/accounts", "body": body,
                               "headers": key | {"Prefer": "wait=30"}}]}
        operation = json.loads(self.service.request("POST", "/accounts", STAFF | key, json.dumps(body))[2])
        return {
            "create": self.send("POST", "/accounts", body, key_of(MARKER)),
            "batch": self.send("POST", "/operations:batch", batch),
            "operation": (operation, self.send("GET", f"/operations/{operation['id']}")),
            "Get": grpc_response(self.service, "accounts.v1.Accounts/Get", STAFF, account),
            "List": grpc_response(self.service, "accounts.v1.Accounts/List", STAFF),
            "Read": grpc_response(self.service, "daybook.v1.Histories/Read", STAFF, "account", account),
            "log": self.service.lines,
        }

    def routes_with_marker(self, account):
        """Asks every recorded route, except for operators' actions and for the writes that would erase the account."""
        found, created = [], self.send("GET", f"/console/events?stream=account/{account}", edge="admin")[1]
        place = "{partition}:{position}".format(**min(json.loads(created)["events"], key=lambda one: one["revision"]))
        for edge, method, route in ROUTES:
            if route.endswith((":deactivate", ":forget")):
                continue
            for query in QUERIES.get((edge, route), [""]):
                path = re.sub(r"{\w+}", account, f"{route}?{query.replace('{place}', place)}".removesuffix("?"))
                status, body = self.send(method, path, edge=edge)
                self.assertFalse(query and status >= 400, f"{path}: {body}")
                if TRACES.search(body):
                    found.append(f"{edge} {method} {route}")
        return found + [name for name, text in self.other_responses(account).items() if TRACES.search(str(text))]

    def assert_nowhere(self, account, calls_before=0):
        self.assertEqual(self.routes_with_marker(account), [], data_fault("erased data is served"))
        self.validated(uuid.uuid4().hex)  # a later call has been made, so an earlier one was due too
        self.assertNotIn(MARKER, str(self.partner.requests[calls_before:]), data_fault("erased data is sent"))


class ErasureTest(Accounts):
    def test_a_marker_leaves_every_route_call_and_file_also_across_a_restore(self):
        self.partner.error = 503
        account = self.create(MARKER)
        self.until(lambda: self.partner.requests)
        shown = {"create", "Get", "List", "Read", "rest GET /accounts", "rest GET /accounts/{id}",
                 "rest GET /accounts/{id}/history", *(f"{edge} GET {route}" for edge, route in QUERIES)}
        shown.remove("admin GET /upcasts")  # only events of old types are there
        self.assertEqual(shown - set(self.routes_with_marker(account)), set(), "these requests prove nothing")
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

    def test_commands_that_read_the_files_warn_of_erased_values(self):
        def run(*argv):
            return subprocess.run(argv, capture_output=True, text=True, timeout=120, check=True)

        def events(stream):
            return run(DAYBOOK, "events", f"127.0.0.1:{self.service.ports['admin']}", f"--stream={stream}")

        account, other = self.validated(MARKER), self.validated("other")
        self.forget(account)
        self.assertIn(f"The first are those of account/{account}", events("account").stderr)
        self.assertIn("process instances", events(f"validation/{account}/1").stderr)
        self.assertEqual(events(f"account/{other}").stderr, "")
        self.service.stop()
        state = (ACCOUNTS, f"--data_dir={self.data}", f"--show_state=account/{account}")
        self.assertIn("erased personal values", run(*state, "--show_state_at=1").stderr)
        self.assertNotIn("erased personal values", run(*state).stderr)
        with subprocess.Popen([DAYBOOK, "console", self.data], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True) as console:
            first_line = console.stdout.readline()
            console.terminate()
        self.assertIn("erased personal values", first_line)
        self.start("data", self.register, "--erasure_sweep=24h")
        self.assert_swept()
        self.assertEqual(events("account").stderr, "")

    def test_the_report_names_a_schema_that_no_erasure_reaches(self):
        self.forget(self.validated(MARKER))
        report = self.send("GET", "/erasures", edge="admin")[1]
        self.assertIn("PostgreSQL schema accounts_report_v1", report)
        self.assertIn("without --postgres_url", report)

    def test_a_refusal_that_repeats_the_holder_is_erased_too(self):
        self.service.stop()
        self.start("data", self.register, "--erasure_sweep=24h")
        self.partner.error = 422
        account = self.create(MARKER)
        self.until(lambda: "STATUS_REJECTED" in self.send("GET", f"/accounts/{account}")[1])
        self.forget(account)
        self.assert_nowhere(account, len(self.partner.requests))
        self.assert_swept()

    def test_a_partners_errors_stay_hidden_after_the_sweep_and_a_restart(self):
        self.service.stop()
        self.start("data", self.register, "--erasure_sweep=24h", partner=StubbornBank)
        account = self.validated(MARKER)
        self.send("POST", f"/accounts/{account}:enable")
        self.until(lambda: "card-1" in self.send("GET", f"/accounts/{account}")[1])
        self.forget(account)
        self.assert_swept()
        self.service.stop()
        self.start("data", self.register, partner=StubbornBank)
        failing = "/console/processes?name=provisioning&failing=1"
        self.until(lambda: account in self.send("GET", failing, edge="admin")[1])
        self.assertNotIn(MARKER, self.send("GET", failing, edge="admin")[1], data_fault("erased data is served"))
        self.assert_nowhere(account)

    def test_another_services_register_is_refused_and_an_empty_one_is_reported(self):
        self.back_up()
        other = self.folder / "other"
        other.write_text("order/1\t2026-01-01T00:00:00Z\n")
        with self.assertRaisesRegex(RuntimeError, "names no stream of this service"):
            self.restore(f"--erasure_register={other}")
        other.write_text("")
        self.start("restored", f"--erasure_register={other}")
        self.service.wait_line("last opened with another erasure register")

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
        self.forget(self.validated(MARKER))
        self.restore(self.register)
        self.assertIn("resource-erased", self.create(MARKER))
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


class TopicsTest(Accounts):
    def test_restored_values_reach_neither_a_topic_nor_its_query_service(self):
        broker = Broker(self.folder / "kafka")
        self.addCleanup(broker.remove)
        broker.start()
        kafka = f"--kafka_brokers={broker.bootstrap}"
        publishing = (self.register, kafka, "--publish_events", "--replication=1")
        lost, unswept, other = self.validated(MARKER), self.validated(MARKER + "2"), self.validated("other")
        self.forget(unswept)
        self.back_up()
        self.forget(lost)
        self.restore(*publishing)
        self.until(lambda: records_of(broker.bootstrap, TOPIC).count("ce_type=accounts.v1.AccountValidated") == 3)
        self.service.kill()

        self.start("queries", "--queries_only", kafka)
        self.until(lambda: other in self.send("GET", "/accounts")[1])
        self.assertNotIn(MARKER, self.send("GET", "/accounts")[1], data_fault("erased data is served"))

        self.start("restored", *publishing)
        self.forget(lost)  # which releases the restored address
        self.until(lambda: records_of(broker.bootstrap, TOPIC).count("ce_type=accounts.v1.HolderForgotten") == 2)
        records = records_of(broker.bootstrap, TOPIC)
        self.assertIn("other@example.com", records)
        self.assertNotIn(MARKER, records, data_fault("erased data is published"))


if __name__ == "__main__":
    ACCOUNTS, DAYBOOK = sys.argv[1:3]
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]], verbosity=2)
