"""Installs pinned npm packages in the cache."""

import hashlib
import pathlib
import shutil
import subprocess

from stack.base import CACHE, Problem, locked


def packages(name: str, project: pathlib.Path) -> pathlib.Path:
    """Returns the folder with the packages that the project's lock file pins. None of their install scripts runs."""
    if not shutil.which("node") or not shutil.which("npm"):
        raise Problem("Node.js or npm is not installed.", "Install Node.js 26, for example from conda-forge (nodejs).")
    stamp = hashlib.sha256((project / "package-lock.json").read_bytes()).hexdigest()[:12]
    folder = CACHE / f"{name}-npm-{stamp}"
    with locked(f"{name}-npm"):
        if not (folder / "complete").exists():
            folder.mkdir(parents=True, exist_ok=True)
            for file in ("package.json", "package-lock.json"):
                shutil.copy(project / file, folder)
            install = ["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier"]
            if subprocess.run(install, cwd=folder, stdin=subprocess.DEVNULL, check=False).returncode != 0:
                raise Problem(f"npm could not install {name}.", "It needs the npm registry once; run this again.")
            (folder / "complete").touch()
    return folder / "node_modules"
