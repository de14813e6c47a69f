"""Ends a test that cannot run on this system, so that ctest reports it as skipped and not as passed.

usage: skipping.py REASON
"""

import sys

CODE = 77  # SKIP_RETURN_CODE in CMakeLists.txt


def skip_if(reason: str) -> None:
    if reason:
        print(f"Skipped: {reason}")
        sys.exit(CODE)


if __name__ == "__main__":
    skip_if(sys.argv[1])
