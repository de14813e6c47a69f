"""Writes the files of a folder in kept/."""

import contextlib
import gzip
import json
import pathlib
import re
import subprocess
import sys
import tarfile

from stack.kafka import Broker, Options
from stack.postgres import BINARIES
from tests.repo.promise import kept


def arguments(*programs):
    """Returns the output folder, which it creates, and the paths of the programs."""
    if len(sys.argv) != 2 + len(programs) or sys.argv[1].startswith("-"):
        sys.exit(f"Name the folder to write, and the release's programs: FOLDER {' '.join(programs)}")
    paths = [pathlib.Path(argument).resolve() for argument in sys.argv[1:]]
    paths[0].mkdir(parents=True, exist_ok=True)
    return paths


@contextlib.contextmanager
def broker(folder):
    """Runs a broker. Afterwards, its folder holds only its data."""
    kafka = Broker(folder, Options(extra=kept.BROKER_RETENTION))
    try:
        yield kafka.start()
    finally:
        kafka.stop()
    for file in folder.iterdir():
        if file.is_file():
            file.unlink()


def pack(target, *folders):
    """Leaves out what describes the machine: owners, and RocksDB's LOG files."""

    def portable(member):
        member.uid, member.gid, member.uname, member.gname = 0, 0, "", ""
        return None if pathlib.PurePath(member.name).name.partition(".")[0] == "LOG" else member

    with tarfile.open(target, "w:xz") as archive:
        for folder in folders:
            archive.add(folder, folder.name, filter=portable)


def write_lines(target, values):
    text = "".join(json.dumps(value, default=str) + "\n" for value in values)
    target.write_bytes(gzip.compress(text.encode(), mtime=0))


def write_facts(folder, **facts):
    (folder / "facts.json").write_text(json.dumps(facts, indent=1) + "\n", "utf-8")


def write_answers(folder, service, paths):
    def answer(path):
        status, headers, body = service.request("GET", path)
        assert status == 200, body
        return {"request": path, "status": status, "etag": headers.get("ETag"), "total": headers.get("X-Total-Count"),
                "body": body.decode()}

    write_lines(folder / "answers.ndjson.gz", map(answer, paths))


def write_dump(target, postgres, database):
    """Leaves out the comments and the psql commands, which depend on PostgreSQL's version."""
    text = subprocess.check_output([BINARIES / "pg_dump", "--no-owner", postgres.url(database)], encoding="utf-8")
    target.write_text(re.sub(r"(?m)^(--.*|\\(un)?restrict .*|SET transaction_timeout.*|)\n", "", text), "utf-8")
