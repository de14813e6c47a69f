"""Columns follow the served schemas."""

import datetime
import decimal
import json

import deltalake
import grpc

from tests import ROOT
from tests.system.lake.scripted import ScriptedCase
from tests.system.subscriptions.mock_service import Failure

GROWING = """message Ordered { message Line { string sku = 1; %s } Line one = 1; repeated Line many = 2;
                               map<string, Line> named = 3; }"""


class SchemaTest(ScriptedCase):
    def check_upgrade(self):
        self.release(GROWING % "")
        text = 'one {%s} many {%s} named {key: "k" value {%s}}'
        self.deliver(self.event("Ordered", text.replace("%s", 'sku: "a"')), flags=("--retain=1h",))
        old = self.page(self.event("Ordered"), caught_up=False)
        self.release(GROWING % "int32 n = 2;" + "message HTTPPaid {}")
        new = self.page(self.event("Ordered", text.replace("%s", 'sku: "b" n: 2')), self.event("HTTPPaid"))
        with self.assertLogs("daybook"):
            self.copy(self.serve([old, Failure(grpc.StatusCode.UNAVAILABLE)], [new]).address, "--retain=1h")
        a, b = {"sku": "a", "n": None}, {"sku": "b", "n": 2}
        expected = [(a, [a], {"k": a}, None), (None, [], {}, None), (b, [b], {"k": b}, None), (None, None, None, True)]
        self.assertEqual(self.select("ordered.*, http_paid"), expected)
        self.deliver()  # compacts files with different schemas
        self.assertEqual(len([name for name in self.stored_files() if "day=" in name]), 1)
        self.assertEqual(self.select("ordered.*, http_paid"), expected)

    def test_an_upgrade_adds_types_and_nested_fields(self):
        self.check_upgrade()

    def test_an_upgrade_adds_types_and_nested_fields_on_s3(self):
        self.use_s3()
        self.check_upgrade()

    def test_a_renamed_field_keeps_its_column_and_a_retyped_one_gets_another(self):
        self.release("message A { string old = 1; int32 wide = 2; string tag = 3; } message B {}")
        self.deliver(self.event("A", 'old: "x" wide: 1 tag: "t"'), self.event("B"))
        self.release("""message A { int64 wide = 2; string new = 1; repeated string tag = 3; string old = 4; }
                        message B { bool ok = 1; } message Subject {}""")
        with self.assertLogs("daybook.lake", "WARNING"):
            self.deliver(self.event("A", f'new: "y" wide: {2**40} tag: "u" old: "z"'), self.event("B", "ok: true"),
                         self.event("Subject"))
        self.assertEqual(self.select("a.old, a.wide, a.tag, a.tag_2, a.old_2", "type = 'shop.A'"),
                         [("x", 1, "t", None, None), ("y", 2**40, None, ["u"], "z")])
        self.assertEqual(self.select("b, b_2.ok, subject_2", "type != 'shop.A'"),
                         [(True, None, None), (None, True, None), (None, None, True)])

    def test_a_field_that_an_older_instance_does_not_know_is_kept_as_bytes(self):
        self.release("message A { string a = 1; string b = 2; }")
        events = self.event("A", 'a: "x" b: "y"'), self.event("A", 'a: "z"')
        self.release("message A { string a = 1; }")
        with self.assertLogs("daybook.lake", "WARNING"):
            self.deliver(*events)
        self.assertEqual(self.select("a.a, data"), [("x", events[0].data), ("z", None)])

    def test_each_protobuf_type_has_its_column_type(self):
        self.release("""enum Size { SMALL = 0; LARGE = 1; } message A {
            uint64 big = 1; repeated Size sizes = 2; bytes raw = 3; optional int32 maybe = 4; float real = 5;
            oneof choice { string left = 6; string right = 7; } map<int32, bool> flags = 8; A next = 9;
            google.protobuf.Struct extra = 10; google.protobuf.Timestamp due = 11; string from = 12; }""")
        self.deliver(self.event("A", f"big: {2**64 - 1}" + r""" sizes: [LARGE, 7] raw: "\377" real: -inf right: ""
            flags {key: -1} next {next {left: "é"}} extra {fields {key: "k" value {bool_value: true}}}
            due {seconds: -1 nanos: 5000} from: "f" """))
        ((*values, nested, extra, due),) = self.select("a.* EXCLUDE (next, extra, due), a.next, a.extra, "
                                                       "epoch_us(a.due)")
        self.assertEqual(values, [2**64 - 1, ["LARGE", "7"], b"\xff", None, float("-inf"), None, "", {-1: False}, "f"])
        self.assertEqual((json.loads(nested)["next"]["left"], extra, due), ("é", '{"k":true}', -999_995))
        self.assertEqual(self.select("sequence", "recorded_time = '1970-01-01 00:00:00.0015+00'"), [(1,)])

    def test_captured_tables_are_typed_and_a_deleted_row_keeps_only_its_key(self):
        self.release((ROOT / "examples/consolidation/proto/tables/v1/rows.proto").read_text(), header="")

        def row(kind, table, key, *cells):
            text = f'source: "uk" table: "public.{table}" key {{name: "id" type: INTEGER integer: {key}}}'
            return self.event(kind, text + "".join(f"cells {{{cell}}}" for cell in cells), f"row/{table}{key}",
                              erases=kind == "RowDeleted")

        limit, born = 'name: "Credit Limit" type: DECIMAL precision: 9 scale: 2 ', 'name: "born" type: DATE '
        self.deliver(row("RowChanged", "client", 1, limit + 'text: "12.50"', born + "integer: -1"),
                     row("RowChanged", "client", 2, limit, born, 'name: "name" type: TEXT text: "q7Zx9K"'),
                     flags=("--personal=all",))
        self.assertTrue(self.files_with("q7Zx9K"))
        with self.assertLogs("daybook.lake", "WARNING"):
            self.deliver(row("RowChanged", "client", 3, limit + 'text: "NaN"', born + f"integer: {2**63 - 1}"),
                         row("RowDeleted", "client", 2),
                         row("RowChanged", "shift", 2, 'name: "ends" type: TIME integer: 86400000000',
                             'name: "seen" type: TIMESTAMP integer: 1', 'name: "rate" type: DECIMAL text: "1.234"'))
        self.assertEqual(self.select("captured.key.id, public_client.credit_limit, public_client.born, data NOTNULL",
                                     "captured.table = 'public.client'"),
                         [("1", decimal.Decimal("12.50"), datetime.date(1969, 12, 31), False), ("2", None, None, False),
                          ("3", None, datetime.date.max, True), ("2", None, None, False)])
        self.assertEqual(self.select("public_shift.*", "captured.table = 'public.shift'"),
                         [("24:00:00.000000", datetime.datetime(1970, 1, 1, microsecond=1), "1.234")])
        self.assertEqual(self.files_with("q7Zx9K"), [])

    def test_datafusion_reads_a_map_whose_message_gained_a_field(self):
        for day, added in enumerate(("", "string c = 2;")):
            self.release(f"message A {{ message B {{ string b = 1; {added} }} map<string, B> m = 1; }}")
            self.deliver(self.event("A", 'm {key: "k" value {b: "x"}}', day=day))
        rows = deltalake.DeltaTable(self.table).to_pyarrow_table(engine="datafusion")
        self.assertCountEqual(rows["a"].to_pylist(), [{"m": [("k", {"b": "x", "c": c})]} for c in (None, "")])
