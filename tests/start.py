"""Does what `python3 -m MODULE` does in the repository's root, but in any working directory. CTest uses it.

usage: start.py MODULE [ARGUMENT…]

PYTHONPATH would do the same, but every program that a test starts would inherit it.
"""

import pathlib
import runpy
import sys

if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])
    runpy.run_module(sys.argv.pop(1), run_name="__main__", alter_sys=True)
