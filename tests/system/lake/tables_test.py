"""The lake follows daybook-tables."""

import datetime
import gzip
import itertools
import json
import pathlib

from stack import lake
from stack.recording import record
from stack.tables import Tables
from tests.data_fault import data_fault
from tests.system.lake.case import LakeCase

TABLE = "public.beneficiaries_beneficiary"
COLUMNS = {
    ("bigint", "INTEGER"): "id address_id client_id",
    ("text", "TEXT"): "name account_type reference_information reason_for_trade purpose_code aml_status",
    ("boolean", "BOOLEAN"): "email_notification is_active is_deleted",
    ("timestamp with time zone", "TIMESTAMPTZ"): "created modified",
}


class TablesTest(LakeCase):
    def test_the_latest_rows_equal_the_source_and_deleted_ones_are_erased(self):
        service = Tables(self.folder, pathlib.Path(self.given.tables), instance="uk", records=self.folder / "records")
        self.addCleanup(service.stop)
        columns = [{"name": name, "sql_type": sql, "type": kind, "nullable": name != "id"}
                   for (sql, kind), names in COLUMNS.items() for name in names.split()]
        service.plan.write_text(json.dumps({"tables": [{"name": TABLE, "columns": columns, "primary_key": ["id"]}]}))
        records = [one for one in map(json.loads, gzip.decompress(lake.RECORDING.read_bytes()).splitlines())
                   if one["topic"].endswith(TABLE) and one["value"]]
        for part in ([one for one in records if json.loads(one["value"])["op"] == "r"], records):
            service.settings["records"].write_text("\n".join(map(json.dumps, part)))
            self.copy(service.start().grpc, "--personal=all")
            service.stop()
        source = {str(json.loads(one["key"])["id"]): json.loads(one["value"])["after"] for one in records}
        expected = {key: row | {name: datetime.datetime.fromisoformat(row[name]) for name in ("created", "modified")}
                    for key, row in source.items() if row}
        found = self.select("captured.key.id, public_beneficiaries_beneficiary")
        self.assertTrue({key: row for key, row in found if row} == expected, data_fault("the rows differ"))
        self.assertTrue(self.select("id", "erased"))

    def test_prompt_lagging_and_refilled_lakes_erase_what_the_plan_declares(self):
        service = Tables(self.folder, pathlib.Path(self.given.tables), instance="eu", records=self.folder / "records")
        self.addCleanup(service.stop)
        numbers = itertools.count(1)

        def capture(kept, amounts, **answers):
            service.stop()
            columns = [{"name": name, "sql_type": sql, "kept": name in kept}
                       for name, sql in (("id", "integer"), ("buyer", "text"), ("amount", "integer"))]
            table = {"name": "sale", "columns": columns, "primary_key": ["id"]}
            service.plan.write_text(json.dumps({"tables": [table], **answers}))
            service.settings["records"].write_text("".join(
                record(next(numbers), "sale", {"id": key}, amount and {"id": key, "buyer": "Ada", "amount": amount})
                for key, amount in amounts.items()))
            service.start()

        def fill(name, *flags):
            self.table = str(self.folder / name)
            self.copy(service.grpc, *flags)
            return self.select("public_sale.buyer, public_sale.amount, erased", "NOT erases")

        capture((), {1: 100})
        fill("lagging", "--personal=plan")
        capture(("id", "amount"), {2: 900, 3: 5})
        fill("prompt")
        capture(("id", "amount"), {1: None, 2: None})
        for name in ("prompt", "lagging", "refilled"):
            self.assertEqual(fill(name), [(None, None, True), (None, 900, True), ("Ada", 5, False)], data_fault(name))
        self.assertEqual(fill("overridden", "--personal=all")[1], (None, None, True))
        capture(("id",), {3: None}, accepted_kept=["public.sale.amount"])
        for name in ("prompt", "refilled later"):
            self.assertEqual(fill(name, "--personal=plan"), [(None, None, True)] * 3, data_fault(name))
