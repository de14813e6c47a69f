#!/usr/bin/env python3
"""Backs up services to an S3 server on loopback, through rclone's encryption, and restores them."""

import argparse
import os
import pathlib
import random
import sys
import tempfile
import unittest

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
from stack import lake, python, s3
from stack.base import BUILD

PROGRAMS = {"tool": "framework/daybook/tool/daybook", "transfers": "examples/transfers/transfers",
            "accounts": "examples/accounts/accounts"}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--long", action="store_true", help="20 restores and kills, and SeaweedFS instead of moto")
    for name, path in PROGRAMS.items():
        parser.add_argument(f"--{name}", type=os.path.abspath, default=f"{BUILD}/{path}",
                            help=f"default: {path} in the build")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31))
    parser.add_argument("-k", default="*", help="only the tests whose name contains this")
    given = parser.parse_args()
    python.enter("lake", lake.REQUIREMENTS)
    from tests.system.backups import case  # these need the virtual environment
    from tests.system.lake.s3 import Server as Moto

    print(f"seed {given.seed}", flush=True)
    modules = sorted(f"tests.system.backups.{file.stem}" for file in pathlib.Path(__file__).parent.glob("*_test.py"))
    folder = pathlib.Path(tempfile.mkdtemp(prefix="daybook-s3-"))
    server = s3.SeaweedFs(folder) if given.long else Moto(folder)
    case.BackupCase.given, case.BackupCase.server = given, server
    try:
        server.start()
        unittest.main(None, argv=[sys.argv[0], "-k", given.k, *modules], verbosity=2)
    finally:
        server.remove()


if __name__ == "__main__":
    main()
