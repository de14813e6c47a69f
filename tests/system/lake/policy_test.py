"""The user chooses what a captured deletion or update erases."""

from examples.lake.daybook_lake import LakeError
from tests import ROOT
from tests.system.lake.scripted import ScriptedCase


class PolicyTest(ScriptedCase):
    def setUp(self):
        super().setUp()
        self.release((ROOT / "examples/consolidation/proto/tables/v1/rows.proto").read_text(), header="")

    def changed(self, table, name):
        return self.event("RowChanged", f'table: "public.{table}" cells {{name: "Name" type: TEXT text: "{name}"}} '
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

    def test_nothing_is_personal_with_none(self):
        self.deliver(self.changed("sale", "Tea"), self.deleted("sale"), flags=("--personal=none",))
        self.assertEqual(self.rows("sale"), [("Tea", 9, False)])

    def test_an_anonymising_update_erases(self):
        self.deliver(self.changed("client", "Ada"), self.changed("client", "GONE-1"), self.changed("client", "Bo"),
                     flags=("--personal=public.client.name", "--erase_when=public.client.name=GONE-*"))
        self.assertEqual([row[0] for row in self.rows("client")], [None, "GONE-1", "Bo"])

    def test_a_misspelt_column_is_refused(self):
        with self.assertRaisesRegex(LakeError, "no column nmae"):
            self.deliver(self.changed("client", "Ada"), flags=("--personal=public.client.nmae",))
