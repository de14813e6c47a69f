"""Runs the tests of this folder in a virtual environment with requirements.txt, against framework/python."""

import argparse
import os
import pathlib
import random

from stack import python
from tests import ROOT


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("test", nargs="+", help="a module, such as kill_test, or MODULE.CLASS.METHOD")
    parser.add_argument("--service", default="", help="the program subscribed_parcels")
    parser.add_argument("--tool", default="", help="the program daybook")
    parser.add_argument("--kills", type=int, default=3, help="of the service, and of each subscriber")
    parser.add_argument("--events", type=int, default=100_000, help="written while subscribers do not read")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31))
    arguments = parser.parse_args()
    print(f"seed {arguments.seed}", flush=True)
    requirements = pathlib.Path(__file__).with_name("requirements.txt")
    interpreter = python.environment("subscriptions", requirements) / "bin" / "python"
    environment = os.environ | {
        "PYTHONPATH": f"{ROOT}:{ROOT / 'framework/python'}",
        "no_grpc_proxy": "127.0.0.1,localhost",
        "GRPC_ENABLE_FORK_SUPPORT": "0",  # child processes only exec
        "SUBSCRIPTIONS_SERVICE": os.path.abspath(arguments.service),
        "SUBSCRIPTIONS_TOOL": os.path.abspath(arguments.tool),
        "SUBSCRIPTIONS_KILLS": str(arguments.kills),
        "SUBSCRIPTIONS_EVENTS": str(arguments.events),
        "SUBSCRIPTIONS_SEED": str(arguments.seed),
    }
    tests = [f"tests.system.subscriptions.{test}" for test in arguments.test]
    os.execve(interpreter, [str(interpreter), "-m", "unittest", "--verbose", *tests], environment)


if __name__ == "__main__":
    main()
