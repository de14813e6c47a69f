"""Today's `accounts` finishes the sagas and erasures that earlier releases left, and restores their backups.

The sagas' steps time out after an hour, and that hour is over at every later date. So the kept deadlines must fire,
and each saga must finish its pending call and then undo its steps.

Run by ctest; by hand: kept_accounts_test.py ACCOUNTS DAYBOOK
"""

import contextlib
import json
import sys
import unittest

from examples.accounts.demo.partner import Faults
from tests.data_fault import data_fault
from tests.repo.promise import kept
from tests.repo.promise.keyed_partner import KeyedPartner
from tests.system.service import Service
from tests.system.traces import files_with

ACCOUNTS = DAYBOOK = ""
KEPT = "0.3.0/accounts"
FACTS = kept.facts_of(KEPT)
IDS = FACTS["accounts"]
STAFF = {"X-Caller-Identity": "staff", "X-Read-Clients": "*", "X-Write-Clients": "*", "X-Roles": "*"}
OPEN, ISSUE, CANCEL, CLOSE = "/ledgers/open", "/cards/issue", "/cards/cancel", "/ledgers/close"
# What the bank still has to do for each account.
EFFECTS = {"ledger-pending": [OPEN, CLOSE], "card-pending": [ISSUE, CANCEL, CLOSE],
           "cancelled-in-flight": [ISSUE, CANCEL, CLOSE], "undo-pending": [CANCEL, CLOSE],
           "undo-refused": [CANCEL, CLOSE], "next-run-queued": [CANCEL, CLOSE, OPEN, ISSUE]}
# While the partner is down, only a timeout changes an account.
TIMING_OUT = [IDS[name] for name in ("validation-pending", "ledger-pending", "card-pending")]
PROBLEM = "urn:daybook:problem:"
ERASED_NAMES = ("varnhope", "tellwater")  # the holders of erased-swept and erased-pending
ERASED = "(?i)" + "|".join(ERASED_NAMES)


class AccountsCase(kept.KeptTest):
    name = ""

    def setUp(self):
        self.folder = self.unpack(f"{self.name}/data.tar.xz")
        self.partner = self.enterContext(contextlib.closing(KeyedPartner()))

    def start(self, name, **options):
        return self.enterContext(Service(
            ACCOUNTS, self.folder / name, f"--outcome_retention={kept.OUTCOME_RETENTION}", "--erasure_sweep=24h",
            f"--erasure_register={self.folder}/register", f"--validator_url={self.partner.url}",
            f"--bank_url={self.partner.url}", "--read_clients_header=X-Read-Clients",
            "--write_clients_header=X-Write-Clients", "--roles_header=X-Roles", **options))

    @staticmethod
    def post(service, path, key, caller=STAFF, **fields):
        headers = caller | {"Idempotency-Key": key, "Content-Type": "application/json"}
        status, _, body = service.request("POST", path, headers, json.dumps(fields))
        return status, json.loads(body)


class Release3Test(AccountsCase):
    name = KEPT

    def account(self, service, name):
        return self.get(service, f"/accounts/{IDS[name]}", STAFF)

    def test_responses_cursors_outcomes_and_unique_addresses_are_kept(self):
        service = self.start("data")
        answers = [then for then in kept.lines_of(f"{KEPT}/answers.ndjson.gz")
                   if not any(key in then["request"] + then["body"] for key in TIMING_OUT)]
        self.assert_answers(service, answers, at_least=40)
        events = self.get(service, f"/events?wait=0&after={FACTS['subscription_cursor']}", STAFF)["events"]
        self.assertEqual([event["id"] for event in events][: len(FACTS["events_after_cursor"])],
                         FACTS["events_after_cursor"], data_fault("the kept cursor skips or repeats events"))
        applicant = {"client_id": "birch", "holder": "Kept Holder 1", "email": "kept1@example.com"}
        self.assertIn(IDS["plain-1"], str(self.post(service, "/accounts", "kept-key-1", **applicant)),
                      data_fault("a kept key is forgotten"))
        status, problem = self.post(service, "/accounts", "another-key", **applicant)
        self.assertEqual((status, problem.get("type")), (409, f"{PROBLEM}email-taken"),
                         data_fault("an address is not unique"))

    def files_with_erased(self):
        return [file for name in ERASED_NAMES for file in files_with(name, self.folder / "data")]

    def test_sagas_finish_and_the_sweep_erases(self):
        service = self.start("data")
        pending = {tuple(call) for name, call in FACTS["pending_calls"].items() if name in EFFECTS}
        self.assert_eventually(lambda: pending - self.partner.calls, set())  # with their former keys
        for name in ("ledger-pending", "card-pending"):
            self.assert_eventually(lambda name=name: self.account(service, name)["status"], "STATUS_DISABLED")
        self.partner.faults = Faults()

        def effects():
            records = self.partner.records()
            return {name: records[key].effects for name, key in IDS.items()
                    if key in records and name != "validation-pending"}

        self.assert_eventually(effects, EFFECTS)
        self.assert_eventually(lambda: bool(self.account(service, "next-run-queued")["card_id"]), True)
        # A validation has a day, so it has either succeeded or timed out.
        self.assert_eventually(
            lambda: self.account(service, "validation-pending")["status"] in ("STATUS_VALIDATED", "STATUS_REJECTED"),
            True)
        self.assertNotRegex(self.run_tool(DAYBOOK, "events", f"127.0.0.1:{service.ports['admin']}"), ERASED)
        self.assertNotEqual(self.files_with_erased(), [])
        self.sweep(service)
        self.assertEqual(self.files_with_erased(), [], data_fault("erased data is left in files"))
        self.assertEqual(service.stop(), 0)
        self.assertEqual(effects(), EFFECTS, data_fault("a step took effect again"))
        self.run_tool(DAYBOOK, "verify", self.folder / "data")

    def test_a_restored_backup_is_served_only_after_the_registered_erasure_is_repeated(self):
        self.run_tool(DAYBOOK, "verify", self.folder / "backups")
        self.run_tool(DAYBOOK, "restore", self.folder / "backups", self.folder / "restored")
        service, path = self.start("restored", until=Service.SERVING), f"/accounts/{IDS['erased-pending']}"
        self.assert_eventually(lambda: json.loads(service.request("GET", path, STAFF)[2]).get("type"),
                               f"{PROBLEM}erasures-missing")
        self.post(service, f"{path}:deactivate", "deactivate-again")
        self.post(service, f"{path}:forget", "forget-again")
        self.sweep(service)
        service.wait_ready(90)
        holders = [self.account(service, name)["holder"] for name in ("plain-1", "erased-swept", "erased-pending")]
        self.assertEqual(holders, ["Kept Holder 1", "", ""], data_fault("the restored holders differ"))


class Release4Test(AccountsCase):
    name = "0.4.0/accounts"

    def test_indexes_cursors_and_a_restricted_key_are_kept_and_the_saga_finishes(self):
        service, facts = self.start("data"), kept.facts_of(self.name)
        waiting, answers = facts["waiting"], kept.lines_of(f"{self.name}/answers.ndjson.gz")
        for then in answers:  # the timeout changes that account, but not its place in the lists
            then["json"]["items"] = [{"id": waiting} if row["id"] == waiting else row for row in then["json"]["items"]]
        self.assert_answers(service, answers, at_least=36)
        ann = {"X-Caller-Identity": "ann", "X-Read-Clients": "acme", "X-Write-Clients": "acme", "Prefer": "wait=30"}
        _, own = self.post(service, "/accounts", "kept-own", ann, client_id="acme", holder="Own Key",
                           email="own@example.com")
        self.assertIn(facts["own"], str(own), data_fault("a kept key is forgotten"))

        self.assert_eventually(lambda: self.get(service, f"/accounts/{waiting}", STAFF)["status"], "STATUS_DISABLED")
        self.partner.faults = Faults()
        self.assert_eventually(lambda: {key: one.effects for key, one in self.partner.records().items()},
                               {waiting: [OPEN, CLOSE]})
        self.post(service, "/accounts", "later", ann, client_id="acme", holder="Emile Top", email="top@example.com")
        self.assert_eventually(
            lambda: [row["holder"] for row in self.get(service, "/accounts?q=emi&sort=holder", ann)["items"]],
            ["Émile Sample", "Emile Top", "emilia Test"])
        self.assertEqual(service.stop(), 0)
        self.run_tool(DAYBOOK, "verify", self.folder / "data")


class Release5Test(Release4Test):
    name = "0.5.0/accounts"


class RepositoryTest(AccountsCase):
    name = "0.5.0/repository"

    def assert_restored(self, *options, missing=()):
        self.partner.faults = Faults()
        self.run_tool(DAYBOOK, "verify", self.folder / "vault")
        self.run_tool(DAYBOOK, "restore", self.folder / "vault", self.folder / "data",
                      f"--erasure_register={self.folder}/register", *options)
        service = self.start("data", until=Service.SERVING)
        paths = [f"/accounts/{key}" for key in missing]
        answers = [then for then in kept.lines_of(f"{self.name}/answers.ndjson.gz") if then["request"] not in paths]
        self.assert_eventually(lambda: {service.request("GET", then["request"], STAFF)[0] for then in answers}, {200})
        self.assert_answers(service, answers, at_least=6)
        self.assertEqual([service.request("GET", path, STAFF)[0] for path in paths], [404] * len(paths))
        status, _, body = service.request("GET", f"/accounts/{kept.facts_of(self.name)['erased']}", STAFF)
        self.assertNotIn(b"Erased Holder", body, data_fault("an erased holder is served"))
        return status, json.loads(body)

    def test_a_continuous_backup_is_restored_to_its_end(self):
        status, erased = self.assert_restored()
        self.assertEqual((status, erased["holder"]), (200, ""))

    def test_a_restore_to_an_earlier_time_withholds_what_was_erased_later(self):
        facts = kept.facts_of(self.name)
        _, problem = self.assert_restored(f"--before={facts['cut']}", missing=facts["late"])
        self.assertEqual(problem["type"], f"{PROBLEM}erasures-missing")


if __name__ == "__main__":
    ACCOUNTS, DAYBOOK = sys.argv[1:3]
    del sys.argv[1:3]
    unittest.main(verbosity=2)
