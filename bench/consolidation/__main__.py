"""Consolidates recorded changes into PostgreSQL with daybook-tables, and measures its time and memory.

The baseline is COPY of the same rows into the same tables, with their indexes and foreign keys. The run needs about
2 kB of free disk per row. Keep the machine otherwise idle.
"""

import argparse
import contextlib
import csv
import json
import pathlib
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from bench.harness import command_line, page
from stack import web
from stack.base import RELEASE, ROOT, Problem, say
from stack.postgres import Postgres
from stack.process import memory_bytes
from stack.recording import record
from stack.tables import Tables, uri

ORDERS = ("parents-first", "children-first", "reverse-chain")
STALL_SECONDS = 180
SCHEMA = """
CREATE TABLE client (id bigserial PRIMARY KEY, email text NOT NULL UNIQUE, name text);
CREATE TABLE payment (id bigserial PRIMARY KEY, client_id bigint NOT NULL REFERENCES client, amount numeric(12, 2),
                      reference text);
CREATE TABLE entry (id bigserial PRIMARY KEY, next_id bigint NOT NULL REFERENCES entry, reference text);
CREATE INDEX ON payment (client_id);
CREATE INDEX ON entry (next_id);
"""


def rows_of(table: str, total: int) -> Iterator[dict[str, Any]]:
    clients = total // 10 + 1
    if table == "client":
        return ({"id": n, "email": f"client{n}@example.org", "name": f"Client {n}"} for n in range(clients))
    if table == "entry":
        return ({"id": n, "next_id": min(n + 1, total - 1), "reference": f"Entry {n}"} for n in range(total))
    return ({"id": n, "client_id": n * 7919 % clients, "amount": f"{n % 9973}.50", "reference": f"Invoice {n}"}
            for n in range(total - clients))


def write_inputs(folder: pathlib.Path, tables: list[str], total: int) -> None:
    number = 0
    with (folder / "records").open("w") as records:
        for table in tables:
            with (folder / table).open("w") as file:
                writer = csv.writer(file)
                for row in rows_of(table, total):
                    number += 1
                    records.write(record(number, table, {"id": row["id"]}, row))
                    writer.writerow(row.values())


def follow(service: Tables, total: int) -> list[dict[str, float]]:
    """Samples the service from its start until the destination has every row."""
    began = progressed = said = time.monotonic()
    service.launch()
    samples: list[dict[str, float]] = []
    last: dict[str, Any] = {"position": 0}
    while last["position"] < total or last["state"] != "caught_up":
        time.sleep(0.25)
        now = time.monotonic()
        if not service.is_running() or now - progressed > STALL_SECONDS:
            raise Problem("daybook-tables has stopped:", service.last_words())
        response = web.ask(f"http://{service.admin}/status")
        if response.status == 200 and (status := json.loads(response.body)["destination"]) != last:
            last, progressed = status, now
        samples.append({"seconds": now - began, "mib": memory_bytes(service.pid) / 2**20})
        if now - said > 5 and "waiting" in last:
            said = now
            say(f"{last['position'] + last['lag_events']:,} captured, {last['position']:,} applied, "
                f"{last['waiting']['parent']:,} of them waiting, {samples[-1]['mib']:.0f} MiB")
    return samples


def measure(order: str, total: int) -> dict[str, Any]:
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-", dir=ROOT / "build")))
        postgres = Postgres(folder / "postgres")
        stack.callback(postgres.remove)
        postgres.start()
        for database in ("source", "merged"):
            postgres.ensure_database(database)
            postgres.sql(SCHEMA, database)
        say(f"{order}: generating and copying {total:,} rows")
        tables = ["entry"] if order == "reverse-chain" else ["client", "payment"]
        write_inputs(folder, tables[::-1] if order == "children-first" else tables, total)
        began = time.monotonic()
        postgres.sql("".join(f"\\copy {table} FROM '{folder / table}' CSV\n" for table in tables), "source")
        copy_seconds = time.monotonic() - began
        postgres.sql("VACUUM ANALYZE; CHECKPOINT", "source")
        service = Tables(folder / "service", instance="eu", records=folder / "records", into=uri(postgres, "merged"))
        stack.callback(service.remove)
        service.write_plan(uri(postgres, "source"),
                           "--references=client.email/file:client=none,client.name/text:client=none")
        samples = follow(service, total)
        say(f"{order}: verifying")
        began = time.monotonic()
        service.run("verify", f"--from=eu={uri(postgres, 'source')}")
        return {"order": order, "copy_seconds": copy_seconds, "seconds": samples[-1]["seconds"],
                "verify_seconds": time.monotonic() - began, "samples": samples}


def run(given: argparse.Namespace) -> None:
    results = [measure(order, given.rows) for order in given.order or ORDERS]
    head = ["order", "seconds", "rows per second", "COPY seconds", "verify seconds", "peak MiB in each fifth"]
    rows, charts = [], []
    for result in results:
        samples, seconds = result["samples"], result["seconds"]
        step = -(-len(samples) // 5)
        peaks = (max(sample["mib"] for sample in samples[i:i + step]) for i in range(0, len(samples), step))
        figures = seconds, given.rows / seconds, result["copy_seconds"], result["verify_seconds"]
        rows.append([result["order"], *map(page.number, figures), " ".join(f"{peak:.0f}" for peak in peaks)])
        if len(samples) > 1:
            chart = page.plot(samples[::len(samples) // 12 + 1], "seconds", "mib", "mib", "mib",
                              page.number, page.number)
            charts.append(page.figure(f"Resident memory in MiB by seconds, {result['order']}", chart))
    note = f"{given.rows:,} rows. The time includes startup and capture. PostgreSQL shares the cores."
    machine = page.machine()
    command_line.write(RELEASE, "bench-consolidation",
                       {"machine": machine, "rows": given.rows, "runs": results}, page.text_table(head, rows, [note]),
                       page.document("Consolidation", machine, note, [page.table(head, rows), *charts]))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="./dev bench consolidation", description=__doc__)
    parser.add_argument("--rows", type=command_line.positive(int), default=1_000_000, help="default: a million")
    parser.add_argument("--order", choices=ORDERS, action="append", help="default: all three")
    arguments = parser.parse_args()
    sys.exit(command_line.call(lambda: run(arguments)))
