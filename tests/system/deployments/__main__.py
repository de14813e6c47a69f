"""Runs deployments_test.py in a virtual environment with requirements.txt."""

import argparse
import os
import pathlib

from stack import python
from tests import ROOT


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", nargs=3, help="club_1, club_2 and daybook")
    parser.add_argument("test", help="CLASS or CLASS.METHOD")
    arguments = parser.parse_args()
    interpreter = python.environment("deployments", pathlib.Path(__file__).with_name("requirements.txt")) / "bin/python"
    environment = os.environ | {
        "DEPLOYMENTS_PROGRAMS": os.pathsep.join(map(os.path.abspath, arguments.program)),
        "GRPC_ENABLE_FORK_SUPPORT": "0",  # child processes only exec
        "PYTHONPATH": f"{ROOT}:{ROOT / 'framework/python'}",
        "no_grpc_proxy": "127.0.0.1,localhost",
    }
    test = f"tests.system.deployments.deployments_test.{arguments.test}"
    os.execve(interpreter, [str(interpreter), "-m", "unittest", "--verbose", test], environment)


if __name__ == "__main__":
    main()
