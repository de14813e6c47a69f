#!/usr/bin/env python3
"""Runs the archive's tests with one Kafka broker."""

import argparse
import pathlib
import random
import sys
import tempfile
import unittest

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
from stack import archive, python
from stack.kafka import Broker


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=pathlib.Path, help="daybook-archive")
    parser.add_argument("tool", type=pathlib.Path, help="daybook")
    parser.add_argument("--long", action="store_true", help="100,000 events, 20 kills, and a replay's exact rate")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31))
    parser.add_argument("-k", default="*", help="only the tests whose name contains this")
    arguments = parser.parse_args()
    python.enter("archive", archive.REQUIREMENTS)
    from tests.system.archive.case import ArchiveCase  # needs the virtual environment

    print(f"seed {arguments.seed}", flush=True)
    modules = [f"tests.system.archive.{name}_test" for name in ("intake", "replay", "erasure")]
    with tempfile.TemporaryDirectory(prefix="daybook-archive-") as folder:
        ArchiveCase.given, ArchiveCase.broker = arguments, Broker(pathlib.Path(folder) / "kafka").start()
        try:
            unittest.main(None, argv=[sys.argv[0], "-k", arguments.k, *modules], verbosity=2)
        finally:
            ArchiveCase.broker.remove()


if __name__ == "__main__":
    main()
