#!/usr/bin/env python3
"""Runs the tests of daybook-lake in a virtual environment."""

import argparse
import os
import pathlib
import random
import sys
import tempfile
import unittest

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
from stack import lake, python
from stack.base import BUILD

PROGRAMS = {"tool": "framework/daybook/tool/daybook", "parcels": "tests/system/subscriptions/subscribed_parcels",
            "beneficiary": "examples/beneficiary/beneficiary", "archive": "examples/archive/daybook-archive",
            "tables": "examples/consolidation/daybook-tables"}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for name, path in PROGRAMS.items():
        parser.add_argument(f"--{name}", type=os.path.abspath, default=f"{BUILD}/{path}",
                            help=f"default: {path} in the build")
    parser.add_argument("--long", action="store_true", help="20 kills per test, a large log, and a fresh installation")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31))
    parser.add_argument("-k", default="*", help="only the tests whose name contains this")
    given = parser.parse_args()
    python.enter("lake", lake.REQUIREMENTS)
    os.environ.update(SUBSCRIPTIONS_SERVICE=given.parcels, SUBSCRIPTIONS_TOOL=given.tool, SUBSCRIPTIONS_KILLS="0",
                      SUBSCRIPTIONS_EVENTS="0", SUBSCRIPTIONS_SEED=str(given.seed))
    from tests.system.lake import case, s3  # these need the virtual environment

    print(f"seed {given.seed}", flush=True)
    modules = sorted(f"tests.system.lake.{file.stem}" for file in pathlib.Path(__file__).parent.glob("*_test.py"))
    server = s3.Server(pathlib.Path(tempfile.mkdtemp(prefix="daybook-lake-")))
    case.LakeCase.given, case.LakeCase.s3_server = given, server
    try:
        unittest.main(None, argv=[sys.argv[0], "-k", given.k, *modules], verbosity=2)
    finally:
        server.remove()


if __name__ == "__main__":
    main()
