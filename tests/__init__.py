"""Where the repository is, for Python tests in any of its folders."""

import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[1]
FIXTURES = ROOT / "tests" / "fixtures"


def users_path(text: str) -> pathlib.Path:
    """./dev runs its commands in ROOT, but a relative argument starts in the user's directory."""
    return pathlib.Path(os.environ.get("DAYBOOK_CALLED_FROM", ""), text)
