"""A new build has other statements for a read model in a real PostgreSQL. Usage: statements_test.py WALLETS [TEST…]"""

import concurrent.futures
import sys
import threading
import unittest

from stack.base import scratch_folder
from tests.data_fault import data_fault
from tests.system.postgres.models_test import TOO_LARGE, Case, UpgradeCase
from tests.system.postgres.wallets import running_postgres
from tests.system.service import run_program, wait_for


class StatementsTest(UpgradeCase):
    def assert_compared(self, *flags):
        """Runs a new build, which compares all statements and finds no difference."""
        self.use_another_build()
        self.sql("DELETE FROM wallets_totals_v1.daybook_folds WHERE name LIKE 'compared %'")
        service = self.start("--partitions=2", *flags)
        rest = ("SELECT (SELECT sum(split_part(mark, ':', 1)::bigint) FROM wallets_totals_v1.daybook_checkpoints) - "
                "sum(value::bigint) FROM wallets_totals_v1.daybook_folds WHERE name LIKE 'compared %'")
        wait_for(lambda: service.rebuilds() or self.sql(rest) == "0", "all events are compared")
        service.stop()
        self.assertEqual(service.rebuilds(), 0)

    def assert_rebuilt_for(self, total, *flags):
        service = self.start("--partitions=2", *flags)
        self.wait_total(service, total)
        service.stop()
        self.assertEqual(service.rebuilds(), 1)

    def test_other_statements_rebuild_once(self):
        service = self.start("--partitions=2")
        for wallet, cents in (("a-long", 0), ("a", 777), ("a-long", 0)):  # no sample has the event in the middle
            service.deposit(wallet, cents)
        service.stop()
        self.use_another_build()
        self.assert_rebuilt_for(5 + 2 * 777, "--bonus")
        self.assert_release(5 + 777, 0, "--bonus")
        self.assert_compared("--bonus")

    def test_a_rollback_finds_the_statements_that_the_other_build_has_added(self):
        self.assert_release(5, 0)
        self.use_another_build()
        service = self.start("--partitions=2", "--bonus")
        service.deposit("a", 777)
        service.stop()
        self.binary = Case.binary
        self.assert_rebuilt_for(5 + 777)

    def test_the_readiness_page_shows_a_finished_rebuild(self):
        service = self.start("--partitions=2")
        service.deposit("a", 777)
        service.stop()
        self.use_another_build()
        service = self.start("--partitions=2", "--bonus")
        self.wait_total(service, 5 + 2 * 777)
        status, _, page = service.request("GET", "/readyz?verbose", edge="admin")
        self.assertEqual(status, 200)
        self.assertIn("this start has rebuilt the read model totals.v1: the rows differ", str(page))
        self.assertNotIn("balances.v1", str(page))

    def test_a_rollback_names_what_the_other_build_has_changed(self):
        service = self.start("--partitions=2")
        service.deposit("a", 777)
        service.stop()
        self.use_another_build()
        service = self.start("--partitions=2", "--bonus", "--doubles")
        wait_for(lambda: (service.total(), service.cents("a")) == (5 + 2 * 777, 2 * (5 + 777)), "both are rebuilt")
        service.stop()
        self.binary = Case.binary
        service = self.start("--partitions=2")
        wait_for(lambda: service.rebuilds() == 2, "both are rebuilt again")
        log = "\n".join(service.lines)
        self.assertRegex(log, "totals.v1.*a program with other statements")
        self.assertRegex(log, "balances.v1.*a program with another fold")

    def test_tables_that_open_late_are_compared_before_they_are_served(self):
        service = self.start("--partitions=2")
        service.deposit("a", 777)
        service.stop()
        self.use_another_build()
        self.server.stop()
        service = self.start("--partitions=2", "--bonus")
        self.server.start()
        served = wait_for(lambda: isinstance(found := service.total(), int) and found, "it is served")
        self.assertEqual(served, 5 + 2 * 777, data_fault("the rows of other statements were served"))

    def test_a_rebuild_never_serves_a_total_that_lacks_a_parked_event(self):
        service = self.start("--partitions=2")
        service.deposit("a", TOO_LARGE)
        service.wait_model("totals.v1", "parked_events", "1")
        has_ended = threading.Event()

        def poll():
            responses = set()
            while not has_ended.is_set():
                responses.add(str(service.get("/total", handling="strict")))
            return responses

        with concurrent.futures.ThreadPoolExecutor() as pool:
            pollers = [pool.submit(poll) for _ in range(4)]
            try:
                for rebuilds in range(1, 6):
                    self.sql("DROP SCHEMA wallets_totals_v1 CASCADE")
                    wait_for(lambda n=rebuilds: sum("restored or dropped" in line for line in service.lines) >= n,
                             "it is rebuilt")
                    service.wait_model("totals.v1", "parked_events", "1")
            finally:
                has_ended.set()
        served = [text for poller in pollers for text in poller.result() if "cents" in text]
        self.assertEqual(served, [], data_fault("a total without a parked event was served"))

    def drop_hashes(self):
        """Leaves the tables as release 0.5.0 wrote them."""
        self.sql("SET search_path = wallets_totals_v1; DROP TABLE IF EXISTS daybook_hashes, daybook_personal_hashes; "
                 "DELETE FROM daybook_folds WHERE name = 'schema'")

    def test_tables_without_hashes_are_rebuilt_once_before_they_are_served(self):
        service = self.start("--partitions=2")
        service.deposit("a", 777)
        service.stop()
        self.drop_hashes()
        self.use_another_build()
        plan = run_program(self.binary, f"--plan_upgrade={self.folder}/data",
                           f"--postgres_url={self.server.url('test')}")
        service = self.start("--partitions=2", "--bonus")
        self.assertEqual(wait_for(lambda: (found := service.total()) != "CATCHING_UP" and found, "it is served"),
                         5 + 2 * 777, data_fault("the rows of other statements were served"))
        service.stop()
        self.assertEqual(service.rebuilds(), 1)  # a model of states alone stays
        self.assertRegex(plan.stdout, "rebuild: .*totals.v1 in PostgreSQL.*no record of the statements")
        self.assert_compared("--bonus")

    def test_the_first_statement_rebuilds_and_so_does_its_removal(self):
        self.sql("CREATE VIEW public.report AS SELECT cents FROM wallet")
        service = self.start("--partitions=2")
        service.deposit("a", 1)
        service.stop()
        self.assert_release(2, 1, "--statement")
        self.assert_release(2, 0, "--statement")
        self.assert_release(6, 1)
        self.assert_release(6, 0)

    def test_tables_without_hashes_keep_their_views_and_are_not_served(self):
        self.drop_hashes()
        self.sql("CREATE VIEW public.report AS TABLE total")
        service = self.start("--partitions=2")
        self.wait_total(service, "READ_MODEL_STOPPED")
        service.wait_model("totals.v1", "error", "public.report")
        self.sql("DROP VIEW public.report")
        self.wait_total(service, 5)

    def test_an_event_that_a_peer_has_applied_without_a_hash_is_a_difference(self):
        service = self.start("--partitions=2")
        service.deposit("a", 777)
        service.stop()
        self.sql("UPDATE wallets_totals_v1.daybook_hashes SET hashes = substr(hashes, 1, length(hashes) / 3 * 2)")
        self.use_another_build()
        self.assert_rebuilt_for(5 + 2 * 777, "--bonus")

    def test_statements_that_differ_only_in_a_personal_value_are_found(self):
        service = self.start("--partitions=2")
        service.send("b", "forget")
        service.send("b", "describe", {"details": {"nickName": "+Ann"}})
        service.stop()
        self.use_another_build()
        service = self.start("--partitions=2", "--suffix=e")
        service.wait_line("in PostgreSQL is being rebuilt")
        wait_for(lambda: "Anne" in self.sql("TABLE entry"), "the tables are rebuilt")

    def test_an_erasure_leaves_no_hash_of_its_values(self):
        def hashes_after(name):
            self.sql("DROP SCHEMA wallets_balances_v1, wallets_totals_v1 CASCADE")
            service = self.start(data=name).wait_caught_up()
            service.send("b", "describe", {"details": {"nickName": f"+{name}"}})
            service.send("b", "forget")
            service.stop()
            return self.sql("SET search_path = wallets_totals_v1; TABLE daybook_hashes; TABLE daybook_personal_hashes")

        self.assertEqual(hashes_after("Ann"), hashes_after("Bea"), data_fault("a hash can identify an erased value"))

    def test_other_statements_for_an_erased_stream_are_found(self):
        service = self.start("--partitions=2")
        service.send("a", "forget")
        service.stop()
        self.use_another_build()
        self.assert_rebuilt_for(5 + 1, "--counts_names")

    def test_another_state_of_an_erased_stream_is_found(self):
        service = self.start("--partitions=2")
        service.send("a", "forget")
        service.stop()
        self.use_another_build()
        service = self.start("--partitions=2", "--doubles")
        wait_for(lambda: service.cents("a") == 10, "the table is rebuilt")

    def test_erased_parked_and_dropped_events_are_no_difference(self):
        service = self.start("--partitions=2", "--erasure_sweep=24h")
        service.send("b", "describe", {"details": {"nickName": "+Marker"}})
        service.send("b", "forget")
        service.deposit("throws", 1)
        for wallet in "cd":
            service.deposit(wallet, TOO_LARGE)
        self.assertEqual(service.admin("POST", "/models/totals.v1/parked:drop?key=wallet/d")["dropped"], 1)
        service.stop()
        self.assert_compared("--erasure_sweep=24h")
        service = self.start("--partitions=2", "--erasure_sweep=24h").wait_caught_up()
        service.admin("POST", "/erasures/sweep")
        wait_for(lambda: service.admin("GET", "/erasures")["erasures"][0]["state"] == "swept", "it is swept")
        service.stop()
        self.assert_compared("--erasure_sweep=24h")


if __name__ == "__main__":
    Case.binary = sys.argv.pop(1)
    with scratch_folder("postgres-") as scratch, running_postgres(scratch) as Case.server:
        unittest.main()
