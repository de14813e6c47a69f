"""Clients generated from the live OpenAPI document use every route, unchanged: clients_test.py BINARY

Each program in clients/ prints the method and path of its successful requests. The generators are installed once, in
the cache. openapi-typescript needs the API of TypeScript 5, so the compiler that checks its output is `typescript-7`.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.request

from examples.accounts.demo.deployment import Deployment, enter_environment
from stack import node, python

CLIENTS = pathlib.Path(__file__).resolve().with_name("clients")
CALLER = {"x-caller-identity": "support-desk", "x-read-clients": "*", "x-write-clients": "*", "x-roles": "support"}


class ClientsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="daybook-clients-")))
        deployment = cls.enterClassContext(Deployment())
        deployment.start_postgres(cls.folder)
        deployment.start(pathlib.Path(sys.argv[1]), cls.folder, instances=1, kafka=False)
        cls.url = f"http://{deployment.instances[0].http}"
        with urllib.request.urlopen(urllib.request.Request(f"{cls.url}/openapi.json", headers=CALLER)) as response:
            document = response.read()
        (cls.folder / "openapi.json").write_bytes(document)
        cls.operations = [f"{method.upper()} {path}"
                          for path, methods in json.loads(document)["paths"].items() for method in methods]

    def execute(self, *argv, **environment):
        done = subprocess.run(argv, cwd=self.folder, env=os.environ | environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=200, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def assert_calls_every_operation(self, *client, **environment):
        calls = self.execute(*client, self.url, json.dumps(CALLER), **environment)
        self.assertIn("GET /reports/{client_id}", self.operations)
        missed = [operation for operation in self.operations
                  if not re.search("^" + re.sub(r"\{\w+\}", r"[^/:\\n]+", operation) + "$", calls, re.MULTILINE)]
        self.assertEqual(missed, [], f"{client[-1]} must call these operations too")

    def test_openapi_typescript(self):
        packages = node.packages("accounts-clients", CLIENTS)
        (self.folder / "node_modules").symlink_to(packages)
        for file in ("package.json", "client.ts"):
            shutil.copy(CLIENTS / file, self.folder)
        self.execute("node", packages / "openapi-typescript/bin/cli.js", "openapi.json", "--output", "api.ts",
                     REDOCLY_TELEMETRY="off")
        self.execute("node", packages / "typescript-7/bin/tsc", "--strict", "--noEmit", "--skipLibCheck",
                     "--module", "nodenext", "--types", "node", "client.ts")
        self.assert_calls_every_operation("node", "client.ts")

    def test_openapi_python_client(self):
        tools = python.environment("accounts-clients", CLIENTS / "requirements.txt") / "bin"
        self.execute(tools / "openapi-python-client", "generate", "--path=openapi.json", "--meta=none",
                     "--output-path=generated", "--fail-on-warning", PATH=f"{tools}:{os.environ['PATH']}")
        self.assert_calls_every_operation(tools / "python", CLIENTS / "client.py", PYTHONPATH=str(self.folder))


if __name__ == "__main__":
    enter_environment()
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
