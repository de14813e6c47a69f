"""The user chooses what a captured deletion or update erases."""

from examples.lake.daybook_lake import LakeError, log
from tests import ROOT
from tests.system.lake.scripted import ScriptedCase


class PolicyTest(ScriptedCase):
    def setUp(self):
        super().setUp()
        self.release((ROOT / "examples/consolidation/proto/tables/v1/rows.proto").read_text(), header="")

    def changed(self, table, name, column="Name"):
        return self.event("RowChanged", f'table: "public.{table}" '
                                        f'cells {{name: "{column}" type: TEXT text: "{name}"}} '
                                        'cells {name: "amount" type: INTEGER integer: 9}', subject=table)

    def deleted(self, table):
        return self.event("RowDeleted", f'table: "public.{table}"', subject=table, erases=True)

    def rows(self, table):
        return self.select(f"public_{table}.*, erased", f"subject = '{table}' AND type LIKE '%Changed'")

    def test_a_deletion_erases_the_chosen_columns_and_the_table_remembers_them(self):
        self.deliver(self.changed("client", "Ada"), self.changed("sale", "Tea"),
                     flags=("--personal=public.Client.name",))
        self.deliver(self.deleted("client"), self.deleted("sale"))
        self.assertEqual(self.rows("client") + self.rows("sale"), [(None, 9, True), ("Tea", 9, False)])
        self.deliver(flags=("--personal=public.client.name, public.sale",))
        self.assertEqual(self.rows("sale"), [(None, None, True)])

    def test_captured_rows_need_a_decision_on_what_is_personal(self):
        events = self.changed("sale", "Tea"), self.deleted("sale")
        with self.assertRaisesRegex(LakeError, "whole history.*--personal"):
            self.deliver(*events)
        self.deliver(*events, flags=("--personal=none",))
        self.assertEqual(self.rows("sale"), [("Tea", 9, False)])

    def test_a_renamed_column_stops_the_lake_until_both_names_are_covered(self):
        self.deliver(self.changed("client", "Ada"),
                     flags=("--personal=public.client.name", "--erase_when=public.client.name=GONE"))
        events = self.changed("client", "Bo", "title"), self.changed("client", "GONE", "title")
        for flags in ((), ("--personal=public.client.title", "--erase_when=none"), ("--personal=all",),
                      ("--renamed=public.client.name=titel",)):
            with self.subTest(flags), self.assertRaisesRegex(LakeError, "Was it renamed.*=public.client.name="):
                self.deliver(*events, flags=flags)
        self.deliver(*events, flags=("--renamed=public.client.name=title",))
        self.assertEqual([row[::2] for row in self.rows("client")], [(None, None), (None, None), (None, "GONE")])
        self.deliver(self.deleted("client"))
        self.assertEqual(self.rows("client"), [(None, 9, None, True)] * 3)

    def test_a_dropped_column_stays_personal_and_an_added_one_is_reported(self):
        with self.assertLogs(log, "WARNING") as logged:
            self.deliver(self.changed("client", "Ada"), self.changed("client", "gold", "tier"), self.deleted("client"),
                         flags=("--personal=public.client.name", "--renamed=public.client.name=none"))
        self.assertEqual([row[::2] for row in self.rows("client")], [(None, None), (None, "gold")])
        self.assertIn("added column public.client.tier", str(logged.output))

    def test_a_retired_table_stops_the_lake_until_its_successor_is_named(self):
        events = (self.changed("client", "Ada"),
                  self.event("RowDeleted", 'table: "public.client" table_retired: true', subject="client", erases=True),
                  self.changed("customer", "Ada"), self.deleted("customer"))
        with self.assertRaisesRegex(LakeError, "public.client has left"):
            self.deliver(*events, flags=("--personal=public.client.name",))
        self.deliver(*events, flags=("--personal=public.client.name", "--renamed=public.client=customer"))
        self.assertEqual(self.files_with("Ada"), [])

    def test_an_anonymising_update_erases(self):
        self.deliver(self.changed("client", "Ada"), self.changed("client", "GONE-1"), self.changed("client", "Bo"),
                     flags=("--personal=public.client.name", "--erase_when=public.client.name=GONE-*"))
        self.assertEqual([row[0] for row in self.rows("client")], [None, "GONE-1", "Bo"])

    def test_a_misspelt_column_is_refused(self):
        with self.assertRaisesRegex(LakeError, "no column nmae"):
            self.deliver(self.changed("client", "Ada"), flags=("--personal=public.client.nmae",))

    def test_a_policy_that_would_erase_nothing_is_refused_and_not_remembered(self):
        self.deliver(self.changed("client", "Ada"), flags=("--personal=public.client.name",))
        for flag, cause in {"--personal=public.client.nmae": "no column nmae",
                            "--personal=client.name": "Write public.client.name",
                            "--erase_when=public.sale.name=GONE": "nothing in public.sale is personal"}.items():
            with self.subTest(flag), self.assertRaisesRegex(LakeError, cause):
                self.deliver(flags=(flag,))
        self.deliver(self.deleted("client"))
        self.assertEqual(self.rows("client"), [(None, 9, True)])

    def test_a_wildcard_does_not_match_null(self):
        unnamed = 'table: "public.client" cells {name: "Name" type: TEXT}'
        for pattern, name in (("*", "Ada"), ("NULL", None)):
            self.deliver(self.changed("client", "Ada"), self.event("RowChanged", unnamed, subject="client"),
                         flags=("--personal=all", f"--erase_when=public.client.name={pattern}"))
            self.assertEqual(self.rows("client")[-2][0], name)

    def test_conditions_can_be_listed_and_ignore_padding(self):
        self.deliver(self.changed("client", "Ada"), self.changed("client", "GONE  "),
                     self.changed("sale", "Tea"), self.changed("sale", "a,b"),
                     flags=("--personal=all", "--erase_when=public.sale.name=a,b, public.client.name=GONE"))
        self.assertEqual([self.rows(table)[0][0] for table in ("client", "sale")], [None, None])

    def test_a_personal_key_is_reported(self):
        cell = '{name: "email" type: TEXT text: "ada@example.com"}'
        with self.assertLogs(log, "WARNING") as logged:
            self.deliver(self.event("RowChanged", f'table: "public.login" key {cell} cells {cell}'),
                         flags=("--personal=public.login.email",))
        self.assertIn("public.login.email is part of a primary key", str(logged.output))
