"""Failures, second instances, restores, and destinations that do not fit."""

import re
import shutil
import socket

from stack.tables import uri
from tests.system.consolidation.apply.case import ACCOUNTS, CLIENTS, ApplyCase


def add(name):
    return (f"INSERT INTO client (ref) VALUES ('{name}');"
            f"INSERT INTO account (label, client_id) VALUES ('{name}', currval('client_id_seq'))")


class RecoveryTest(ApplyCase):
    def setUp(self):
        self.create(CLIENTS)

    def confirm(self, cause):
        refusal = self.refused_start()
        self.assertIn(cause, refusal)
        self.service.settings["reapply"] = re.findall(r"--reapply=(\w+)", refusal)[0]

    def test_a_source_is_refused_as_the_destination(self):
        self.addCleanup(self.merged, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")
        slot = "SELECT pg_create_logical_replication_slot('daybook_tables_tables_{}', 'pgoutput')"
        self.source(slot.format("eu"))
        self.merged(slot.format("merged"))
        self.service.settings["into"] = uri(self.postgres, "eu")
        self.assertIn("is one of the sources", self.refused_start())
        self.assertEqual(self.source("SELECT to_regnamespace('daybook_tables')"), [""])
        self.service.settings["into"] = uri(self.postgres, "merged")
        self.apply(add("a"))
        self.check(ACCOUNTS, ["a|a"])

    def test_a_source_with_a_renamed_slot_is_refused_as_the_destination(self):
        self.addCleanup(self.merged, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")
        self.merged("CREATE PUBLICATION daybook_tables")
        self.merged("SELECT pg_create_logical_replication_slot('renamed', 'pgoutput')")
        self.assertIn("may be one of the sources", self.refused_start())

    def test_renamed_and_swapped_sources_are_refused(self):
        self.deliver([])
        self.merged("UPDATE daybook_tables.sources SET prefix = 'mistyped'")
        self.apply(add("a"))
        broker = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.service.settings |= {"instance": "", "kafka_brokers": f"127.0.0.1:{broker.getsockname()[1]}"}
        for directory in (self.service.data, self.folder / "new"):
            for sources in ("gb:tables-eu", "eu:tables-uk,uk:tables-eu"):
                self.service.settings |= {"data_dir": directory, "sources": sources, "kafka_connect": "none"}
                self.assertIn("has rows from eu:tables-eu", self.refused_start())
            self.assertFalse((directory / "gateway-gb").exists())

    def test_a_schema_without_the_list_of_sources_is_upgraded(self):
        self.apply(add("a"))
        self.service.stop()
        self.merged("DROP TABLE daybook_tables.sources")
        self.service.settings["instance"] = "gb"
        self.assertIn("Start once with the same --sources", self.refused_start())
        self.service.settings["instance"] = "eu"
        self.apply(add("b"))
        self.assertEqual(self.merged("TABLE daybook_tables.sources"), ["eu|tables-eu"])
        self.check(ACCOUNTS, ["a|a", "b|b"])

    def test_rows_that_were_captured_under_another_name_are_not_written(self):
        changes, settings = self.change(add("a")), self.service.settings
        self.service.settings = settings | {"instance": "gb", "into": ""}
        self.launch(changes)
        self.service.wait()
        self.service.settings = settings
        self.launch(changes)
        self.until(lambda: "the log has rows from gb" in self.service.readiness())
        self.assertEqual(self.merged(ACCOUNTS), [])

    def test_the_advice_removes_a_row_whose_deletion_a_new_log_lacks(self):
        self.apply(add("a"))
        self.service.settings["data_dir"] = self.folder / "new"
        self.confirm("Delete the rows that verify lists as surplus")
        self.apply("DELETE FROM client")
        advice = self.verify().stderr
        self.assertRegex(advice, "First check that --from.*delete them from the destination")
        self.assertNotIn("--reapply", advice)
        self.merged("DELETE FROM account WHERE id = 1; DELETE FROM client WHERE id = 1")
        self.check(ACCOUNTS, [])

    def test_a_restricted_user_is_told_what_it_needs(self):
        self.deliver([])
        self.merged("CREATE ROLE clerk LOGIN; ALTER TABLE client ENABLE ROW LEVEL SECURITY")
        into = f"--into={uri(self.postgres, 'merged')}?user=clerk"
        self.assertIn("GRANT", self.refusal("collisions", into))
        self.merged("GRANT pg_read_all_data TO clerk")
        self.assertIn("BYPASSRLS", self.refusal("collisions", into))
        self.merged("""ALTER ROLE clerk BYPASSRLS; REVOKE pg_read_all_data FROM clerk;
                       GRANT USAGE ON SCHEMA public TO clerk; GRANT ALL ON ALL TABLES IN SCHEMA public TO clerk""")
        self.service.settings["into"] = into.removeprefix("--into=")
        self.assertIn("client_id_seq needs GRANT SELECT, USAGE", self.refused_start())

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
        self.service.settings["erasure_sweep"] = "1s"
        self.apply(add("a"))
        self.service.stop()
        self.postgres.sql("CREATE DATABASE backup TEMPLATE merged")
        self.apply(f"{add('b')}; {add('c')}; UPDATE client SET name = 'private' WHERE ref < 'c'")
        self.apply("DELETE FROM client WHERE ref < 'c'")
        self.until(lambda: "private" not in str(list(self.service.events())))
        self.postgres.sql("DROP DATABASE merged WITH (FORCE)")
        self.until(lambda: not self.service.is_ready())
        self.postgres.sql("ALTER DATABASE backup RENAME TO merged")
        self.settle()
        self.check(ACCOUNTS, ["c|c"])

    def test_a_lost_key_map_or_a_newer_format_is_refused(self):
        self.apply(add("a"))
        self.merged("UPDATE daybook_tables.checkpoint SET format = 3")
        self.assertIn("has format 3", self.refused_start())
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
        self.merged("SELECT setval('node_id_seq', 10)")
        self.apply("INSERT INTO node VALUES (7, 7)")
        self.service.write_plan(uri(self.postgres, "eu"), "--tables=node", "--references=node.up=node")
        self.confirm("references have changed")
        self.deliver([])
        self.check("TABLE node", ["17|17"])
