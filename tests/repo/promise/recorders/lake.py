"""Records a Delta table with an erasure that is not vacuumed, and a service with events that the table lacks."""

import pathlib
import tempfile

from stack import lake, python
from tests.repo.promise.lake_source import LakeSource
from tests.repo.promise.recorders import files


def record(work, out, program):
    with LakeSource(program, work) as source:
        accounts = {holder: source.create(holder) for holder in ("Aldous", "Brenna", "Corwin", "Delphine")}
        source.copy("--retain=0s")
        source.forget(accounts["Aldous"])
        source.copy()
        files.write_lines(out / "rows.ndjson.gz", source.rows())
        accounts["Evander"] = source.create("Evander")
        source.service.kill()
    files.write_facts(out, accounts=accounts)
    files.pack(out / "data.tar.xz", work / "data", work / "table")


if __name__ == "__main__":
    python.enter("lake", lake.REQUIREMENTS)
    with tempfile.TemporaryDirectory(prefix="daybook-kept-") as name:
        record(pathlib.Path(name), *files.arguments("ACCOUNTS"))
