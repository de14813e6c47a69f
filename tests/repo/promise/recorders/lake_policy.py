"""Records a Delta table of captured rows that remembers --personal and --erase_when, and its `daybook-tables`."""

import pathlib
import tempfile

from stack import lake, python
from tests.repo.promise.lake_source import CapturedSource
from tests.repo.promise.recorders import files


def record(work, out, program):
    with CapturedSource(program, work, 1, {1: "Aldous", 2: "Brenna", 3: "Corwin"}) as source:
        source.copy("--personal=public.client.name", "--erase_when=public.client.name=GONE*")
    files.pack(out / "data.tar.xz", work / "data", work / "table")


if __name__ == "__main__":
    python.enter("lake", lake.REQUIREMENTS)
    with tempfile.TemporaryDirectory(prefix="daybook-kept-") as name:
        record(pathlib.Path(name), *files.arguments("TABLES"))
