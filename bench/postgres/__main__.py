"""Builds a read model in PostgreSQL from a stored log, next to a bare libpq program that upserts the same rows.

Both commit 1,024 rows at a time. A state table is compared with one upsert of arrays for each batch, and a projection's
own statements with a pipeline of prepared upserts. Daybook's time includes its start. Keep the machine otherwise idle.
"""

import argparse
import json
import pathlib
import statistics
import subprocess
import sys
import time
from typing import Any

from bench.harness import command_line, page
from stack import process, web
from stack.base import HOST, RELEASE, Problem, free_ports, say, scratch_folder
from stack.postgres import Postgres

SERVICE = RELEASE / "bench/sql_customers"
BARE = RELEASE / "bench/bare_libpq"
TABLE = """CREATE TABLE customer (id text PRIMARY KEY, version bigint NOT NULL, name text, email text, cents bigint,
                                  active boolean, labels jsonb)"""
DIGEST = "SELECT count(*), sum(hashtext((id, version, name, email, cents, active, labels)::text)) FROM {}.customer"
QUARTERS = 4
STALL_SECONDS = 120


def run_bare(server: Postgres, kind: str, events: int, rows: int) -> tuple[float, str]:
    """Returns the seconds, and a digest of the rows."""
    server.sql(f"{TABLE}; CHECKPOINT")
    begin = time.monotonic()
    subprocess.run([BARE, server.url(), str(events), str(rows), kind], check=True)
    return time.monotonic() - begin, server.sql(DIGEST.format("public") + "; DROP TABLE customer")


def run_daybook(server: Postgres, kind: str, events: int, data: pathlib.Path) -> tuple[float, str, list[int]]:
    """Like run_bare, with the peak resident MiB after each quarter of the events."""
    server.sql("CHECKPOINT")
    admin, log = f"{HOST}:{free_ports(1)[0]}", data.with_suffix(".log")
    begin = moved = time.monotonic()
    service = process.start([
        SERVICE, f"--data_dir={data}", f"--postgres_url={server.url()}", f"--admin_address={admin}",
        f"--http_address={HOST}:0", f"--grpc_address={HOST}:0", kind], log, attached=True)
    memory: list[int] = []
    position = 0
    try:
        while len(memory) < QUARTERS:
            time.sleep(0.05)
            if service.poll() is not None or time.monotonic() - moved > STALL_SECONDS:
                raise Problem("The service does not catch up. Its last lines:", process.tail(log))
            models = web.ask(f"http://{admin}/models")
            if models.status == 200 and (reached := json.loads(models.body)["models"][0]["position"]) > position:
                position, moved = reached, time.monotonic()
            memory += [process.memory_bytes(service.pid, "VmHWM") >> 20] * (position * QUARTERS // events - len(memory))
    finally:
        service.terminate()
        service.wait()
    return moved - begin, server.sql(DIGEST.format("bench_rows_v1") + "; DROP SCHEMA bench_rows_v1 CASCADE"), memory


def compare(server: Postgres, kind: str, rows: int, data: pathlib.Path, options: argparse.Namespace) -> dict[str, Any]:
    bare, daybook = [], []
    for _ in range(options.runs):
        bare.append(run_bare(server, kind, options.events, rows))
        daybook.append(run_daybook(server, kind, options.events, data))
        if bare[-1][1] != daybook[-1][1]:
            raise Problem("The two programs wrote different rows.", "Compare customers.cc with bare_libpq_main.cc.")
        say(f"{kind}, {rows:,} rows: Daybook {daybook[-1][0]:.1f} s, libpq {bare[-1][0]:.1f} s")
    return {"kind": kind, "rows": rows, "peak_mib": daybook[-1][2],
            "daybook": options.events / statistics.median(run[0] for run in daybook),
            "bare": options.events / statistics.median(run[0] for run in bare)}


def report(results: list[dict[str, Any]], events: int) -> None:
    head = ["projection", "rows", "Daybook, events/s", "libpq, rows/s", "ratio", "peak MiB by quarter"]
    rows = [[one["kind"], *(page.number(one[name]) for name in ("rows", "daybook", "bare")),
             f"{one['daybook'] / one['bare']:.2f}", ", ".join(map(str, one["peak_mib"]))] for one in results]
    notes = [page.verdict(all(2 * one["daybook"] >= one["bare"] for one in results), "half the rate of bare libpq")]
    at = page.machine()
    html = page.document("PostgreSQL catch-up", at, f"{events:,} events.", [page.table(head, rows), page.items(notes)])
    command_line.write(RELEASE, "bench-postgres", {"machine": at, "events": events, "results": results},
                       page.text_table(head, rows, notes), html)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench postgres", description=__doc__)
    positive = command_line.positive(int)
    parser.add_argument("--events", type=positive, default=1_000_000, help="default: %(default)s")
    parser.add_argument("--per-row", type=positive, nargs="+", default=[1, 5], help="events a row; default: 1 5")
    parser.add_argument("--kinds", nargs="+", choices=["table", "statements"], default=["table", "statements"])
    parser.add_argument("--runs", type=positive, default=3, help="the median counts; default: %(default)s")
    options = parser.parse_args()
    if options.events // max(options.per_row) < 1024:
        parser.error("a batch needs 1,024 different rows: raise --events")
    results = []
    with scratch_folder("bench-postgres-") as folder:
        server = Postgres(folder / "postgres")
        try:
            server.start()
            for rows in dict.fromkeys(options.events // each for each in options.per_row):
                data = folder / f"data-{rows}"
                subprocess.run([SERVICE, "fill", data, str(options.events), str(rows)], check=True)
                results += [compare(server, kind, rows, data, options) for kind in options.kinds]
        finally:
            server.remove()
    report(results, options.events)


if __name__ == "__main__":
    sys.exit(command_line.call(main))
