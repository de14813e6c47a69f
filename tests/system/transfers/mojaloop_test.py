"""Runs mojaloop_client.js against the transfers example. The npm packages are installed once, in the cache.

    mojaloop_test.py SERVICE
"""

import os
import pathlib
import subprocess
import sys
import tempfile

from stack import node
from tests.system.service import Service

HERE = pathlib.Path(__file__).resolve().parent


def main(binary: str) -> int:
    environment = dict(os.environ, NODE_PATH=str(node.packages("mojaloop", HERE)))
    with tempfile.TemporaryDirectory(prefix="daybook-mojaloop-") as data, Service(binary, data) as service:
        client = ["node", str(HERE / "mojaloop_client.js"), f"127.0.0.1:{service.ports['rest']}"]
        code = subprocess.run(client, env=environment, timeout=400, check=False).returncode
        assert service.stop() == 0
    return code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
