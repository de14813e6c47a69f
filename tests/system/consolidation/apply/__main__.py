"""Tests how daybook-tables writes its destination, with recorded changes and one PostgreSQL server."""

import pathlib
import tempfile

from stack.postgres import Postgres
from tests.system import suite
from tests.system.consolidation.apply.case import ApplyCase


def main() -> None:
    parser = suite.options(__doc__, "more changes, orders and kills")
    parser.add_argument("program", type=pathlib.Path, help="daybook-tables")
    given = parser.parse_args()
    names = ("order", "decisions", "recovery", "keys", "catalog", "references", "copies", "implied", "personal")
    with tempfile.TemporaryDirectory(prefix="daybook-apply-") as folder:
        ApplyCase.given, ApplyCase.postgres = given, Postgres(pathlib.Path(folder) / "postgres").start()
        try:
            suite.run(__package__, given, names)
        finally:
            ApplyCase.postgres.remove()


if __name__ == "__main__":
    main()
