"""Failures, second instances, restores, and destinations that do not fit."""

import re
import shutil

from stack.base import wait_until
from stack.tables import uri
from tests.system.consolidation.apply.case import ACCOUNTS, CLIENTS, ApplyCase


def add(name):
    return (f"INSERT INTO client (ref) VALUES ('{name}');"
            f"INSERT INTO account (label, client_id) VALUES ('{name}', currval('client_id_seq'))")


class RecoveryTest(ApplyCase):
    def setUp(self):
        self.create(CLIENTS)

    def refused_start(self):
        self.service.stop()
        self.service.settings.pop("records", None)
        self.service.launch()
        self.assertTrue(wait_until(lambda: not self.service.is_running(), 60))
        return self.service.said()

    def confirm(self, cause):
        refusal = self.refused_start()
        self.assertIn(cause, refusal)
        self.service.settings["reapply"] = re.findall(r"--reapply=(\w+)", refusal)[0]

    def test_a_kill_or_a_lost_connection_before_the_commit_repeats_nothing(self):
        self.apply(add("a"))
        self.merged("""CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS
                       'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END';
                       CREATE TRIGGER pause AFTER UPDATE OF position ON daybook_tables.checkpoint
                       EXECUTE FUNCTION pause()""")
        blocked = "SELECT {} FROM pg_locks WHERE NOT granted"
        with self.postgres.session("merged") as holder:
            holder("SELECT pg_advisory_lock(1)")
            self.launch(self.change(add("b")))
            self.until(lambda: self.merged(blocked.format("pg_terminate_backend(pid, 60000)")))
            self.until(lambda: self.merged(blocked.format("pid")))
            self.assertRegex(self.page("/metrics"), "tables_apply_failures_total [1-9]")
            self.service.stop(clean=False)
        self.service.launch()
        self.settle()
        self.check(ACCOUNTS, ["a|a", "b|b"])

    def test_a_second_instance_never_writes(self):
        self.apply(add("a"))
        first, self.service = self.service, self.instance("second", plan=self.service.plan)
        self.launch([("client", {"id": 1}, {"id": 1, "ref": "stale", "name": None})])
        self.until(lambda: "another daybook-tables" in self.service.readiness())
        first.stop()
        self.until(lambda: "which this log lacks" in self.service.readiness())
        self.check(ACCOUNTS, ["a|a"])

    def test_a_restored_or_new_data_directory_needs_confirmation(self):
        first, second = self.change(add("a")), self.change(add("b"))
        self.deliver(first)
        self.service.stop()
        shutil.copytree(self.service.data, self.folder / "backup")
        self.deliver(second)
        rows = self.merged("TABLE account ORDER BY 1")
        for directory, changes in (("backup", second), ("new", first + second)):
            self.service.settings["data_dir"] = self.folder / directory
            self.confirm("restored or replaced")
            self.deliver(changes)
            self.check("TABLE account ORDER BY 1", rows)

    def test_a_restored_destination_catches_up_across_erased_events(self):
        self.apply(add("a"))
        self.service.stop()
        self.postgres.sql("CREATE DATABASE backup TEMPLATE merged")
        self.apply(f"{add('b')}; {add('c')}; UPDATE client SET name = 'private' WHERE ref < 'c'")
        self.service.settings["erasure_sweep"] = "1s"
        self.apply("DELETE FROM client WHERE ref < 'c'")
        self.until(lambda: "private" not in str(list(self.service.events())))
        self.postgres.sql("DROP DATABASE merged WITH (FORCE)")
        self.until(lambda: not self.service.is_ready())
        self.postgres.sql("ALTER DATABASE backup RENAME TO merged")
        self.settle()
        self.check(ACCOUNTS, ["c|c"])

    def test_a_lost_key_map_or_a_newer_format_is_refused(self):
        self.apply(add("a"))
        self.merged("UPDATE daybook_tables.checkpoint SET format = 2")
        self.assertIn("has format 2", self.refused_start())
        self.merged("DROP SCHEMA daybook_tables CASCADE")
        self.confirm("has no key map")
        self.merged("TRUNCATE client CASCADE")
        self.deliver([])
        self.check(ACCOUNTS, ["a|a"])

    def test_a_destination_that_does_not_fit_is_refused(self):
        self.merged("INSERT INTO client VALUES (7, 'own')")
        self.assertIn("SELECT setval('client_id_seq', 7)", self.refused_start())
        self.merged("""DROP TABLE account; DELETE FROM client;
                       ALTER TABLE client DROP name, ADD extra int NOT NULL, ALTER ref TYPE int USING 0""")
        refusal = self.refused_start()
        for problem in ("account is missing", "name is missing", "extra is not captured", "is integer instead of text"):
            self.assertIn(problem, refusal)

    def test_errors_omit_the_password(self):
        address = f"127.0.0.1:{self.postgres.port}"
        for password in ("hidden", "hidden%zz", "x@hidden"):
            refusal = self.refusal("collisions", f"--into=postgresql://nobody:{password}@{address}/merged")
            self.assertIn("--into", refusal)
            self.assertNotIn("hidden", refusal)

    def test_a_reference_that_is_added_later_is_translated_in_earlier_rows(self):
        self.create("CREATE TABLE node (id serial PRIMARY KEY, up int)")
        self.apply("INSERT INTO node VALUES (7, 7)")
        self.service.write_plan(uri(self.postgres, "eu"), "--tables=node", "--references=node.up=node")
        self.confirm("references have changed")
        self.deliver([])
        self.check("TABLE node", ["1|1"])
