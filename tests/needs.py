"""Skips a test that cannot run on this system. CTest reports it as skipped if it has SKIP_RETURN_CODE 77."""

import os
import platform
import shutil
import sys

from stack import postgres

EXIT_SKIPPED = 77


def skip(reason: str) -> None:
    print(f"Skipped: {reason}")
    sys.exit(EXIT_SKIPPED)


def need_programs(*names: str) -> None:
    for name in names:
        if not shutil.which(name):
            skip(f"{name} is not on the PATH")


def need_postgres() -> None:
    if missing := postgres.why_missing():
        skip(missing)


def need_debian_libraries() -> None:
    """For tests of Debian packages, which can depend only on the system's libraries."""
    if os.environ.get("DAYBOOK_DEPS") == "conda":
        skip("Debian packages need Debian's libraries, and this build uses those of conda-forge")
    try:
        system = platform.freedesktop_os_release()["ID"]
    except OSError:
        system = "unknown"
    if system != "debian":
        skip(f"Debian packages are tested on Debian, and this system is {system}")
