"""Tests daybook-tables from end to end, with PostgreSQL, Kafka and Debezium."""

import pathlib

from tests.system import suite
from tests.system.consolidation.case import TablesCase


def main() -> None:
    parser = suite.options(__doc__, "20 kills, and more wrong connector settings")
    parser.add_argument("program", type=pathlib.Path, help="daybook-tables")
    parser.add_argument("tool", type=pathlib.Path, help="daybook")
    parser.add_argument("--applications", action="store_true", help="instead, merge public Django applications")
    TablesCase.given = given = parser.parse_args()
    suite.run(__package__, given, ["applications"] if given.applications else ["plan", "writable", "company", "bos"])


if __name__ == "__main__":
    main()
