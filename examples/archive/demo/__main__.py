"""Turns versioned MongoDB documents into events, archives them, and lets a new C++ service catch up.

It starts MongoDB, Kafka, daybook-mongo, daybook-archive and billing on free loopback ports. MongoDB comes from the
PATH, or from conda-forge through micromamba. The data is temporary, and is kept only if the demo fails.
"""

import argparse
import contextlib
import pathlib
import shutil
import sys
import tempfile

from stack import archive, mongo, python
from stack.base import Problem

BILLING = mongo.PROGRAM.parent / "billing/billing"
EXIT_NO_MONGO = 77  # CTest reports the demo as skipped


def run(arguments: argparse.Namespace) -> None:
    from examples.archive.demo.tour import Tour  # needs the virtual environment

    folder = pathlib.Path(tempfile.mkdtemp(prefix="daybook-archive-"))
    try:
        with contextlib.suppress(KeyboardInterrupt), contextlib.ExitStack() as running:
            tour = Tour(folder, running, arguments.sidecar, arguments.archive, arguments.billing)
            tour.run()
            if arguments.serve:
                tour.serve()
    except Problem as problem:
        raise Problem(problem, f"The logs and the data are in {folder}.") from problem
    shutil.rmtree(folder)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev demo archive", description=__doc__, allow_abbrev=False)
    parser.add_argument("--serve", action="store_true", help="keep running afterwards, and print requests to try")
    parser.add_argument("--archive", type=pathlib.Path, default=archive.PROGRAM, help="the program daybook-archive")
    parser.add_argument("--sidecar", type=pathlib.Path, default=mongo.PROGRAM, help="the program daybook-mongo")
    parser.add_argument("--billing", type=pathlib.Path, default=BILLING, help="the program billing")
    arguments = parser.parse_args()
    try:
        mongo.mongod()
        python.enter("archive", archive.REQUIREMENTS)
        run(arguments)
    except Problem as problem:
        print(problem, file=sys.stderr)
        return EXIT_NO_MONGO if isinstance(problem, mongo.NoMongo) else 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
