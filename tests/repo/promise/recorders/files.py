"""Writes the files of a folder in kept/."""

import gzip
import json
import pathlib
import sys
import tarfile


def output_folder():
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit("Name the folder to write, such as tests/repo/promise/kept/0.3.0/lake.")
    folder = pathlib.Path(sys.argv[1]).resolve()
    folder.mkdir(parents=True, exist_ok=True)
    return folder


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
