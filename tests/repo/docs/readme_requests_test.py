"""Sends the README's requests to the service that ./dev run starts, on ports of its own.

usage: readme_requests_test.py BINARY dev|other     whether it is a development build
"""

import json
import re
import shlex
import subprocess
import sys
import tempfile
import unittest

from tests import FIXTURES, ROOT
from tests.system.service import Service

RECORDS = FIXTURES / "sample" / "records.ndjson.gz"
EDGES = {"8080": "rest", "9091": "admin"}  # by their default ports
BINARY = BUILD_KIND = ""


def requests_of(document):
    """The arguments of each curl in the document's shell blocks."""
    for block in re.findall(r"^```sh\n(.*?)^```$", document, re.DOTALL | re.MULTILINE):
        for command in re.findall(r"^curl .*?(?<!\\)\n(?=\S|\Z)", block + "\n", re.DOTALL | re.MULTILINE):
            yield shlex.split(command.replace("\\\n", " "), comments=True)


class ReadmeRequests(unittest.TestCase):
    def send(self, service, arguments):
        local = list(arguments)
        for i, argument in enumerate(arguments):
            if "://" in argument:
                url = re.fullmatch(r"http://127\.0\.0\.1:(\d+)(/.*)", argument)
                self.assertIsNotNone(url, f"{argument} is not the service that ./dev run starts")
                local[i] = f"http://127.0.0.1:{service.ports[EDGES[url.group(1)]]}{url.group(2)}"
        sent = subprocess.run([*local, "--silent", "--show-error", "--fail-with-body", "--max-time", "30"],
                              capture_output=True, text=True, check=False)
        self.assertEqual(sent.returncode, 0, f"{shlex.join(arguments)}\n{sent.stdout}{sent.stderr}")
        return sent.stdout

    def assert_requests_succeed(self, service):
        requests = list(requests_of((ROOT / "README.md").read_text("utf-8")))
        self.assertGreaterEqual(len(requests), 3)
        answers = [self.send(service, arguments) for arguments in requests]
        self.assertTrue(json.loads(answers[0]), "the first request shows data")
        for arguments, answer in zip(requests, answers, strict=True):
            if "POST" in arguments:
                self.assertEqual(self.send(service, arguments), answer)


class ReadmeTest(ReadmeRequests):
    def test_each_request_succeeds_and_a_repeated_one_changes_nothing(self):
        with tempfile.TemporaryDirectory() as folder:
            service = Service(BINARY, folder, f"--bos_records={RECORDS}", "--bos_instance=uk")
            try:
                self.assert_requests_succeed(service)
            finally:
                self.assertEqual(service.stop(), 0)

    def test_only_a_development_build_says_that_it_is_one(self):
        with tempfile.TemporaryDirectory() as folder, Service(BINARY, folder) as service:
            service.wait_line("serving")
            self.assertEqual("this is a development build" in "".join(service.lines), BUILD_KIND == "dev")


if __name__ == "__main__":
    BUILD_KIND, BINARY = sys.argv.pop(), sys.argv.pop()
    unittest.main(verbosity=2)
