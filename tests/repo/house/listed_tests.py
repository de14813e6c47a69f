"""The tests that CTest knows in a build folder, without running them.

CTest empties its log of the last run even if it only lists tests, and run_tests.py reads that log. So it lists them
from a folder elsewhere.
"""

import json
import pathlib
import subprocess
import tempfile
from typing import Any


def listed_tests(build: pathlib.Path, *options: str) -> list[dict[str, Any]]:
    """As CTest describes them in JSON: name, command, properties."""
    with tempfile.TemporaryDirectory() as elsewhere:
        pathlib.Path(elsewhere, "CTestTestfile.cmake").write_text(f"subdirs([==[{build.resolve()}]==])\n", "utf-8")
        command = ["ctest", "--test-dir", elsewhere, "--show-only=json-v1", *options]
        told = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    tests: list[dict[str, Any]] = json.loads(told)["tests"]
    return tests
