#!/usr/bin/env python3
"""A --data_dir without a store: each role that starts on it says so, and --must_exist refuses it.

    data_directory_test.py BENEFICIARY
"""

import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
import urllib.request

from stack.daybook import ROLES, role_flags, with_retentions

BENEFICIARY = ""
# Without brokers, a new query service must be told the number of partitions.
FLAGS = {"gateway": ["--bos=uk:bos-uk", "--kafka_connect=none"],
         "query": ["--partitions=2", "--http_address=127.0.0.1:0", "--grpc_address="]}


class DataDirectoryTest(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="daybook-directory-")
        self.addCleanup(directory.cleanup)
        self.directory = directory.name
        # Brokers that never answer: the port is taken, and nobody listens.
        self.brokers = socket.socket()
        self.addCleanup(self.brokers.close)
        self.brokers.bind(("127.0.0.1", 0))

    def command(self, role: str, data_dir: str, *flags: str) -> list[str]:
        return with_retentions([
            BENEFICIARY, *role_flags(role), f"--data_dir={data_dir}", "--admin_address=127.0.0.1:0",
            "--drain_timeout=0s", f"--kafka_brokers=127.0.0.1:{self.brokers.getsockname()[1]}",
            *FLAGS.get(role, []), *flags])

    def test_a_directory_without_data_is_refused_if_it_must_exist(self) -> None:
        for role in ROLES:
            with self.subTest(role=role):
                data_dir = os.path.join(self.directory, "mistyped")
                done = subprocess.run(self.command(role, data_dir, "--must_exist"), capture_output=True, text=True,
                                      timeout=60, check=False)
                self.assertEqual(done.returncode, 1, done.stderr)
                self.assertIn(f"there is no data in {data_dir}", done.stderr)
                self.assertFalse(os.path.exists(data_dir))

    def test_a_new_directory_is_in_the_log_the_status_and_a_metric(self) -> None:
        for role in ROLES:
            with self.subTest(role=role):
                data_dir = os.path.join(self.directory, role)
                if role != "command":
                    os.mkdir(data_dir, 0o700)  # it has no log, so it needs no --init
                messages, admin = self.start(self.command(role, data_dir))
                self.assertIn("creating a new store", messages)
                with urllib.request.urlopen(f"http://{admin}/status", timeout=30) as answer:
                    self.assertEqual(json.load(answer)["data_dir"], {"path": data_dir, "new": True})
                with urllib.request.urlopen(f"http://{admin}/metrics", timeout=30) as answer:
                    self.assertIn("\ndata_dir_new 1\n", answer.read().decode())

    def start(self, command: list[str]) -> tuple[list[str], str]:
        """Gives the messages up to the line that says where it serves, and its admin address."""
        process = subprocess.Popen(command, stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        assert process.stderr is not None
        messages = []
        for line in process.stderr:
            told = json.loads(line)
            if told["message"] == "serving":
                # It must not wait for a reader of its log.
                threading.Thread(target=process.stderr.read, daemon=True).start()
                return messages, told["admin"]
            messages.append(told["message"])
        raise AssertionError(f"{command[0]} did not start")


if __name__ == "__main__":
    BENEFICIARY = os.path.abspath(sys.argv[1])
    unittest.main(argv=sys.argv[:1], verbosity=2)
