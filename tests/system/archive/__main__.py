"""Runs the archive's tests with one Kafka broker."""

import pathlib
import tempfile

from stack import archive, python
from stack.kafka import Broker
from tests.system import suite


def main() -> None:
    parser = suite.options(__doc__, "100,000 events, 20 kills, and a replay's exact rate")
    parser.add_argument("program", type=pathlib.Path, help="daybook-archive")
    parser.add_argument("tool", type=pathlib.Path, help="daybook")
    given = parser.parse_args()
    python.enter("archive", archive.REQUIREMENTS)
    from tests.system.archive.case import ArchiveCase  # needs the virtual environment

    with tempfile.TemporaryDirectory(prefix="daybook-archive-") as folder:
        ArchiveCase.given, ArchiveCase.broker = given, Broker(pathlib.Path(folder) / "kafka").start()
        try:
            suite.run(__package__, given, ("intake", "replay", "erasure"))
        finally:
            ArchiveCase.broker.remove()


if __name__ == "__main__":
    main()
