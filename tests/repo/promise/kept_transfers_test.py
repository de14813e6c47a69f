"""Today's `transfers` makes the calls that earlier releases still owed, and completes their open transfers.

The transfer named `expires` is overdue, and the others expire in 2096 or later, so the date does not matter.

Run by ctest; by hand: kept_transfers_test.py TRANSFERS DAYBOOK
"""

import json
import sys
import unittest

from tests.data_fault import data_fault
from tests.repo.promise import kept, participants
from tests.system.service import Service

TRANSFERS = DAYBOOK = ""
OWED_BY_OUTBOX = {("request-pending", "POST"), ("callback-pending", "PUT"), ("expires", "PUT")}


class TransfersTest(kept.KeptTest):
    def start(self, name, answers, *flags):
        facts = kept.facts_of(name)
        self.ids, port = facts["transfers"], int(facts["endpoint"].rpartition(":")[2])
        self.calls = self.when_free(port, lambda: participants.Participants(port, self.ids)).calls
        self.service = self.enterContext(Service(TRANSFERS, self.unpack(f"{name}/data.tar.xz") / "data",
                                                 f"--outcome_retention={kept.OUTCOME_RETENTION}", *flags))
        recorded = kept.lines_of(f"{name}/answers.ndjson.gz")
        for then in recorded:  # the accounts' read model has a new version, which If-Match ignores
            if then["request"].startswith("/accounts/") and then["etag"] and ".v2" not in then["etag"]:
                then["etag"] = then["etag"][:-1] + '.v2"'
        self.assert_answers(self.service, recorded, at_least=answers)

    def complete(self, owed, open_transfers, **positions):
        """Waits for the owed calls, commits the open transfers, and stops the service. Returns any other calls."""
        self.assert_eventually(lambda: owed - self.calls, set())
        for name in open_transfers:
            participants.fulfil(self.service, self.ids[name])
        self.assert_eventually(
            lambda: {name: self.get(self.service, f"/accounts/{name}.EUR")["position"] for name in positions},
            positions)
        results = {(name, "PUT") for name in open_transfers}
        self.assert_eventually(lambda: results - self.calls, set())
        self.assertEqual(self.service.stop(), 0)
        self.run_tool(DAYBOOK, "verify", self.service.data_dir)
        self.run_tool(TRANSFERS, "--verify", f"--data_dir={self.service.data_dir}")
        return self.calls - owed - results

    def test_the_processes_of_release_3_finish(self):
        self.start("0.3.0/transfers", 17)
        west = json.dumps({"net_debit_cap": "1.00", "endpoint": kept.facts_of("0.3.0/transfers")["endpoint"]})
        statuses = [self.service.request("PUT", "/accounts/west.EUR", {"If-Match": tag}, west)[0]
                    for tag in ('"2"', '"1"')]
        self.assertEqual(statuses, [412, 202], "an ETag of that release no longer works")
        owed = {("received", "POST"), ("reserved-request-pending", "POST"), ("committed-callback-pending", "PUT"),
                ("committed-patch-pending", "PATCH"), ("aborted-callback-pending", "PUT")}
        others = self.complete(owed, ("received", "reserved", "reserved-request-pending"),
                               north=90000, east=15000, south=-105000, west=0)
        self.assertEqual(others, set(), data_fault("a call that had been made was repeated"))

    def assert_an_outbox_finds_its_recent_work_in_the_log(self, release):
        self.start(f"{release}/transfers", 4, "--atomic_transfers")
        # After a crash, an outbox may repeat its recent calls.
        self.complete(OWED_BY_OUTBOX, ("reserved", "request-pending"), north=60000, south=-60000)

    def assert_stored_timers_and_calls_take_effect(self, release):
        self.start(f"{release}/outbox", 4, "--atomic_transfers")
        self.assert_eventually(lambda: self.get(self.service, f"/ledger/{self.ids['expires']}")["code"],
                               "TRANSFER_EXPIRED")
        others = self.complete(OWED_BY_OUTBOX, ("reserved", "request-pending"), north=60000, south=-60000)
        self.assertEqual({call for call in others if call[0] != "expires"}, set(),
                         data_fault("the outbox has lost its position"))

    def test_an_outbox_of_release_4_finds_its_recent_work_in_the_log(self):
        self.assert_an_outbox_finds_its_recent_work_in_the_log("0.4.0")

    def test_an_outbox_of_release_5_finds_its_recent_work_in_the_log(self):
        self.assert_an_outbox_finds_its_recent_work_in_the_log("0.5.0")

    def test_the_stored_timers_and_calls_of_release_4_take_effect(self):
        self.assert_stored_timers_and_calls_take_effect("0.4.0")

    def test_the_stored_timers_and_calls_of_release_5_take_effect(self):
        self.assert_stored_timers_and_calls_take_effect("0.5.0")

    def test_the_shares_of_release_5_book_their_transfers_and_give_their_slices_back(self):
        self.start("0.5.0/shares", 18, "--atomic_transfers", "--partitions=4")
        north = self.get(self.service, "/accounts/north.EUR")
        lower = json.dumps({"net_debit_cap": "24.00", "endpoint": north["opened"]["endpoint"]})
        status, headers, body = self.service.request("PUT", "/accounts/north.EUR", {}, lower)
        self.assertEqual(status, 202, body)
        token = {"Consistency-Token": headers["Consistency-Token"]}
        self.assert_eventually(
            lambda: self.get(self.service, "/accounts/north.EUR", token)["shares"]["is_change_pending"], False)
        self.assertEqual(sum(self.get(self.service, "/accounts/north.EUR")["shares"]["bounds"]),
                         north["position"] - 15000,  # the account itself booked the first transfer
                         data_fault("the shares report other positions"))
        reserved = [name for name in self.ids if name.startswith("reserved")]
        others = self.complete(set(), reserved, north=240000, south=-240000)
        self.assertEqual(others, set(), data_fault("a call that had been made was repeated"))


if __name__ == "__main__":
    TRANSFERS, DAYBOOK = sys.argv[1:3]
    del sys.argv[1:3]
    unittest.main(verbosity=2)
