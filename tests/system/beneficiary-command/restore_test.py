"""The command service is restored from a backup that was made under load, and later loses its whole directory.

usage: restore_test.py BENEFICIARY DAYBOOK [--commands N] [--per-second N] [--seed N]

It gets commands for clients and beneficiaries from topics, and writes from a query service. After each loss it must
execute nothing until --recover_from_topics has run, and then have every event as it was.
"""

import argparse
import base64
import json
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import unittest

from stack import python, records
from stack.base import free_ports
from stack.kafka import Broker, Options
from tests import ROOT
from tests.data_fault import data_fault
from tests.system.service import Service, run_program

from . import kill_test

ARGUMENTS = argparse.Namespace()
CREATE = "/v1/clients/EBPCLI999999/beneficiaries"
WAIT = {"Prefer": "wait=60"}


class RestoreTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-restore-")))
        self.data = self.directory / "data"
        self.broker = Broker(self.directory / "kafka", Options())
        self.broker.launch()
        self.addCleanup(self.broker.remove)
        self.broker.wait()
        self.writes = f"--writes_address={free_ports(1)[0]}"
        self.start()
        self.addCleanup(self.kill)
        self.command.wait_ready()
        self.query = self.start_query()

    def start(self):
        self.command = kill_test.Command(ARGUMENTS.beneficiary, self.data, self.broker.bootstrap, self.writes)

    def kill(self):
        if self.command.process.poll() is None:
            self.command.kill()

    def start_query(self):
        return self.enterContext(Service(ARGUMENTS.beneficiary, self.directory / "query", "--queries_only", self.writes,
                                         f"--kafka_brokers={self.broker.bootstrap}"))

    def daybook(self, *arguments):
        return run_program(ARGUMENTS.daybook, *arguments).stdout

    def send(self, commands, seed):
        """Starts to send commands for 20 clients and 5 beneficiaries."""
        interpreter = python.environment("records", records.REQUIREMENTS) / "bin" / "python"
        return subprocess.Popen([interpreter, ROOT / "tests" / "system" / "send_commands.py", self.broker.bootstrap,
                                 *map(str, (20, commands, ARGUMENTS.per_second, seed, 5))], stdout=subprocess.DEVNULL)

    def settle(self, commands):
        """Waits until so many commands were decided since the start, and all events are published."""
        metric = self.command.metric
        self.command.wait_ready()
        self.command.wait("all is decided and published", lambda: (
            metric("command_topic_answered") >= commands and metric("command_topic_in_flight") == 0
            and metric("publisher_position") == metric("store_durable_position")), 120)

    def ask(self, method, path, headers=None, body=None):
        status, answered, text = self.query.request(method, path, headers, body and json.dumps(body), timeout=90)
        return status, answered, json.loads(text)

    def create(self, name):
        return self.ask("POST", CREATE, WAIT | {"Idempotency-Key": name}, {"name": name, "type": "business"})

    def create_once_possible(self, name):
        self.command.wait("writes are taken", lambda: b"\ncommand_service_away 0\n"
                          in self.query.request("GET", "/metrics", edge="admin")[2])
        status, headers, body = self.create(name)
        self.assertEqual(status, 201, body)
        return headers

    def log(self):
        return self.daybook("events", self.command.admin, "--json").splitlines()

    def published(self):
        """The headers of all events on the topics, by position."""
        topics = [f"beneficiary.{category}.events.v1" for category in ("beneficiary", "client")]
        events = [kill_test.headers(e) for topic in topics
                  for e in records.read(["--bootstrap", self.broker.bootstrap, topic])]
        return sorted(events, key=lambda event: event["ce_sequence"])

    def refuse_and_recover(self, log_end):
        self.start()
        self.command.wait("the conflict", lambda: "[-]events: TOPIC_AHEAD" in self.command.get("/readyz?verbose")[1])
        status, text = self.command.get("/readyz?verbose")
        self.assertEqual(status, 503)
        self.assertIn("[-]partition: TOPIC_AHEAD_OF_LOG", text)
        self.assertIn("--recover_from_topics", text)
        self.assertEqual(self.create("refused")[0], 503)
        self.assertEqual(self.command.metric("store_durable_position"), log_end, data_fault("a command was executed"))
        self.assertEqual(self.command.stop(60), 0)
        for is_repeated in (False, True):
            done = subprocess.run([ARGUMENTS.beneficiary, f"--data_dir={self.data}", "--recover_from_topics",
                                   f"--kafka_brokers={self.broker.bootstrap}"],
                                  capture_output=True, text=True, timeout=200, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(done.stdout.startswith("0 events recovered"), is_repeated, done.stdout)
        self.start()

    def test_restore_and_lost_directory(self):
        self.create_once_possible("before")
        load = self.send(ARGUMENTS.commands, ARGUMENTS.seed)
        self.command.wait("the load", lambda: self.command.metric("command_topic_answered") > ARGUMENTS.commands / 3)
        made = json.loads(self.daybook("backup", self.command.admin, self.directory / "backups", "--json"))
        later = [self.create_once_possible(f"later-{number}") for number in range(5)]
        self.assertEqual(load.wait(300), 0)
        self.settle(ARGUMENTS.commands)
        before = self.log()
        self.kill()

        shutil.rmtree(self.data)
        self.daybook("restore", self.directory / "backups", self.data)
        self.refuse_and_recover(made["logs"][0]["position"])
        self.settle(0)
        self.assertEqual(self.log(), before, data_fault("the recovered log differs"))
        self.assertEqual(self.create_once_possible("later-2")["Consistency-Token"], later[2]["Consistency-Token"])
        self.assertEqual(self.log(), before, data_fault("a retried write was executed again"))
        tag = self.check_tokens_and_etags(later[0])

        before = self.log()
        self.settle(0)
        self.kill()
        self.assertEqual(self.query.stop(), 0)
        self.query = self.start_query()
        self.assertEqual(self.ask("GET", later[0]["Location"])[1]["ETag"], tag, "the timeline is forgotten")

        shutil.rmtree(self.data)
        self.assertEqual(self.send(20, ARGUMENTS.seed + 1).wait(300), 0)  # these were never decided
        self.refuse_and_recover(0)
        self.settle(20)
        after = self.log()
        self.assertEqual(after[:len(before)], before, data_fault("the recovered log differs"))
        self.assertGreater(len(after), len(before), data_fault("commands that were never decided are skipped"))
        self.assertEqual([int(event["ce_sequence"]) for event in self.published()], list(range(1, len(after) + 1)))
        self.create_once_possible("last")
        self.query.wait_ready(60)

    def check_tokens_and_etags(self, survivor):
        """Returns the ETag of the beneficiary that `survivor` has created, after a change in the new timeline."""
        path = survivor["Location"]
        self.assertEqual(self.ask("GET", path, {"Consistency-Token": survivor["Consistency-Token"]})[0], 200)
        # The token of a write that the lost run would have acknowledged, but not published.
        position = int(self.command.metric("store_durable_position")) + 1
        lost = base64.urlsafe_b64encode(f"1:beneficiary:0:{position}".encode()).decode().rstrip("=")
        condition = {"If-Match": self.ask("GET", path)[1]["ETag"]}
        status, changed, body = self.ask("PATCH", path, WAIT | condition, {"name": "Renamed"})
        self.assertEqual(status, 200, body)
        self.assertEqual(self.ask("GET", path, {"Consistency-Token": changed["Consistency-Token"]})[0], 200)
        self.assertEqual(self.ask("GET", path, {"Consistency-Token": lost})[0], 400)
        self.assertEqual(self.ask("PATCH", path, {"If-Match": '"2"'}, {"name": "Lost"})[0], 412)
        return changed["ETag"]


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    for program in ("beneficiary", "daybook"):
        parser.add_argument(program)
    parser.add_argument("--commands", type=int, default=900)
    parser.add_argument("--per-second", type=int, default=300)
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 32))
    parser.parse_args(namespace=ARGUMENTS)
    print("seed", ARGUMENTS.seed, flush=True)
    unittest.main(argv=sys.argv[:1])
