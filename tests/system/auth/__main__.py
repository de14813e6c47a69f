"""Runs this folder's tests in a virtual environment.

usage: python3 -m tests.system.auth SCHOOL DAYBOOK ACCOUNTS TEST…
"""

import os
import pathlib
import sys
import unittest

from stack import python

if __name__ == "__main__":
    if len(sys.argv) < 5:
        sys.exit(__doc__)
    python.enter("auth", pathlib.Path(__file__).with_name("requirements.txt"))
    os.environ["AUTH_PROGRAMS"] = os.pathsep.join(sys.argv[1:4])
    unittest.main(None, argv=[sys.argv[0], *(f"tests.system.auth.{name}" for name in sys.argv[4:])], verbosity=2)
