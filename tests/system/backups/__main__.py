"""Backs up services to an S3 server on loopback, through rclone's encryption, and restores them."""

import pathlib
import tempfile

from stack import lake, python, s3
from tests.system import suite

PROGRAMS = {"tool": "framework/daybook/tool/daybook", "transfers": "examples/transfers/transfers",
            "accounts": "examples/accounts/accounts"}


def main() -> None:
    given = suite.options(__doc__, "20 restores and kills, and SeaweedFS instead of moto", **PROGRAMS).parse_args()
    python.enter("lake", lake.REQUIREMENTS)
    from tests.system.backups import case  # these need the virtual environment
    from tests.system.lake.s3 import Server as Moto

    folder = pathlib.Path(tempfile.mkdtemp(prefix="daybook-s3-"))
    server = s3.SeaweedFs(folder) if given.long else Moto(folder)
    case.BackupCase.given, case.BackupCase.server = given, server
    try:
        server.start()
        suite.run(__package__, given)
    finally:
        server.remove()


if __name__ == "__main__":
    main()
