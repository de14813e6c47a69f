"""Runs the tests of daybook-lake in a virtual environment."""

import os
import pathlib
import tempfile

from stack import lake, python
from tests.system import suite

PROGRAMS = {"tool": "framework/daybook/tool/daybook", "parcels": "tests/system/subscriptions/subscribed_parcels",
            "beneficiary": "examples/beneficiary/beneficiary", "archive": "examples/archive/daybook-archive",
            "tables": "examples/consolidation/daybook-tables"}


def main() -> None:
    given = suite.options(__doc__, "20 kills per test, a large log, and a fresh installation", **PROGRAMS).parse_args()
    python.enter("lake", lake.REQUIREMENTS)
    os.environ.update(SUBSCRIPTIONS_SERVICE=given.parcels, SUBSCRIPTIONS_TOOL=given.tool, SUBSCRIPTIONS_KILLS="0",
                      SUBSCRIPTIONS_EVENTS="0", SUBSCRIPTIONS_SEED=str(given.seed))
    from tests.system.lake import case, s3  # these need the virtual environment

    server = s3.Server(pathlib.Path(tempfile.mkdtemp(prefix="daybook-lake-")))
    case.LakeCase.given, case.LakeCase.s3_server = given, server
    try:
        suite.run(__package__, given)
    finally:
        server.remove()


if __name__ == "__main__":
    main()
