"""Records `daybook-tables` with translated keys, both kinds of decisions, waiting rows, and an unapplied event."""

import argparse
import pathlib
import re
import shutil
import subprocess
import tempfile

from stack import tables
from stack.postgres import BINARIES, Postgres
from tests.repo.promise.recorders import files
from tests.system.consolidation.apply.case import CLIENTS, ApplyCase


def dump(postgres, database):
    """Leaves out the comments and the psql commands, which depend on PostgreSQL's version."""
    text = subprocess.check_output([BINARIES / "pg_dump", "--no-owner", tables.uri(postgres, database)], text=True)
    return re.sub(r"(?m)^(--.*|\\(un)?restrict .*|SET transaction_timeout.*|)\n", "", text)


def record(case, out):
    case.create(CLIENTS)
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

    files.pack(out / "data.tar.xz", case.service.data)
    shutil.copy(case.service.plan, out)
    for database in ("eu", "merged"):
        (out / f"{database}.sql").write_text(dump(case.postgres, database), "utf-8")


def main():
    out, case = files.output_folder(), ApplyCase()
    case.given = argparse.Namespace(program=tables.PROGRAM, seed=0)
    with tempfile.TemporaryDirectory(prefix="daybook-kept-") as name:
        case.postgres = Postgres(pathlib.Path(name) / "postgres").start()
        try:
            record(case, out)
        finally:
            case.doCleanups()
            case.postgres.remove()


if __name__ == "__main__":
    main()
