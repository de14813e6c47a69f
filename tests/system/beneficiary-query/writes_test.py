"""Writes through a query service get the answers of the single process, and survive the command service's death.

    writes_test.py BENEFICIARY [--seed N]
"""

import argparse
import base64
import concurrent.futures
import itertools
import json
import os
import pathlib
import random
import re
import signal
import sys
import tempfile
import threading
import unittest

from stack.base import wait_until
from stack.daybook import ROLES
from stack.daybook import Service as Component
from stack.kafka_cluster import Cluster
from stack.tls import Authority
from tests.data_fault import data_fault
from tests.system.beneficiary.grpc_calls import field, grpc_status
from tests.system.service import Service

ARGUMENTS = argparse.Namespace()
CLIENT = "EBPCLI000042"
CREATE = f"/v1/clients/{CLIENT}/beneficiaries"
PAYEE = {"name": "Acme", "type": "business"}
ACCESS = ["--read_clients_header=x-read", "--write_clients_header=x-write"]
CALLER = {"x-caller-identity": "ana", "x-read": CLIENT, "x-write": CLIENT}
STRANGER = {"x-caller-identity": "eve", "x-read": "EBPCLI000007", "x-write": "EBPCLI000007"}
EVERY_CLIENT = {"x-read": "*", "x-write": "*"}
WAIT = {"Prefer": "wait=60"}
TIMES = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+Z")


def wait(what, condition):
    assert wait_until(condition, 120, 0.01), f"this did not happen: {what}"


def ask(service, method, path, key="", headers=None, body=None):
    sent = CALLER | ({"Idempotency-Key": key} if key else {}) | (headers or {})
    status, answered, text = service.request(method, path, sent, body and json.dumps(body), timeout=90)
    return status, answered, json.loads(text or "null")


def places_of(token):
    """A token without its first field, in which the single process identifies its log."""
    return base64.urlsafe_b64decode(token + "==").decode().split(":")[1:]


def conversation(service):
    """The answers to every kind of write, without times."""
    answers = []

    def say(expected, *request):
        status, headers, body = ask(service, *request)
        assert status == expected, (request, status, body)
        kept = {name: value for name, value in headers.items() if name not in ("Date", "Content-Length")}
        if "Consistency-Token" in kept:
            kept["Consistency-Token"] = places_of(kept["Consistency-Token"])
        text = json.dumps(body).replace(headers.get("Consistency-Token", "no token"), "")
        answers.append((request[:3], kept, TIMES.sub("", text)))
        return headers

    path = say(201, "POST", CREATE, "a", WAIT, PAYEE)["Location"]
    say(201, "POST", CREATE, "a", WAIT, PAYEE)
    say(422, "POST", CREATE, "a", WAIT, PAYEE | {"name": "Another"})
    for key, expected in (("b", 200), ("b", 200), ("c", 412)):
        say(expected, "PATCH", path, key, WAIT | {"If-Match": '"1"'}, {"name": "Acme Ltd"})
    say(403, "DELETE", path, "d", STRANGER)
    say(404, "PATCH", path[:-12] + "0" * 12, "e", EVERY_CLIENT | {"If-Match": '"1"'}, {"name": "Nobody"})
    # Each needs the one before it. The last has no condition, and must not overtake them.
    writes = [{"method": "PATCH", "path": path, "headers": {"If-Match": f'"{n}"'}, "body": {"name": f"Acme {n}"}}
              for n in range(2, 12)] + [{"method": "PUT", "path": f"{path}/aliases/last"}]
    _, headers, batch = ask(service, "POST", "/v1/operations:batch", "", EVERY_CLIENT, {"requests": writes})
    assert [one["body"].get("version") for one in batch["responses"]] == list(range(3, 14)), batch
    say(200, "GET", path, "", {"Consistency-Token": headers["Consistency-Token"]})
    operation = ask(service, "PUT", f"{path}/aliases/other", "f")[1]["Operation-Location"]
    say(200, "PUT", f"{path}/aliases/other", "f", WAIT)
    say(200, "GET", operation)
    say(403, "GET", operation, "", STRANGER)
    say(200, "PATCH", path.removeprefix("/v1"), "g", {}, {"name": "As at BOS"})
    for etag, expected in (('"1"', 10), ('"15"', 0)):
        delete = field(1, path.rsplit("/")[-1]) + field(2, field(2, etag))
        assert grpc_status(service, "BeneficiaryCommands/DeleteBeneficiary", delete, CALLER) == expected
    assert grpc_status(service, "BeneficiaryQueries/GetOperation", field(1, operation.rsplit("/")[-1]), CALLER) == 0
    say(404, "GET", path.removeprefix("/v1"), "", EVERY_CLIENT)
    return answers


class WritesTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-writes-")))
        self.brokers = Cluster(self.directory / "kafka", brokers=1)
        self.addCleanup(self.brokers.end)
        self.brokers.start()
        self.authority = Authority(self.directory / "tls")
        flags = ROLES["command"] | self.flags(*self.authority.issue_server())
        self.command = Component(self.directory / "command", "command", ARGUMENTS.beneficiary, lambda: flags,
                                 ("admin", "writes"))
        self.addCleanup(self.command.stop, clean=False)
        self.command.start()

    def flags(self, key, certificate):
        return {"kafka_brokers": self.brokers.bootstrap, "writes_key_file": key, "writes_certificate_file": certificate,
                "writes_ca_file": self.authority.certificate}

    def start_query(self, name, authority, timeout="30s"):
        flags = ROLES["query"] | self.flags(*authority.issue_client())
        flags |= {"writes_address": self.command.address("writes"), "writes_timeout": timeout}
        return self.enterContext(Service(ARGUMENTS.beneficiary, self.directory / name, *ACCESS,
                                         *(f"--{flag}={value}" for flag, value in flags.items())))

    def wait_for_metric(self, query, line):
        wait(line, lambda: f"\n{line}\n".encode() in query.request("GET", "/metrics", edge="admin")[2])

    def assert_unavailable(self, answer, problem):
        self.assertEqual((answer[0], answer[2].get("type")), (503, f"urn:daybook:problem:{problem}"))

    def test_writes(self):
        query = self.start_query("query", self.authority)
        self.wait_for_metric(query, "command_service_away 0")
        with Service(ARGUMENTS.beneficiary, self.directory / "single", *ACCESS) as single:
            for have, want in zip(conversation(query), conversation(single), strict=True):
                self.assertEqual(have, want)
        with self.start_query("unknown", Authority(self.directory / "other")) as unknown:
            self.assert_unavailable(ask(unknown, "POST", CREATE, "unknown", {}, PAYEE), "command-service-away")
        created = ask(query, "POST", CREATE, "refusal", WAIT, PAYEE)[1]["Location"]
        self.assertEqual(ask(query, "GET", f"{created}/refusal")[0], 501)
        self.kill_under_writes(query)
        self.freeze()
        self.command.stop()
        self.wait_for_metric(query, "command_service_away 1")
        self.assert_unavailable(ask(query, "POST", CREATE, "away", {}, PAYEE), "command-service-away")
        self.assertEqual(ask(query, "GET", CREATE)[0], 200)
        query.wait_ready(60)
        self.assertEqual(query.stop(), 0)

    def write(self, query, number, done, stop):
        """Renames one beneficiary again and again: a write that is lost or doubled shows in the next version."""
        rights = EVERY_CLIENT if number % 2 else {}
        path = ask(query, "POST", CREATE, f"writer-{number}", WAIT, PAYEE)[1]["Location"]
        for version in itertools.count(1):
            request = ("PATCH", path, str(version), rights | {"If-Match": f'"{version}"'}, {"name": f"Acme {version}"})
            while (answer := ask(query, *request))[0] in (503, 504):
                self.wait_for_metric(query, "command_service_away 0")
            self.assertEqual(answer[2].get("version"), version + 1, data_fault(f"lost or doubled: {answer}"))
            done.append(number)
            if stop.is_set():
                shown = ask(query, *request[:3], request[3] | WAIT, request[4])[2]
                self.assertEqual((shown["name"], shown["version"]), (f"Acme {version}", version + 1),
                                 data_fault("the read model differs from what was acknowledged"))
                return

    def kill_under_writes(self, query):
        chance = random.Random(ARGUMENTS.seed)
        done: list[int] = []
        stop = threading.Event()

        def wait_for_writes():
            enough = len(done) + chance.randrange(50, 200)
            wait("more writes", lambda: (len(done) >= enough and len(set(done)) == len(writers))
                 or any(writer.done() for writer in writers))

        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            writers = [pool.submit(self.write, query, number, done, stop) for number in range(6)]
            try:
                for _ in range(3):
                    wait_for_writes()
                    self.command.stop(clean=False)
                    self.command.start()
                wait_for_writes()
            finally:
                stop.set()
            for writer in writers:
                writer.result()

    def freeze(self):
        """A write that the command service has and does not answer is not called failed, and can be sent again."""
        query = self.start_query("hasty", self.authority, "500ms")
        request = ("POST", CREATE, "frozen", EVERY_CLIENT | WAIT, PAYEE)

        def is_unknown():
            self.wait_for_metric(query, "command_service_away 0")
            os.kill(self.command.pid, signal.SIGSTOP)
            problem = ask(query, *request[:3], EVERY_CLIENT, PAYEE)[2].get("type", "")
            os.kill(self.command.pid, signal.SIGCONT)
            return problem.endswith("outcome-unknown")  # unless the silence was noticed first

        wait("the outcome is unknown", is_unknown)
        wait("the same write is answered", lambda: ask(query, *request)[0] == 201)
        self.assertEqual(query.stop(), 0)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("beneficiary")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    parser.parse_args(namespace=ARGUMENTS)
    print(f"seed {ARGUMENTS.seed}", flush=True)
    unittest.main(argv=sys.argv[:1])
