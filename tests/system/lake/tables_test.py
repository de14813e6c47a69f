"""The lake follows daybook-tables."""

import datetime
import gzip
import json
import pathlib

from stack import lake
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
            self.copy(service.start().grpc)
            service.stop()
        source = {str(json.loads(one["key"])["id"]): json.loads(one["value"])["after"] for one in records}
        expected = {key: row | {name: datetime.datetime.fromisoformat(row[name]) for name in ("created", "modified")}
                    for key, row in source.items() if row}
        found = self.select("captured.key.id, public_beneficiaries_beneficiary")
        self.assertTrue({key: row for key, row in found if row} == expected, data_fault("the rows differ"))
        self.assertTrue(self.select("id", "erased"))
