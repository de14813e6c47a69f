#!/usr/bin/env python3
"""Runs mojaloop_client.js against the transfers example. The npm packages are installed once, in the cache.

    mojaloop_test.py SERVICE
"""

from __future__ import annotations

import hashlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
from stack.base import CACHE, locked
from tests.system.service import Service

HERE = pathlib.Path(__file__).resolve().parent


def install_client() -> pathlib.Path:
    """Returns the folder with the packages that the lock file pins. None of their install scripts runs."""
    stamp = hashlib.sha256((HERE / "package-lock.json").read_bytes()).hexdigest()[:12]
    folder = CACHE / f"mojaloop-npm-{stamp}"
    with locked("mojaloop-npm"):
        if not (folder / "complete").exists():
            folder.mkdir(parents=True, exist_ok=True)
            for name in ("package.json", "package-lock.json"):
                shutil.copy(HERE / name, folder)
            install = ["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier"]
            if subprocess.run(install, cwd=folder, stdin=subprocess.DEVNULL, check=False).returncode != 0:
                sys.exit("npm could not install Mojaloop's client. It needs the npm registry once; run this again.")
            (folder / "complete").touch()
    return folder / "node_modules"


def main(binary: str) -> int:
    if not shutil.which("node") or not shutil.which("npm"):
        sys.exit("Node.js or npm is not installed: cmake/packages.txt lists them")
    environment = dict(os.environ, NODE_PATH=str(install_client()))
    with tempfile.TemporaryDirectory(prefix="daybook-mojaloop-") as data, Service(binary, data) as service:
        client = ["node", str(HERE / "mojaloop_client.js"), f"127.0.0.1:{service.ports['rest']}"]
        code = subprocess.run(client, env=environment, timeout=400, check=False).returncode
        assert service.stop() == 0
    return code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
