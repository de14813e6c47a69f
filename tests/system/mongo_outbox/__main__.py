"""Tests daybook-mongo with a real MongoDB and Kafka. Exits with 77 if there is no mongod, except with --long."""

import argparse
import pathlib
import random
import sys
import unittest

from stack import mongo


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("module", nargs="*", default=["sidecar_test", "faults_test", "billing_test"])
    parser.add_argument("-k", default="test", help="runs only the tests whose name contains this text")
    parser.add_argument("--program", type=pathlib.Path, default=mongo.PROGRAM, help="the program daybook-mongo")
    parser.add_argument("--billing", type=pathlib.Path, default=mongo.PROGRAM.parent / "billing/billing")
    parser.add_argument("--long", action="store_true", help="injects 40 faults, also into servers; runs 30 seeds")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31))
    arguments = parser.parse_args()
    try:
        mongo.mongod()
    except mongo.NoMongo as problem:
        print(problem)
        return 1 if arguments.long else 77
    mongo.restart_with_clients()
    from tests.system.mongo_outbox.case import Case

    print(f"seed {arguments.seed}", flush=True)
    Case.arguments = arguments
    modules = [f"tests.system.mongo_outbox.{module}" for module in arguments.module]
    result = unittest.main(None, argv=[sys.argv[0], "--verbose", "-k", arguments.k, *modules], exit=False).result
    return 0 if result.wasSuccessful() and result.testsRun else 1


if __name__ == "__main__":
    sys.exit(main())
