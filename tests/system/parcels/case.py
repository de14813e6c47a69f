"""A running service and the program `daybook`, for the tests in this folder."""

import json
import os
import subprocess
import sys
import tempfile
import threading
import unittest
import urllib.error
import urllib.request

from tests.system.service import run_program


class ParcelsCase(unittest.TestCase):
    """The programs are named on the command line: PARCELS DAYBOOK."""

    PARCELS = ""
    DAYBOOK = ""

    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="daybook-parcels-")
        self.addCleanup(directory.cleanup)
        self.folder = directory.name
        self.data_dir = os.path.join(directory.name, "data")
        self.process: subprocess.Popen[str] | None = None
        self.addCleanup(self.kill)
        self.reader = threading.Thread()
        self.rest = self.admin = ""

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            assert self.process.stderr is not None
            if self.reader.ident is not None:
                self.reader.join()
            self.process.stderr.close()
            self.process = None

    def start(self, release: int, *settings: str) -> None:
        """Ends the one before without a warning, as a crash does."""
        self.kill()
        self.process = subprocess.Popen(
            [self.PARCELS, str(release), f"--data_dir={self.data_dir}", "--http_address=127.0.0.1:0",
             "--grpc_address=127.0.0.1:0", "--admin_address=127.0.0.1:0", *settings],
            stderr=subprocess.PIPE, text=True)
        assert self.process.stderr is not None
        for line in self.process.stderr:
            told = json.loads(line)
            if told["message"] == "serving":
                self.rest, self.admin = told["rest"], told["admin"]
                # It must not wait for a reader of its log.
                self.reader = threading.Thread(target=self.process.stderr.read, daemon=True)
                self.reader.start()
                return
        raise AssertionError("the service did not start")

    def send(self, method: str, path: str, body: str = "", **headers: str) -> tuple[int, str]:
        names = {name.replace("_", "-"): value for name, value in headers.items()}
        request = urllib.request.Request(f"http://{self.rest}{path}", body.encode() or None, names, method=method)
        try:
            with urllib.request.urlopen(request, timeout=60) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as refused:
            return refused.code, refused.read().decode()

    def daybook(self, *arguments: str, code: int = 0) -> str:
        """What it prints; with a `code` other than 0, its errors."""
        done = run_program(self.DAYBOOK, *arguments, code=code)
        return done.stderr if code else done.stdout


def main() -> None:
    ParcelsCase.PARCELS, ParcelsCase.DAYBOOK = (os.path.abspath(binary) for binary in sys.argv[1:])
    unittest.main(argv=sys.argv[:1], verbosity=2)
