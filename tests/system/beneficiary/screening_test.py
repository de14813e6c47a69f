"""Screening by the real program, which asks a small HTTP server: one that is down, slow, wrong, or answers twice.

    screening_test.py BINARY
"""

import json
import os
import socket
import subprocess
import sys
import tempfile
import unittest
import uuid

from stack.base import wait_until
from tests.system.beneficiary.screening_provider import Provider
from tests.system.service import Service, verify

BINARY = ""
CLIENT = "EBPCLI000042"
DISABLED = "a process manager that has run on this log is disabled"


class ScreeningTest(unittest.TestCase):
    def setUp(self):
        self.directory = tempfile.TemporaryDirectory(prefix="daybook-screening-")
        self.addCleanup(self.directory.cleanup)

    def start(self, url, *flags):
        url = [f"--screening_url={url}"] if url else []
        return Service(BINARY, os.path.join(self.directory.name, "data"), *url, "--screening_tries=2",
                       "--screening_pause=50ms", *flags)

    def create(self, service, name):
        """Registers a beneficiary, and waits until every read model shows it."""
        status, _, body = service.request(
            "POST", f"/v1/clients/{CLIENT}/beneficiaries",
            {"Idempotency-Key": str(uuid.uuid4()), "Prefer": "wait=30", "Content-Type": "application/json"},
            json.dumps({"name": name, "type": "business", "email_notification": False}))
        self.assertEqual(status, 201, body)
        return json.loads(body)["id"]

    def decide(self, service, beneficiary, status):
        code, _, body = service.request(
            "POST", f"/v1/beneficiaries/{beneficiary}:screening-result",
            {"Idempotency-Key": str(uuid.uuid4()), "Prefer": "wait=30", "Content-Type": "application/json"},
            json.dumps({"status": status}))
        self.assertEqual(code, 200, body)

    def rename(self, service, beneficiary, name):
        """Returns the status of the screening in the response."""
        code, _, body = service.request(
            "PATCH", f"/v1/beneficiaries/{beneficiary}",
            {"If-Match": "*", "Prefer": "wait=30", "Content-Type": "application/json"}, json.dumps({"name": name}))
        self.assertEqual(code, 200, body)
        return json.loads(body)["screening"]["status"]

    def screening(self, service, beneficiary):
        status, _, body = service.request("GET", f"/v1/beneficiaries/{beneficiary}")
        self.assertEqual(status, 200, body)
        return json.loads(body)["screening"]

    def reviews(self, service):
        status, _, body = service.request("GET", "/v1/screening-reviews")
        self.assertEqual(status, 200, body)
        return {item["id"]: item["screening"]["review"] for item in json.loads(body)["items"]}

    def until(self, holds, what, seconds=60):
        self.assertTrue(wait_until(holds, seconds, 0.02), what)

    def until_status(self, service, beneficiary, status):
        self.until(lambda: self.screening(service, beneficiary)["status"] == status, f"never {status}")

    def test_each_ends_screened_or_with_people(self):
        token = os.path.join(self.directory.name, "token")
        with open(token, "w") as file:
            file.write("bearer  secret\n")
        with Provider() as provider, self.start(provider.url, f"--screening_token_file={token}",
                                                "--screening_timeout=2s") as service:
            screened = {"Acme": "clear", "Blocked": "blocked", "Later": "clear", "Twice": "clear"}
            left = {"Undecided": "UNDECIDED", "Nonsense": "WRONG_ANSWER", "Other": "WRONG_ANSWER",
                    "Broken": "WRONG_STATUS", "Hold": "NO_ANSWER_IN_TIME"}
            ids = {name: self.create(service, name) for name in [*screened, *left]}
            for name, status in screened.items():
                self.until_status(service, ids[name], status)
                self.assertIsNotNone(self.screening(service, ids[name])["checked_at"])
            self.until(lambda: self.reviews(service) == {ids[name]: why for name, why in left.items()}, "other reviews")
            self.assertEqual(self.screening(service, ids["Broken"]),
                             {"status": "pending", "checked_at": None, "review": "WRONG_STATUS"})

            metrics = service.request("GET", "/metrics", edge="admin")[2].decode()
            self.assertIn(f"\nscreening_reviews_waiting {len(left)}\n", metrics)

            self.assertEqual(len(provider.about(ids["Acme"])), 1)
            self.assertEqual(len(provider.about(ids["Broken"])), 2)
            _, authorization, subject = provider.about(ids["Acme"])[0]
            self.assertEqual(authorization, "Bearer secret")
            self.assertEqual((subject["name"], subject["type"]), ("Acme", "business"))
            self.assertNotIn("secret", "".join(service.lines))

            for name in left:
                self.decide(service, ids[name], "clear")
            self.assertEqual(self.reviews(service), {})
            self.assertEqual(self.screening(service, ids["Hold"])["status"], "clear")
            self.assertEqual(self.screening(service, ids["Twice"])["status"], "clear")  # the first answer counts

    def test_a_changed_name_is_pending_at_once_and_only_while_screening_runs(self):
        with Provider() as provider, self.start(provider.url) as service:
            ids = [self.create(service, name) for name in ("Acme", "Acme", "Acme", "Blocked")]
            self.until(lambda: all(self.screening(service, one)["status"] != "pending" for one in ids), "no results")
            self.assertEqual([self.rename(service, one, "Other name") for one in ids], ["pending"] * len(ids))
            for one in ids:
                self.until_status(service, one, "clear")
            service.stop()
        with self.assertRaisesRegex(RuntimeError, "the settings disable the process manager screening"):
            self.start(None)
        with self.start(None, "--accept_schema_changes=screening") as service:
            self.assertEqual(self.rename(service, ids[0], "Blocked"), "clear")
            service.wait_line(DISABLED)
            service.stop()
        with Provider() as provider, self.start(provider.url) as service:
            self.until_status(service, ids[0], "blocked")

    def test_the_provider_lifts_no_block_of_a_person(self):
        with Provider() as provider, self.start(provider.url) as service:
            blocked = self.create(service, "Acme")
            self.until_status(service, blocked, "clear")
            self.decide(service, blocked, "blocked")
            self.rename(service, blocked, "Other name")
            self.until_status(service, self.create(service, "Acme"), "clear")  # its question comes later
            self.assertEqual(self.screening(service, blocked)["status"], "blocked")
            self.assertEqual(len(provider.about(blocked)), 1)

    def test_the_tries_of_one_question_share_an_idempotency_key(self):
        with Provider() as provider, self.start(provider.url) as service:
            beneficiary = self.create(service, "Later")
            self.until_status(service, beneficiary, "clear")
            self.decide(service, beneficiary, "pending")
            self.until_status(service, beneficiary, "clear")
            first, retry, other = (question[0] for question in provider.about(beneficiary))
            self.assertEqual(first, retry)
            self.assertNotEqual(first, other)

    def test_a_provider_that_is_down_leaves_it_to_people(self):
        with socket.socket() as silent:  # has the port, and does not listen
            silent.bind(("127.0.0.1", 0))
            with self.start(f"http://127.0.0.1:{silent.getsockname()[1]}") as service:
                beneficiary = self.create(service, "Acme")
                self.until(lambda: self.reviews(service) == {beneficiary: "NO_ANSWER"}, "no review")
                service.wait_line("the screening provider returns no results")

    def test_no_write_waits_for_the_provider(self):
        with Provider() as provider, self.start(provider.url, "--screening_in_flight_max=2",
                                                "--screening_timeout=5m") as service:
            held = [self.create(service, "Hold") for _ in range(3)]
            self.until(lambda: provider.in_flight == 2, "two questions in flight")
            # Each is acknowledged, and shown, while the provider answers nothing and takes no further question.
            more = [self.create(service, "Acme") for _ in range(5)]
            self.assertEqual(provider.in_flight, 2)
            self.assertEqual(len(provider.questions), 2)
            for beneficiary in held + more:
                self.assertEqual(self.screening(service, beneficiary)["status"], "pending")
            provider.release()
            for beneficiary in held + more:
                self.until_status(service, beneficiary, "clear")

    def test_a_question_survives_a_kill(self):
        with Provider() as provider:
            with self.start(provider.url) as service:
                beneficiary = self.create(service, "Hold")
                self.until(lambda: len(provider.questions) == 1, "no question")
                service.kill()
            with self.start(provider.url) as service:
                self.until(lambda: len(provider.questions) == 2, "not asked again")
                first, second = provider.about(beneficiary)
                self.assertEqual(first[0], second[0])  # the Idempotency-Key
                provider.release()
                self.until_status(service, beneficiary, "clear")
                self.assertEqual(len(provider.questions), 2)
                service.stop()
        code, told = verify(BINARY, service.data_dir)
        self.assertEqual(code, 0, told)

    def test_old_beneficiaries_are_screened_only_when_asked_for(self):
        with self.start(None) as service:
            old = [self.create(service, "Acme") for _ in range(2)]
            self.assertNotIn(b"process_inputs_waiting", service.request("GET", "/metrics", edge="admin")[2])
            service.stop()
        with Provider() as provider, self.start(provider.url) as service:
            new = self.create(service, "Acme")
            self.until_status(service, new, "clear")
            self.assertEqual({question[2]["id"] for question in provider.questions}, {new})
            self.decide(service, old[0], "pending")
            self.until_status(service, old[0], "clear")
            self.assertEqual(len(provider.about(old[0])), 1)
            self.assertEqual(provider.about(old[1]), [])
            service.stop()
            # It began "now", so it cannot begin with the first event any more: the service says so and ends.
            with self.assertRaisesRegex(RuntimeError, "cannot begin with the first event"):
                self.start(provider.url, "--screening_from=beginning")

    def test_from_the_beginning_old_ones_are_screened(self):
        with self.start(None) as service:
            old = self.create(service, "Acme")
            service.stop()
        with Provider() as provider, self.start(provider.url, "--screening_from=beginning") as service:
            self.until_status(service, old, "clear")

    def test_bad_settings_are_named(self):
        for flag in ("--screening_from=later", "--screening_tries=0", "--screening_pause=0s", "--screening_timeout=2h",
                     "--screening_in_flight_max=0", "--screening_token_file=/nonexistent", "--screening_url=nowhere"):
            done = subprocess.run([BINARY, f"--data_dir={self.directory.name}/data", flag], capture_output=True,
                                  text=True, timeout=60, check=False)
            self.assertEqual(done.returncode, 2, flag)
            self.assertIn(flag.split("=")[0], done.stderr)


if __name__ == "__main__":
    BINARY = sys.argv.pop(1)
    unittest.main()
