"""Installs programs from conda-forge into the stack's cache."""

import os
import pathlib
import shutil

from stack import process
from stack.base import CACHE, Problem, locked, say


class NoMicromamba(Problem):
    """This machine cannot install from conda-forge."""


def programs_for_all_users(name: str, *packages: str) -> pathlib.Path:
    """For a server that root starts as another user, who may be unable to reach the cache."""
    if os.geteuid() != 0 or all(folder.stat().st_mode & 0o001 for folder in CACHE.parents if folder.exists()):
        return programs(name, *packages)
    return programs(name, *packages, parent=pathlib.Path("/var/cache/daybook-tests"))


def programs(name: str, *packages: str, parent: pathlib.Path = CACHE) -> pathlib.Path:
    """Returns the folder with the programs of these packages, which it installs once."""
    folder, log = parent / name, CACHE / f"{name}.log"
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
