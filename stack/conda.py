"""Installs programs from conda-forge into the stack's cache."""

import pathlib
import shutil

from stack import process
from stack.base import CACHE, Problem, locked, say


class NoMicromamba(Problem):
    """This machine cannot install from conda-forge."""


def programs(name: str, *packages: str) -> pathlib.Path:
    """Returns the folder with the programs of these packages, which it installs once."""
    folder, log = CACHE / name, CACHE / f"{name}.log"
    with locked(name):
        if not (folder / "complete").exists():
            if not shutil.which("micromamba"):
                raise NoMicromamba(f"{name} is not installed.", "Put micromamba on the PATH.")
            say(f"installing {name} from conda-forge (once)")
            shutil.rmtree(folder, ignore_errors=True)
            install = ["micromamba", "create", "-y", "-p", folder, "--override-channels", "-c", "conda-forge"]
            if process.start([*install, *packages], log, attached=True).wait() != 0:
                raise Problem(f"micromamba could not install {name}:\n{process.tail(log)}", "Run this again.")
            (folder / "complete").touch()
    return folder / "bin"
