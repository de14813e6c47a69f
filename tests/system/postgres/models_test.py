"""Read models in a real PostgreSQL, as callers and operators see them. Usage: models_test.py WALLETS [TEST…]"""

import concurrent.futures
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from stack import pgbouncer
from stack.base import free_ports, scratch_folder
from stack.postgres import BINARIES, Postgres
from tests.data_fault import data_fault
from tests.system.postgres.wallets import WRITERS, Wallets, running_postgres, signal_postgres
from tests.system.service import run_program, wait_for

DETAILS = {
    "user": "O'Hara \\ \"É\" {,} 🙂", "order": 2**64 - 1, "limit": 2**32 - 1, "xmin": -2**31, "ratio": 0.1 + 0.2,
    "weight": "-Infinity", "default": True, "photo": "AP9cIg==", "tier": "TIER_GOLD", "nickName": "NULL",
    "when": "2026-03-04T05:06:07.123456Z", "address": {"city": "Köln", "code": 2**64 - 1}, "labels": ["a", '"b"'],
    "counts": {"x": -2**63},
}
NEW_FOLD = ("--doubles", "--raised")
TOO_LARGE = 2**40  # for the column entry.cents


class Case(unittest.TestCase):
    binary = server = None

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.server.start().sql("DROP DATABASE IF EXISTS test WITH (FORCE); CREATE DATABASE test")

    def start(self, *flags, data="data", url=None):
        return self.enterContext(
            Wallets(self.binary, self.folder / data, f"--postgres_url={url or self.server.url('test')}", *flags))

    def sql(self, text):
        return self.server.sql(f"SET search_path = wallets_balances_v1, wallets_totals_v1; {text}", "test").strip()

    def schemas(self):
        return self.sql("SELECT nspname FROM pg_namespace WHERE nspname ~ 'totals' ORDER BY 1").split()

    def wait_total(self, service, total):
        wait_for(lambda: service.total() == total, f"the total is {total}")

    def wait_blocked(self, writers=1):
        blocked = f"SELECT count(*) FROM {WRITERS} AND wait_event_type = 'Lock'"
        wait_for(lambda: self.sql(blocked) == str(writers), "the writers wait for a lock")


class TablesTest(Case):
    def test_every_kind_of_field_has_a_typed_column_and_reads_back(self):
        service = self.start("--partitions=2").wait_caught_up()
        self.assertEqual(service.send("a", "describe", {"details": DETAILS})[2]["pending"], [])
        self.assertEqual(self.sql('SELECT "order" + 1, xmin_, address->>\'city\', "when"::date, length(photo) '
                                  'FROM wallet WHERE "default"'), f"{2**64}|{-2**31}|Köln|2026-03-04|4")
        self.assertEqual(service.get("/wallet?id=a"), {"id": "a", "version": 1, "cents": 0, **DETAILS})
        empty = service.get("/wallet?id=b", service.deposit("b", 5, wait=0))
        self.assertEqual([empty[name] for name in ("cents", "nickName", "when", "labels")], [5, None, None, []])
        self.assertEqual(service.request("GET", "/wallet?id=nobody")[0], 404)
        self.assertEqual(service.request("GET", "/wallet?id=a%00")[0], 400)
        service.wait_model("balances.v1", "commands_shown", "2")

    def test_after_a_restart_a_state_comes_from_its_row_or_else_from_the_log(self):
        service = self.start()
        for wallet in "aabb":
            service.deposit(wallet, 1)
        self.assertEqual(service.stop(), 0)
        run_program(self.binary, "--verify", f"--data_dir={service.data_dir}")
        self.sql("UPDATE wallet SET daybook_state = 'of another layout' WHERE id = 'b'")
        service = self.start()
        service.deposit("a", 1)
        service.deposit("b", 2)
        self.assertEqual(self.sql("SELECT cents FROM wallet ORDER BY id"), "3\n4")

    def test_a_changed_type_stops_the_model_until_it_is_rebuilt(self):
        self.start().wait_caught_up().stop()
        self.sql("ALTER TABLE wallet ALTER cents TYPE text")
        service = self.start()
        service.wait_model("balances.v1", "error", "is text, but its field needs bigint")
        self.assertEqual(service.get("/wallet?id=a", service.deposit("a", 1)), "READ_MODEL_STOPPED")
        self.sql("DROP SCHEMA wallets_balances_v1 CASCADE")
        self.assertEqual(service.wait_caught_up().get("/wallet?id=a")["cents"], 1)

    def test_nanoseconds_are_not_rounded_into_the_next_year(self):
        self.start().wait_caught_up().send("a", "describe", {"details": {"when": "9999-12-31T23:59:59.999999999Z"}})
        self.assertIn("59.999999", self.sql('SELECT "when" FROM wallet'))

    def test_an_erasure_waits_for_the_tables(self):
        service = self.start("--erasure_sweep=24h")
        service.send("a", "describe", {"details": {"user": "Marker"}})
        self.server.stop()
        service.send("a", "forget", wait=0)
        service.admin("POST", "/erasures/sweep")
        wait_for(lambda: "balances.v1 is behind" in str(service.admin("GET", "/erasures")), "the erasure waits")
        self.server.start()
        service.wait_caught_up().admin("POST", "/erasures/sweep")
        wait_for(lambda: service.admin("GET", "/erasures")["erasures"][0]["state"] == "swept", "it is swept")
        self.assertIn("PostgreSQL schema wallets_balances_v1", str(service.admin("GET", "/erasures")))
        self.assertNotRegex(self.sql("TABLE wallet"), f"Marker|{b'Marker'.hex()}")


class UpgradeCase(Case):
    def setUp(self):
        super().setUp()
        service = self.start("--partitions=2")
        service.deposit("a", 5)
        service.send("a", "describe", {"details": DETAILS})
        service.stop()

    def assert_release(self, cents, rebuilds, *flags):
        service = self.start("--partitions=2", *flags)
        self.assertEqual(service.first_served("a"), cents, data_fault("a row of another fold was served"))
        service.stop()
        self.assertEqual(service.rebuilds(), rebuilds)

    def use_another_build(self):
        notes = subprocess.check_output(["readelf", "-n", self.binary], text=True)
        build = bytes.fromhex(notes.split("Build ID: ")[1].split()[0])
        other = self.folder / "wallets"
        other.write_bytes(pathlib.Path(self.binary).read_bytes().replace(build, os.urandom(len(build))))
        other.chmod(0o755)
        self.binary = other


class UpgradeTest(UpgradeCase):
    def test_another_fold_version_rebuilds_once_and_keeps_views(self):
        self.sql("CREATE VIEW public.report AS SELECT cents FROM wallet")
        self.assert_release(10, 1, *NEW_FOLD)
        self.assert_release(10, 0, *NEW_FOLD)
        self.assert_release(5, 1)
        self.assertEqual(self.sql("TABLE public.report"), "5")

    def test_a_renamed_field_or_enum_value_rebuilds_but_an_added_one_does_not(self):
        for name in ("user", "city", "TIER_GOLD"):
            self.sql(f"UPDATE daybook_folds SET value = replace(value, '{name}', 'old')")
            self.assert_release(5, 1)
        self.sql("DELETE FROM daybook_folds WHERE value ~ 'city|GOLD'; UPDATE daybook_folds "
                 "SET name = replace(name, 'Address', 'Place'), value = replace(value, 'Address', 'Place')")
        self.assert_release(5, 0)

    def test_tables_without_a_record_are_adopted_unless_their_rows_show_a_rename(self):
        for rebuilds, change in [(0, ""), (1, 'ALTER TABLE wallet RENAME "user" TO old'),
                                 (1, "UPDATE wallet SET tier = 'TIER_OLD'"),
                                 (1, "UPDATE wallet SET address = replace(address::text, 'city', 'old')::jsonb")]:
            self.sql("DROP TABLE daybook_folds; "
                     f"UPDATE wallet SET daybook_state = overlay(daybook_state PLACING 'other' FROM 1); {change}")
            self.assert_release(5, rebuilds)

    def test_a_rebuild_that_would_drop_a_view_waits_for_the_operator(self):
        self.sql("CREATE VIEW public.report AS TABLE wallet; UPDATE daybook_folds SET value = 'X' WHERE value ~ 'GOLD'")
        service = self.start("--partitions=2")
        service.wait_model("balances.v1", "error", "public.report")
        self.assertEqual(service.cents("a"), "READ_MODEL_STOPPED")
        self.sql("DROP VIEW public.report")
        wait_for(lambda: service.cents("a") == 5, "the table is rebuilt")

    def test_a_plan_names_the_rebuild_and_changes_nothing(self):
        def plan(*flags):
            return run_program(self.binary, f"--plan_upgrade={self.folder}/data", *flags).stdout

        url = f"--postgres_url={self.server.url('test')}"
        self.assertRegex(plan(url, *NEW_FOLD), "rebuild: .*balances.v1 in PostgreSQL.*fold version 0")
        self.assertNotIn("PostgreSQL", plan(url))
        for flags in ([], [url + "_missing"]):
            self.assertRegex(plan(*flags), "warning: .*balances.v1 in PostgreSQL was not checked")

    def test_a_new_fold_does_not_rebuild_the_tables_of_another_log(self):
        self.start("--partitions=2", *NEW_FOLD, data="other").wait_model("balances.v1", "error", "ends before it")
        self.assertEqual(self.sql("SELECT cents FROM wallet"), "5", data_fault("the last copy was deleted"))

    def test_a_restore_does_not_undo_the_rebuild_for_a_forgotten_fold_version(self):
        dump = subprocess.check_output([BINARIES / "pg_dump", "-c", "--if-exists", self.server.url("test")], text=True)
        self.use_another_build()
        service = self.start("--partitions=2", "--doubles")
        wait_for(lambda: service.cents("a") == 10, "the sample finds the difference")
        service.stop()
        self.server.sql(dump, "test")
        self.assert_release(10, 1, "--doubles")
        self.use_another_build()
        self.assert_release(10, 0, "--doubles")
        self.sql("CREATE DATABASE old")
        self.addCleanup(self.server.sql, "DROP DATABASE old")
        self.server.sql(dump, "old")
        restore = "DROP DATABASE test WITH (FORCE); CREATE DATABASE test TEMPLATE old"
        service = self.start("--partitions=2", "--doubles").wait_caught_up()
        wait_for(lambda: self.sql("SELECT count(*) FROM daybook_folds WHERE value = 'done'") == "2", "it has sampled")
        self.server.sql(restore)
        self.assertEqual(wait_for(lambda: (found := service.cents("a")) in (5, 10) and found, "it is served"), 10)
        (self.folder / "data/folds").unlink()  # as on an instance that has joined after the correction
        self.server.sql(restore)
        wait_for(lambda: service.cents("a") == 10, "another sample finds the difference")

    def test_a_new_field_adds_a_column_and_a_removed_one_rebuilds(self):
        self.sql("ALTER TABLE wallet DROP xmin_; DELETE FROM daybook_folds WHERE value LIKE 'xmin %'")
        self.assert_release(5, 0)
        self.assertEqual(self.sql("SELECT xmin_ FROM wallet"), "0")
        self.sql("ALTER TABLE wallet ADD old int")
        for comment, rebuilds in (("Ours", 0), ("Added by a query service of Daybook", 0), ("Written by Daybook", 1)):
            self.sql(f"COMMENT ON COLUMN wallet.old IS '{comment}'")
            service = self.start("--partitions=2")
            service.deposit("a", 1)
            service.stop()
            self.assertEqual(service.rebuilds(), rebuilds)
        self.assertEqual(self.sql("SELECT cents, to_jsonb(wallet) ? 'old' FROM wallet"), "8|f")

    def test_a_dropped_column_is_rebuilt(self):
        self.sql("ALTER TABLE wallet DROP xmin_")
        self.assert_release(5, 1)
        self.assertEqual(self.sql("SELECT xmin_ FROM wallet"), str(DETAILS["xmin"]))

    def test_another_schema_is_refused(self):
        self.sql("UPDATE wallets_totals_v1.daybook_folds SET value = 'other' WHERE name = 'schema'")
        start = subprocess.run([self.binary, f"--data_dir={self.folder / 'data'}", "--partitions=2",
                                f"--postgres_url={self.server.url('test')}",
                                *(f"--{port}_address=127.0.0.1:0" for port in ("http", "grpc", "admin"))],
                               capture_output=True, text=True, timeout=60, check=False)
        self.assertRegex(start.stderr, "totals.v1 .* another kSchema.*DROP SCHEMA wallets_totals_v1")

    def test_a_rebuilt_row_has_another_etag(self):
        def revalidate(cents, etag, *flags):
            service = self.start("--partitions=2", "--view", *flags)
            wait_for(lambda: isinstance(row := service.get("/balances/a"), dict) and row["cents"] == cents,
                     "the table is served")
            status, headers, _ = service.request("GET", "/balances/a", {"If-None-Match": etag})
            return service, status, headers.get("ETag")

        service, status, _ = revalidate(5, '"2"')
        self.assertEqual(status, 304)
        self.assertEqual(service.cents("a"), 5)  # the query is served, although the embedded namesake is disabled
        service.admin("PUT", "/console/rebuilds/balances.v1")
        service.stop()
        service, status, _ = revalidate(10, '"2"', "--doubles")  # the same build, so it takes no sample
        self.assertEqual(status, 200)
        service.stop()
        self.sql("DELETE FROM daybook_folds WHERE name = 'rebuilt request'")
        self.use_another_build()
        service, status, etag = revalidate(5, '"2"')
        self.assertEqual(status, 200)
        service.stop()
        self.assertEqual(revalidate(5, etag)[1], 304)

    def test_only_the_erasures_of_misplaced_streams_are_blocked(self):
        def sweep():
            service.admin("POST", "/erasures/sweep")
            return {one["stream"]: one for one in service.admin("GET", "/erasures")["erasures"]}

        service = self.start("--partitions=2", "--release=0")
        for wallet in "abcdef":
            service.send(wallet, "forget")
        service.stop()
        service = self.start("--partitions=2", "--release=0", "--erasure_sweep=24h", "--grouped",
                             "--accept_schema_changes=wallet.PlacementOf")
        moved = next(wallet for wallet in "bcdef" if service.send(wallet, "deposit")[0] == 500)
        wait_for(lambda: sweep().get("wallet/a", {}).get("state") == "swept", "the other erasures are swept")
        self.assertIn("wrong partition", str(sweep()[f"wallet/{moved}"]))

    def test_a_forgotten_fold_version_rebuilds_and_so_does_its_rollback(self):
        self.use_another_build()
        service = self.start("--partitions=2", "--doubles")
        wait_for(lambda: service.cents("a") == 10, "the sample finds the difference")
        service.stop()
        self.assert_release(10, 0, "--doubles")
        self.binary = Case.binary
        self.assertEqual(self.start("--partitions=2").first_served("a"), 5)


class ParkingTest(Case):
    def test_a_refused_row_holds_back_only_itself_in_atomic_commands(self):
        service = self.start("--release=3").wait_caught_up()  # totals.v2 has both states and statements
        tables = ("wallets_balances_v1.wallet", "wallets_totals_v2.wallet")
        for table in tables:
            self.sql(f"ALTER TABLE {table} ADD CONSTRAINT small CHECK (cents < 100)")
        token = service.send("a1", "pay", {"to": "a0", "cents": 100})[1]
        service.send("a0", "pay", {"to": "a2", "cents": 1})
        service.send("a2", "pay", {"to": "a1", "cents": 2})
        self.assertEqual(service.get("/wallet?id=a0", token), "CHANGES_PARKED")
        for table, model in zip(tables, ("balances.v1", "totals.v2"), strict=True):
            self.assertEqual(self.sql(f"SELECT id, cents FROM {table} ORDER BY 1").split(), ["a1|-98", "a2|-1"])
            self.sql(f"ALTER TABLE {table} DROP CONSTRAINT small")
            self.assertEqual(service.admin("POST", f"/models/{model}/parked:retry?key=wallet/a0")["applied"], 2)
            self.assertEqual(self.sql(f"SELECT cents FROM {table} ORDER BY id").split(), ["99", "-98", "-1"])
        self.assertEqual(service.get("/total", token)["deposits"], 6, data_fault("a part is lost or repeated"))
        self.assertEqual(self.sql("SELECT partition FROM daybook_checkpoints"), "0")

    def test_a_corrected_row_is_released_although_it_shares_commands_with_a_refused_one(self):
        service = self.start().wait_caught_up()
        for wallet in ("a1", "a2"):
            service.send(wallet, "describe", {"details": {"user": "␀"}})
        token = service.send("a1", "pay", {"to": "a2", "cents": 1})[1]
        service.send("a1", "describe", {"details": {"user": "Ann"}})
        retried = service.admin("POST", "/models/balances.v1/parked:retry?all")
        self.assertEqual((retried["applied"], retried["parked"], service.cents("a1")), (3, 2, -1))
        self.assertEqual(service.get("/wallet?id=a2", token), "CHANGES_PARKED")

    def test_a_drop_still_applies_an_erasure(self):
        service = self.start().wait_caught_up()
        service.send("a", "describe", {"details": {"user": "Marker"}})
        service.send("a", "describe", {"details": {"user": "A␀nn"}})
        service.send("a", "forget")
        service.admin("POST", "/models/balances.v1/parked:drop?all")
        self.assertNotIn("Marker", self.sql("TABLE wallet"))

    def test_a_command_with_nul_is_refused(self):
        service = self.start().wait_caught_up()
        for details in ({"user": "A\0nn"}, {"labels": ["a", "\0"]}, {"counts": {"\0": 1}}, {"address": {"city": "\0"}}):
            status, _, body = service.send("a", "describe", {"details": details})
            self.assertEqual((status, "nul-in-text" in str(body)), (400, True))

    def test_nul_is_parked_until_a_later_event_replaces_it(self):
        service = self.start().wait_caught_up()
        _, token, outcome = service.send("a", "describe", {"details": {"user": "A␀nn"}})
        self.assertIn("balances.v1", outcome["pending"])
        service.send("b", "describe", {"details": {"labels": ["␀"]}})
        self.assertEqual(service.get("/wallet?id=a", token), "CHANGES_PARKED")
        self.assertEqual(service.get("/wallet?id=c", service.deposit("c", 1))["cents"], 1)
        self.assertEqual(service.get("/wallet?id=c", handling="strict"), "CHANGES_PARKED")
        self.assertRegex(str(service.admin("GET", "/models/balances.v1/parked")), "wallet/a.*NUL.*wallet/b.*22P05")
        letter = service.admin("GET", "/dead-letters")["letters"][0]["id"]
        self.assertIn("wallets.v1.Described", str(service.admin("GET", f"/dead-letters/{letter}")))
        service.send("a", "describe", {"details": {"user": "Ann"}})
        service.stop()
        service = self.start().wait_caught_up()
        self.assertEqual(service.get("/wallet?id=a", token)["user"], "Ann")
        self.assertEqual(service.admin("POST", "/models/balances.v1/parked:drop?key=wallet/b")["dropped"], 1)
        self.assertEqual(service.admin("POST", "/models/balances.v1/parked:drop?all")["status"], 404)

    def test_only_the_refused_streams_of_a_batch_wait(self):
        self.server.stop()
        service = self.start()
        for wallet, cents in [("a", 1), ("b", 2), ("a", TOO_LARGE), ("throws", 4), ("a", 8), ("b", 16)]:
            service.deposit(wallet, cents, wait=0)
        self.server.start()
        self.assertEqual(service.wait_caught_up().total(), 19)
        retried = service.admin("POST", "/models/totals.v1/parked:retry?key=wallet/a")
        self.assertEqual(retried["parked"], 2)
        self.assertIn("out of range for type integer", retried["error"])
        self.assertNotIn(str(TOO_LARGE), "".join(service.lines), "values are not logged")
        skipped = service.admin("POST", "/models/totals.v1/parked:skip?all")
        self.assertEqual((skipped["dropped"], skipped["applied"], service.total()), (2, 1, 27))

    def test_a_refused_statement_holds_back_only_its_part_of_an_atomic_command(self):
        service = self.start().wait_caught_up()
        self.sql("ALTER TABLE entry ADD CONSTRAINT positive CHECK (cents > 0)")
        service.send("a2", "pay", {"to": "a3", "cents": 5})
        service.send("a3", "pay", {"to": "a1", "cents": 2})
        self.assertEqual(service.total(service.deposit("a1", 1)), 8)
        self.sql("ALTER TABLE entry DROP CONSTRAINT positive")
        self.assertEqual(service.admin("POST", "/models/totals.v1/parked:retry?key=wallet/a3")["applied"], 1)
        self.assertEqual(service.admin("POST", "/models/totals.v1/parked:retry?all")["applied"], 1)
        self.assertEqual(self.sql("TABLE total"), "1|5", data_fault("a part is lost or repeated"))

    def test_a_deferred_constraint_keeps_the_parts_of_a_command_together(self):
        service = self.start().wait_caught_up()
        self.sql("CREATE TABLE zero (cents bigint PRIMARY KEY); INSERT INTO zero VALUES (0); "
                 "ALTER TABLE total ADD FOREIGN KEY (cents) REFERENCES zero INITIALLY DEFERRED; "
                 "ALTER TABLE entry ADD CONSTRAINT positive CHECK (cents > 0)")
        service.deposit("throws", 1)
        service.send("a1", "pay", {"to": "a2", "cents": 5})
        self.assertEqual(self.sql("TABLE entry; ALTER TABLE entry DROP CONSTRAINT positive"), "")
        self.assertEqual(service.admin("POST", "/models/totals.v1/parked:retry?all")["applied"], 2)

    def test_an_erasure_waits_for_a_version_that_is_not_served(self):
        self.start().wait_caught_up().stop()
        service = self.start("--release=2", "--erasure_sweep=24h").wait_caught_up()
        self.sql("ALTER TABLE wallets_totals_v2.entry ADD CHECK (cents > 1)")
        service.deposit("a", 1)
        service.send("a", "forget")
        service.admin("POST", "/erasures/sweep")
        wait_for(lambda: "totals.v2 has parked" in str(service.admin("GET", "/erasures")), "the erasure waits")

    def test_a_full_parking_stops_the_model_until_there_is_room(self):
        service = self.start().wait_caught_up()
        self.sql("SET search_path = wallets_totals_v1; BEGIN; UPDATE daybook_checkpoints SET parked_stamp = 'new'; "
                 "INSERT INTO daybook_parked SELECT 0, n, n, 'x/y', 'x/y', 0, '' FROM generate_series(101, 10100) n; "
                 "COMMIT")
        service.deposit("a", TOO_LARGE)
        service.wait_model("totals.v1", "error", "PARKED_EVENTS_FULL")
        service.deposit("b", 1)
        self.assertEqual(service.admin("POST", "/models/totals.v1/parked:drop?all")["dropped"], 10_000)
        self.wait_total(service, 1)

    def test_a_deferred_constraint_parks_and_a_wrong_statement_stops(self):
        service = self.start().wait_caught_up()
        self.sql("ALTER TABLE entry ADD UNIQUE (cents) INITIALLY DEFERRED")
        service.deposit("a", 1)
        self.assertEqual(service.total(service.deposit("b", 1)), "CHANGES_PARKED")
        self.sql("ALTER TABLE entry RENAME TO gone")
        self.assertEqual(service.total(service.deposit("c", 2)), "READ_MODEL_STOPPED")
        self.sql("ALTER TABLE gone RENAME TO entry")
        self.wait_total(service, 3)


class OutageTest(Case):
    def test_commands_and_readiness_do_not_need_the_database(self):
        service = self.start()
        self.assertEqual(service.total(service.deposit("a", 1)), 1)
        self.server.stop()
        service.deposit("a", 2, wait=0)
        service.wait_model("totals.v1", "waiting", "PostgreSQL")
        self.assertIn("PostgreSQL", service.admin("GET", "/models")["models"][1]["waiting"])
        self.assertEqual(service.total(), "DATABASE_UNAVAILABLE")
        status, _, text = service.request("GET", "/readyz?verbose", edge="admin")
        self.assertEqual((status, b"postgres.totals.v1" in text), (200, True))
        self.server.start()
        self.wait_total(service, 3)

    def test_a_frozen_database_delays_neither_responses_nor_the_stop(self):
        service = self.start("--postgres_query_timeout=1s", "--postgres_query_connections=1")
        service.deposit("a", 1)
        self.wait_total(service, 1)
        self.addCleanup(signal_postgres, self.server, signal.SIGCONT)
        signal_postgres(self.server, signal.SIGSTOP)
        service.deposit("a", 2, wait=0)
        self.assertIn(service.total(), ("QUERY_TIMEOUT", "DATABASE_UNAVAILABLE"))  # the latter if it had to connect
        self.assertEqual(service.stop(), 0)

    def test_slow_and_failing_queries_do_not_block_others(self):
        service = self.start("--postgres_query_timeout=10m").wait_caught_up()
        sleeping = "FROM pg_stat_activity WHERE datname = 'test' AND wait_event = 'PgSleep'"
        with concurrent.futures.ThreadPoolExecutor() as pool:
            slow = [pool.submit(service.get, "/total?sleep_s=600") for _ in range(3)]
            wait_for(lambda: self.sql(f"SELECT count(*) {sleeping}") == "3", "three queries run")
            self.assertEqual(service.request("GET", "/total?sleep_s=-1")[0], 500)
            self.assertEqual(service.total(service.deposit("a", 1)), 1)
            self.sql(f"SELECT pg_cancel_backend(pid) {sleeping}")
        self.assertEqual({one.result() for one in slow}, {"QUERY_TIMEOUT"})

    def test_a_deadlock_is_retried(self):
        service = self.start().wait_caught_up()
        deposits = 0
        while not any("40P01" in line for line in service.lines):  # the server looks only once, after a second
            with self.server.session("test") as run:
                run("SET deadlock_timeout = '1h'; BEGIN; LOCK wallets_totals_v1.entry")
                service.deposit("a", 1, wait=0)
                deposits += 1
                self.wait_blocked()
                run("LOCK wallets_totals_v1.total; COMMIT")
            self.assertEqual(service.wait_caught_up().total(), deposits)

    def test_no_message_has_the_password(self):
        address = self.server.url("test").split("@")[1]
        for url in (f"postgresql://u:sec@ret@{address}", f"postgresql://u:sec/ret@{address}", "password='secret", ""):
            done = run_program(self.binary, f"--data_dir={self.folder}/unused", "--admin_address=127.0.0.1:0",
                               f"--postgres_url={url}", code=2 if url else 1)
            self.assertIn("--postgres_url must", done.stderr)
            self.assertNotRegex(done.stderr, "sec|ret")
        rules = self.server.data / "pg_hba.conf"
        rules.write_text("host all app 127.0.0.1/32 scram-sha-256\n" + rules.read_text("utf-8"), "utf-8")
        self.sql("CREATE USER app PASSWORD 'secret-2'; GRANT CREATE ON DATABASE test TO app; SELECT pg_reload_conf()")
        (password := self.folder / "password").write_text("secret-1\n")
        service = self.start(f"--postgres_password_file={password}", url=f"postgresql://app:secret-0@{address}")
        service.wait_model("totals.v1", "waiting", "password authentication failed")
        self.assertNotIn("secret-", f"{service.lines} {service.admin('GET', '/status')}")
        password.write_text("secret-2\n")
        self.assertEqual(service.total(service.deposit("a", 1)), 1)


class SetupTest(Case):
    @unittest.skipUnless(pgbouncer.PROGRAM, "PgBouncer is not installed")
    def test_models_and_queries_work_through_a_pooler_in_transaction_mode(self):
        self.sql("ALTER DATABASE test SET bytea_output = escape; ALTER DATABASE test SET TimeZone = 'Asia/Tokyo'")
        self.start().wait_caught_up().stop()
        pooler = pgbouncer.PgBouncer(self.server)
        self.addCleanup(pooler.remove)
        service = self.start("--release=2", url=pooler.start().url("test")).wait_caught_up()
        service.deposit("b", TOO_LARGE)
        for total in range(1, 21):
            self.assertEqual(service.total(service.deposit("a", 1)), total)
        service.send("a", "describe", {"details": DETAILS})
        self.assertEqual(service.get("/wallet?id=a"), {"id": "a", "version": 21, "cents": 20, **DETAILS})
        service.wait_caught_up()  # writes and tokens wait only for the served version, which is totals.v1
        self.assertEqual(self.sql("TABLE wallets_totals_v2.total"), "20|20", data_fault("statements were mixed up"))
        self.assertIn("wallet/b", str(service.admin("GET", "/models/totals.v1/parked")))
        leaked = subprocess.check_output([BINARIES / "psql", "-XAt", pooler.url("test"), "-c", "SHOW lock_timeout"])
        self.assertEqual(leaked.strip(), b"0")

    def test_a_read_only_server_in_the_url_is_passed_over(self):
        standby = Postgres(self.folder / "standby")
        self.addCleanup(standby.remove)
        standby.start().sql("CREATE DATABASE test; ALTER DATABASE test SET default_transaction_read_only = on")
        service = self.start(url=self.server.url("test").replace("@", f"@127.0.0.1:{standby.port},"))
        self.assertEqual(service.total(service.deposit("a", 1)), 1)

    def test_schemas_of_an_administrator_are_used_if_empty_and_outlive_a_rebuild(self):
        self.sql("CREATE USER guest")
        for schema in ("wallets_daybook", "wallets_balances_v1", "wallets_totals_v2"):
            self.sql(f"CREATE SCHEMA {schema}; GRANT USAGE, CREATE ON SCHEMA {schema} TO guest")
        self.sql("CREATE TABLE other ()")
        url = self.server.url("test") + "?user=guest"
        service = self.start("--release=3", url=url)
        service.wait_model("balances.v1", "error", "is not empty")
        self.sql("DROP TABLE other")
        service.deposit("a", 1)
        service.wait_caught_up().stop()
        self.sql("SET ROLE guest; SET search_path = wallets_totals_v2; CREATE TYPE mood AS ENUM (); "
                 "CREATE TABLE own (id int GENERATED ALWAYS AS IDENTITY, m mood); "
                 "CREATE STATISTICS s ON id, m FROM own; "
                 "CREATE FUNCTION f(own, mood) RETURNS int RETURN 1; CREATE VIEW v AS TABLE own")  # as in a kSchema
        service = self.start("--release=3", *NEW_FOLD, url=url).wait_caught_up()
        self.assertEqual((service.total(), self.sql("SELECT cents FROM wallets_totals_v2.wallet")), (1, "2"))

    def test_a_frozen_backend_is_replaced_and_a_stalled_writer_is_not_served(self):
        service = self.start().wait_caught_up()
        service.deposit("a", 1)
        for pid in map(int, self.sql(f"SELECT pid FROM {WRITERS}").split()):
            self.addCleanup(os.kill, pid, signal.SIGCONT)
            wait_for(lambda pid=pid: self.freeze_if_idle(pid), "the backend is frozen")
        with self.server.session("test") as run:
            run("BEGIN; LOCK wallets_totals_v1.entry")
            service.deposit("a", 2, wait=0)
            self.wait_total(service, "CATCHING_UP")
        self.wait_total(service, 3)

    def freeze_if_idle(self, pid):
        os.kill(pid, signal.SIGSTOP)
        if self.sql(f"SELECT state, wait_event FROM pg_stat_activity WHERE pid = {pid}") == "idle|ClientRead":
            return True
        os.kill(pid, signal.SIGCONT)
        return False


class HistoryTest(Case):
    def test_tables_from_before_a_sweep_are_rebuilt_only_if_they_may_keep_erased_values(self):
        for wallet, values, rebuilds in [("a", [{"details": {"nickName": f"{sign}Marker"}} for sign in "+-"], 1),
                                         ("b", [{}, {}], 0)]:
            service = self.start("--erasure_sweep=24h").wait_caught_up()
            service.send(wallet, "describe", values[0])
            dump = subprocess.check_output([BINARIES / "pg_dump", "--clean", self.server.url("test")], text=True)
            service.send(wallet, "describe", values[1])
            service.send(wallet, "forget")
            service.admin("POST", "/erasures/sweep")
            wait_for(lambda one=service: {e["state"] for e in one.admin("GET", "/erasures")["erasures"]} == {"swept"},
                     "it is swept")
            service.stop()
            self.server.sql(dump, "test")
            (service := self.start("--erasure_sweep=24h")).wait_caught_up().stop()
            self.assertNotIn("Marker", self.sql("TABLE entry; TABLE wallet"), data_fault("an erased value is back"))
            self.assertEqual(service.rebuilds(), rebuilds)

    def twins(self, *flags):
        """Returns the total after two processes with the same log have raced to apply its only event."""
        service = self.start().wait_caught_up()
        with self.server.session("test") as run:
            run("BEGIN; LOCK wallets_totals_v1.total")
            service.deposit("a", 1, wait=0)
            service.stop()
            shutil.copytree(self.folder / "data", self.folder / "twin")
            self.sql(f"SELECT pg_terminate_backend(pid, 60000) FROM {WRITERS}")
            twins = [self.start(*flags, data=data) for data in ("data", "twin")]
            self.wait_blocked(2)
        return [twin.wait_caught_up() for twin in twins][0].total()

    def test_two_leaders_apply_an_event_once(self):
        self.assertEqual(self.twins(), 1, data_fault("an event was applied twice"))

    def test_goes_red_when_the_checkpoint_is_not_compared(self):
        for _ in range(5):  # a writer that is between two attempts misses the race
            if self.twins("--seeded_bug") == 2:
                return
            self.doCleanups()
            self.setUp()
        self.fail("the seeded bug had no effect")

    def test_a_restored_database_is_not_served_until_it_has_caught_up(self):
        service = self.start()
        service.deposit("a", 1)
        self.sql("CREATE TABLE public.saved AS TABLE wallets_totals_v1.daybook_checkpoints")
        token = service.deposit("a", 2)
        with self.server.session("test") as run:
            run("BEGIN; LOCK wallets_totals_v1.entry")
            self.sql("BEGIN; UPDATE total SET cents = 1; "
                     "UPDATE wallets_totals_v1.daybook_checkpoints SET mark = (SELECT mark FROM public.saved); COMMIT")
            self.assertEqual(service.total(), "CATCHING_UP")
            service.wait_line("were restored or dropped")
        self.assertEqual(service.wait_caught_up().total(token), 3)

    def test_a_restored_log_leaves_the_tables_alone(self):
        self.start().stop()
        shutil.copytree(self.folder / "data", self.folder / "backup")
        service = self.start()
        service.deposit("a", 1)
        service.stop()
        service = self.start(data="backup")
        service.wait_model("totals.v1", "error", "ends before it")
        for cents in (2, 4):
            self.assertEqual(service.total(service.deposit("a", cents)), "READ_MODEL_STOPPED")
        service.wait_model("totals.v1", "error", "has another event there")
        self.assertEqual(self.sql("SELECT cents FROM total"), "1", data_fault("two histories were mixed"))
        self.sql("DROP SCHEMA wallets_totals_v1 CASCADE")
        self.wait_total(service, 6)

    def test_the_console_requests_a_rebuild(self):
        service = self.start()
        service.deposit("a", 1)
        self.sql("UPDATE total SET cents = 99")
        service.admin("PUT", "/console/rebuilds/totals.v1")
        service.stop()
        service = self.start().wait_caught_up()
        self.assertEqual((service.total(), service.admin("GET", "/console/rebuilds")["models"]), (1, []))


class VersionsTest(Case):
    def test_all_processes_switch_to_a_version_that_was_built_beside_the_served_one(self):
        service = self.start()
        service.deposit("a", 1)
        service.stop()
        flags = ["--release=2", f"--writes_address=127.0.0.1:{free_ports(1)[0]}"]
        service = self.start(*flags).wait_caught_up()
        queries = self.start(*flags, "--queries_only", "--events_from=command_side", data="queries").wait_caught_up()
        self.assertEqual(queries.get("/total", queries.deposit("a", 2, wait=0)),
                         {"cents": 3, "deposits": 2, "schema": "wallets_totals_v1"})
        self.assertIn("is served", service.admin("DELETE", "/models/totals.v1")["detail"])
        self.assertEqual(service.admin("POST", "/models/totals.v2:serve"), {"served": True})
        queries.wait_model("totals.v2", "served", "True")
        self.assertEqual(queries.get("/total"), {"cents": 3, "deposits": 2, "schema": "wallets_totals_v2"})
        self.assertEqual(queries.admin("DELETE", "/models/totals.v1"), {"removed": True})
        wait_for(lambda: "totals.v1" not in service.models(), "the other process drops the version")
        service.stop()
        self.assertEqual(self.start(*flags).wait_caught_up().total(), 3)
        self.assertEqual(self.schemas(), ["wallets_totals_v2"])

    def test_a_new_database_gets_only_the_newest_version_and_replaced_drops_a_schema(self):
        for release, versions in ((2, [2]), (1, [1, 2]), (3, [2])):
            self.start(f"--release={release}").wait_caught_up().stop()
            self.assertEqual(self.schemas(), [f"wallets_totals_v{version}" for version in versions])


if __name__ == "__main__":
    Case.binary = sys.argv.pop(1)
    with scratch_folder("postgres-") as scratch, running_postgres(scratch) as Case.server:
        unittest.main()
