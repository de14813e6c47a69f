"""Records `daybook-tables` with translated keys, decisions, waiting rows, a truncation and an unapplied event."""

import argparse
import json
import pathlib
import shutil
import tempfile

from stack import recording
from stack.postgres import Postgres
from tests.repo.promise.recorders import files
from tests.system.consolidation.apply.case import CLIENTS, NUMBERS, ApplyCase

MORE_TABLES = "CREATE TABLE country (code text PRIMARY KEY); CREATE TABLE staging (id serial PRIMARY KEY, note text);"


def truncate_staging(case):
    """Leaves the truncation pending."""
    case.source("TRUNCATE staging")
    line = json.loads(recording.record(next(NUMBERS), "staging", {}, None))
    line |= {"key": None, "value": json.dumps(json.loads(line["value"]) | {"op": "t", "before": None})}
    case.service.settings["records"].write_text(json.dumps(line) + "\n")
    case.service.launch()
    case.until(lambda: "accept-truncation" in case.service.readiness())
    case.service.stop()


def record(case, out):
    case.create(CLIENTS + MORE_TABLES, "--merge_equal=country", "--keys=staging=compact")
    case.merged("INSERT INTO country VALUES ('ES'), ('FR')")
    case.apply("INSERT INTO country VALUES ('ES'); INSERT INTO staging VALUES (7, 'truncated')")
    case.merged("INSERT INTO client (ref, name) VALUES ('a', 'ours'), ('b', 'ours'), ('d', 'ours')")
    case.apply("""INSERT INTO client VALUES (41, 'a', 'theirs'), (42, 'b', 'theirs'), (43, 'c', 'theirs'),
                                            (44, 'd', 'theirs'), (45, 'e', 'deleted'), (46, 'f', 'to delete');
                  INSERT INTO account VALUES (1, 'of a', 41), (2, 'of b', 42), (3, 'of c', 43), (4, 'of d', 44)""",
               collision=3, parent=3)
    case.service.run("resolve", "eu", "client", "41", "--same_as=1", "--author=operations")
    case.service.run("resolve", "eu", "client", "42", "--set=ref=b2", "--author=sales")
    case.apply("DELETE FROM client WHERE id = 45", collision=1, parent=1)

    del case.service.settings["into"]
    case.launch(case.change("INSERT INTO account VALUES (5, 'unapplied', 43)"))
    case.service.wait()
    case.until(lambda: "unapplied" in str(list(case.service.events())))
    files.write_lines(out / "events.ndjson.gz", case.service.events())
    case.service.stop(clean=False)
    truncate_staging(case)

    files.pack(out / "data.tar.xz", case.service.data)
    shutil.copy(case.service.plan, out)
    for database in ("eu", "merged"):
        files.write_dump(out / f"{database}.sql", case.postgres, database)


def main():
    (out, program), case = files.arguments("TABLES"), ApplyCase()
    case.given = argparse.Namespace(program=program, seed=0)
    with tempfile.TemporaryDirectory(prefix="daybook-kept-") as name:
        case.postgres = Postgres(pathlib.Path(name) / "postgres").start()
        try:
            record(case, out)
        finally:
            case.doCleanups()
            case.postgres.remove()


if __name__ == "__main__":
    main()
