#!/usr/bin/env python3
"""Tests how daybook-tables writes its destination, with recorded changes and one PostgreSQL server."""

import argparse
import pathlib
import random
import sys
import tempfile
import unittest

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
from stack.postgres import Postgres
from tests.system.consolidation.apply.case import ApplyCase


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=pathlib.Path, help="daybook-tables")
    parser.add_argument("--long", action="store_true", help="more changes, orders and kills")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31))
    parser.add_argument("-k", default="*", help="only the tests whose name contains this")
    arguments = parser.parse_args()
    print(f"seed {arguments.seed}", flush=True)
    names = ("order", "decisions", "recovery", "keys", "catalog", "references", "copies", "implied", "personal")
    modules = [f"tests.system.consolidation.apply.{name}_test" for name in names]
    with tempfile.TemporaryDirectory(prefix="daybook-apply-") as folder:
        ApplyCase.given, ApplyCase.postgres = arguments, Postgres(pathlib.Path(folder) / "postgres").start()
        try:
            unittest.main(None, argv=[sys.argv[0], "-k", arguments.k, *modules], verbosity=2)
        finally:
            ApplyCase.postgres.remove()


if __name__ == "__main__":
    main()
