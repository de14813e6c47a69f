"""Writes row changes as Debezium records, in the format that --records reads."""

import json
from typing import Any

TIME_MS = 1_700_000_000_000


def record(number: int, table: str, key: dict[str, Any], row: dict[str, Any] | None) -> str:
    """Returns one line. `number` must rise within a source. A row of None is a deletion."""
    source = {"version": "3.2.3.Final", "connector": "postgresql", "name": "tables", "ts_ms": TIME_MS,
              "snapshot": "false", "schema": "public", "table": table, "txId": number, "lsn": number}
    value = {"before": None if row else key, "after": row, "source": source, "op": "u" if row else "d"}
    return json.dumps({"topic": f"tables.public.{table}", "partition": 0, "offset": number, "timestamp": TIME_MS,
                       "key": json.dumps(key), "value": json.dumps(value)}) + "\n"
