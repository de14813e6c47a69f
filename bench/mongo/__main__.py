"""Measures whether daybook-mongo keeps up with a pymongo writer at full speed, in about a minute.

Each workload runs twice on temporary servers: without the sidecar as the baseline, and then with it. The lag is the
time from a write to its arrival at a confluent-kafka consumer.
"""

import argparse
import pathlib
import sys

from bench.harness import command_line
from stack import mongo


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench mongo", description=__doc__)
    parser.add_argument("--program", type=pathlib.Path, default=mongo.PROGRAM, help="the program daybook-mongo")
    parser.add_argument("--seconds", type=command_line.positive(float), default=8, help="the length of each workload")
    arguments = parser.parse_args()
    mongo.restart_with_clients()
    from bench.mongo import workloads

    workloads.run(arguments.program, arguments.seconds)


if __name__ == "__main__":
    sys.exit(command_line.call(main))
