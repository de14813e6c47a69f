"""Searches a data directory for a value, also inside the compressed blocks of RocksDB's table files."""

import contextlib
import os
import pathlib
import shutil
import subprocess


def rows_of(table: pathlib.Path) -> bytes:
    """Returns the rows of a table file, including the overwritten and deleted ones."""
    program = shutil.which(os.environ.get("SST_DUMP", "sst_dump"))
    assert program, "RocksDB's sst_dump is not on the PATH, and SST_DUMP does not name it"
    dump = subprocess.run([program, f"--file={table}", "--command=scan"], capture_output=True, check=False)
    assert dump.returncode == 0 or not table.exists(), dump.stderr
    return dump.stdout


def files_with(text: str, directory: pathlib.Path) -> list[str]:
    """Returns the files below the directory that contain the text, in any letter case."""
    found, wanted = [], text.lower().encode()
    for path in sorted(directory.rglob("*")):
        with contextlib.suppress(FileNotFoundError, IsADirectoryError):
            if wanted in path.read_bytes().lower() or (path.suffix == ".sst" and wanted in rows_of(path).lower()):
                found.append(str(path.relative_to(directory)))
    return found
