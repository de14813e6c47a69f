"""Merges two live BOS databases into a third.

It starts PostgreSQL, Kafka, Debezium and daybook-tables on free loopback ports. The data is temporary.
"""

import argparse
import contextlib
import pathlib
import signal
import sys
import tempfile

from examples.consolidation.demo.merger import Merger
from stack.base import Problem
from stack.tables import PROGRAM, Tables


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev demo consolidation", description=__doc__, allow_abbrev=False)
    parser.add_argument("--serve", action="store_true", help="keep running afterwards, and print commands to try")
    parser.add_argument("--program", type=pathlib.Path, default=PROGRAM, help="the program daybook-tables")
    arguments = parser.parse_args()
    try:
        with contextlib.suppress(KeyboardInterrupt), contextlib.ExitStack() as running:
            folder = pathlib.Path(running.enter_context(tempfile.TemporaryDirectory(prefix="daybook-tables-")))
            merger = Merger(folder, running, Tables(folder / "tables", arguments.program))
            merger.tables.start()
            merger.change(100)
            merger.resolve_and_verify()
            merger.compare()
            if arguments.serve:
                print("\nEverything keeps running until you press Ctrl-C. Try:",
                      *(f"psql {uri}" for uri in merger.uris.values()),
                      f"curl 'http://{merger.tables.http}/events?subject=row/eu:public.clients_client:*'",
                      sep="\n  ", flush=True)
                signal.pause()
    except Problem as problem:
        print(problem, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
