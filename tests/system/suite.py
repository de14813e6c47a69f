"""What the folders share whose __main__.py starts servers once, and then runs several modules of tests."""

import argparse
import os
import pathlib
import random
import sys
import unittest
from collections.abc import Iterable

from stack.base import BUILD


def options(description: str | None, long: str, **programs: str) -> argparse.ArgumentParser:
    """`long` describes --long. Each program becomes an option, whose default is that path in the build."""
    parser = argparse.ArgumentParser(description=description)
    for name, path in programs.items():
        parser.add_argument(f"--{name}", type=os.path.abspath, default=f"{BUILD}/{path}",
                            help=f"default: {path} in the build")
    parser.add_argument("--long", action="store_true", help=long)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31))
    parser.add_argument("-k", default="*", help="only the tests whose name contains this")
    return parser


def run(package: str, given: argparse.Namespace, names: Iterable[str] = ()) -> None:
    """Runs the package's NAME_test modules, or all of them if none is named, and exits."""
    print(f"seed {given.seed}", flush=True)
    folder = pathlib.Path(sys.modules[package].__path__[0])
    modules = [f"{name}_test" for name in names] or sorted(file.stem for file in folder.glob("*_test.py"))
    unittest.main(None, argv=[sys.argv[0], "-k", given.k, *(f"{package}.{name}" for name in modules)], verbosity=2)
