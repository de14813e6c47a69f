"""An erased holder is on no route, in no call and in no file, also after a restore.

    erasure_test.py ACCOUNTS DAYBOOK [ErasureTest | DefaultsTest | TopicsTest]
"""

import contextlib
import json
import pathlib
import re
import shutil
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
from tests.system.service import Service, request, run_program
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
    has_second_register = True

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-erasure-")))
        self.register = f"--erasure_register={self.folder}/register"
        self.start("data", *[self.register] * self.has_second_register)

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
        self.start("data", self.register)
        self.assert_nowhere(account)
        self.assertNotEqual(files_with(MARKER, self.data), [])
        self.assert_swept()

        self.restore(self.register)
        self.assert_nowhere(account)
        self.forget(account)
        self.assert_nowhere(account)
        self.assert_swept()
        self.assert_nowhere(account)

    def test_the_report_names_a_schema_that_no_erasure_reaches(self):
        self.forget(self.validated(MARKER))
        report = self.send("GET", "/erasures", edge="admin")[1]
        self.assertIn("PostgreSQL schema accounts_report_v1", report)
        self.assertIn("without --postgres_url", report)

    def test_a_refusal_that_repeats_the_holder_is_erased_too(self):
        self.partner.error = 422
        account = self.create(MARKER)
        self.until(lambda: "STATUS_REJECTED" in self.send("GET", f"/accounts/{account}")[1])
        self.forget(account)
        self.assert_nowhere(account, len(self.partner.requests))
        self.assert_swept()

    def test_a_partners_errors_stay_hidden_after_the_sweep_and_a_restart(self):
        self.service.stop()
        self.start("data", self.register, partner=StubbornBank)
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
        self.assertIn("erasures-missing", self.send("GET", "/accounts")[1])
        status, headers, body = self.service.request("GET", "/accounts", STAFF | {"Prefer": "handling=lenient"})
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
        account = self.validated(MARKER)
        checkpoint = json.loads(self.send("POST", "/checkpoints", edge="admin")[1])["path"]
        self.forget(account)
        self.sweep_until(lambda erasure: erasure["state"] == "swept" or "checkpoint" in erasure["reason"])
        self.assertIn(checkpoint, str(self.erasure()["reason"]), data_fault("a checkpoint has swept values"))
        self.send("DELETE", f"/checkpoints/{pathlib.Path(checkpoint).name}", edge="admin")
        self.until(lambda: self.erasure()["state"] == "swept")
        self.assertEqual(files_with(MARKER, self.data), [], data_fault("erased data is left in files"))


class DefaultsTest(Accounts):
    """The service has no setting for erasure."""

    has_second_register = False

    def admin(self):
        return f"127.0.0.1:{self.service.ports['admin']}"

    def erase_after_a_backup(self):
        """Returns the erased account and that backup. Another account stays."""
        account = self.validated(MARKER)
        self.validated("other")
        self.back_up()
        (backup,) = (self.folder / "backups").glob("*Z")
        self.forget(account)
        return account, backup

    def assert_withheld_after(self, account, *restore):
        self.assertIn("Erasures after that time: 1", run_program(DAYBOOK, "restore", *restore).stdout)
        self.start(restore[1].name)
        self.assertIn("erasures-missing", self.send("GET", f"/accounts/{account}")[1])
        self.assert_nowhere(account)

    def shown_in_files(self, directory, account):
        """Returns what each command that reads a directory prints."""
        streams = (f"account/{account}", f"validation/{account}/1")
        shown = {option: run_program(DAYBOOK, "events", directory, option).stdout for option in ("--json", "--stored")}
        for stream in streams:
            shown[stream] = run_program(ACCOUNTS, f"--data_dir={directory}", f"--show_state={stream}",
                                        "--show_state_at=1").stdout
        with subprocess.Popen([DAYBOOK, "console", directory], stdout=subprocess.PIPE, text=True) as console:
            try:
                address = re.search("http://(.*)/", console.stdout.readline())[1]
                for query in ("", *(f"stream={stream}" for stream in streams)):
                    shown[f"console {query}"] = request(address, "GET", f"/console/events?{query}")[2].decode()
            finally:
                console.terminate()
        return shown

    def test_commands_that_read_the_files_mask_erased_values(self):
        account = self.validated(MARKER)
        self.validated("other")
        self.back_up()
        (backup,) = (self.folder / "backups").glob("*Z")
        for name, text in self.shown_in_files(backup, account).items():
            self.assertRegex(text, TRACES, f"{name} proves nothing")
        self.forget(account)
        self.assertNotRegex(run_program(DAYBOOK, "events", self.admin()).stdout, TRACES)
        self.back_up()
        self.service.stop()
        self.assertNotEqual(files_with(MARKER, self.data), [])
        for directory in (self.data, backup):
            shown = self.shown_in_files(directory, account)
            self.assertEqual([name for name, text in shown.items() if TRACES.search(text)], [],
                             data_fault("erased data is printed"))
            self.assertIn("other@example.com", shown["--json"])
            self.assertIn("acme", shown[f"account/{account}"])

    def test_a_restore_learns_of_erasures_from_a_later_backup(self):
        account, backup = self.erase_after_a_backup()
        self.back_up()
        self.service.kill()
        shutil.rmtree(self.data)
        self.assert_withheld_after(account, backup, self.folder / "restored")
        self.forget(account)
        self.assert_swept()

    def test_a_restore_learns_of_erasures_from_the_directory_that_was_moved_aside(self):
        account, backup = self.erase_after_a_backup()
        self.service.stop()
        self.data.rename(self.folder / "broken")
        self.assert_withheld_after(account, backup, self.data)

    def test_a_restore_learns_of_erasures_from_a_repository(self):
        account, repository = self.validated(MARKER), self.folder / "repository"
        first = json.loads(run_program(DAYBOOK, "backup", self.admin(), repository, "--init", "--json").stdout)
        self.forget(account)
        self.daybook("backup", self.admin(), repository)
        self.service.kill()
        shutil.rmtree(self.data)
        self.assert_withheld_after(account, repository, self.folder / "restored", f"--before={first['taken_at']}")

    def test_a_restore_refuses_a_damaged_newest_register(self):
        _, backup = self.erase_after_a_backup()
        self.back_up()
        (max((self.folder / "backups").glob("*Z")) / "erasure-register").write_text("")
        refusal = run_program(DAYBOOK, "restore", backup, self.folder / "restored", code=1).stderr
        self.assertIn("erased data could return", refusal)

    def test_a_backup_that_lacks_an_erasure_is_not_copied_into_other_partitions(self):
        account, backup = self.erase_after_a_backup()
        self.back_up()
        refusal = run_program(ACCOUNTS, f"--relocate_from={backup}", f"--data_dir={self.folder}/new", "--partitions=3",
                              "--open_access", code=1).stderr
        self.assertIn(f"lacks the later erasure of account/{account}", refusal)

    def test_the_plan_announces_the_first_sweep(self):
        def plan():
            self.back_up()
            return run_program(ACCOUNTS, f"--plan_upgrade={self.folder}/backups", "--open_access").stdout

        self.assertIn("warning: this data has never been swept", plan())
        self.daybook("erasures", self.admin(), "sweep")
        self.assertNotIn("swept", plan())

    def test_kafka_needs_chosen_retentions(self):
        def refusal(*flags):
            return run_program(ACCOUNTS, f"--data_dir={self.folder}/new", "--open_access", *flags,
                               f"--kafka_brokers={self.partner.url.removeprefix('http://')}", code=1).stderr

        self.assertIn("as in --events_retention=21d --dead_letter_retention=21d.",
                      refusal("--publish_events", "--events_retention=", "--dead_letter_retention="))
        self.assertIn("as in --dead_letter_retention=21d.", refusal("--consume_commands", "--dead_letter_retention="))
        self.assertRegex(refusal("--cluster=journal", "--cluster_retention="),
                         "as in --cluster_retention=21d.*take a backup and check it with daybook verify")
        self.assertFalse((self.folder / "new").exists())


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
