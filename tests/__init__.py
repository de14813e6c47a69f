"""Where the repository is, for Python tests in any of its folders.

A script looks upwards for the folder with `dev`, and imports what tests share from there. So it can move without a
change:

    sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
    from tests import FIXTURES, ROOT
    from tests.data_fault import data_fault
"""

import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[1]
FIXTURES = ROOT / "tests" / "fixtures"


def users_path(text: str) -> pathlib.Path:
    """./dev runs its commands in ROOT, but a relative argument starts in the user's directory."""
    return pathlib.Path(os.environ.get("DAYBOOK_CALLED_FROM", ""), text)
