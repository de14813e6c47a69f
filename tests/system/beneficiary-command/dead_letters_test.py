"""`daybook dead-letters` on the command service and on the gateway, with a real broker between them.

    dead_letters_test.py BENEFICIARY DAYBOOK
"""

import json
import os
import pathlib
import secrets
import subprocess
import sys
import tempfile
import unittest

from stack import python, records
from stack.kafka import Broker, Options
from tests.system.service import run_program

from . import kill_test

COMMANDS = "beneficiary.client.commands.v1"
TABLE = "bos-uk.public.core_bank"
SECRET = "Anna Smith"  # must not show
SEND = """
import sys
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic
bootstrap, topic, value = sys.argv[1:]
settings = {"bootstrap.servers": bootstrap, "broker.address.family": "v4"}
admin = AdminClient(settings)
for made in admin.create_topics([NewTopic(topic, 1, 1)]).values():
    assert made.exception(60) is None or "already exists" in str(made.exception()), made.exception()
producer = Producer(settings)
errors = []
producer.produce(topic, key="k1", value=value, callback=lambda error, record: errors.append(error))
producer.flush(60)
assert errors == [None], errors
"""


class DeadLettersTest(unittest.TestCase):
    BINARIES: list[str] = []

    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="daybook-letters-")
        self.addCleanup(directory.cleanup)
        self.folder = pathlib.Path(directory.name)
        self.broker = Broker(self.folder / "kafka", Options())
        self.addCleanup(self.broker.remove)
        self.broker.launch()
        self.broker.wait()
        self.process = None
        self.addCleanup(self.end)

    def end(self):
        if self.process is not None and self.process.process.poll() is None:
            self.process.kill()

    def start(self, role, *flags):
        self.end()
        self.process = kill_test.Command(self.BINARIES[0], self.folder / role, self.broker.bootstrap, *flags, role=role)

    def daybook(self, *arguments, code=0):
        done = run_program(self.BINARIES[1], "dead-letters", self.process.admin, *arguments, code=code)
        self.assertNotIn(SECRET, done.stdout)
        return done.stdout

    def ids(self):
        """Of the letters that wait; None as long as they are still being read."""
        status, body = self.process.get("/dead-letters")
        return [letter["id"] for letter in json.loads(body)["letters"]] if status == 200 else None

    def wait_for_one(self, but=""):
        self.process.wait("a dead letter", lambda: len(self.ids() or []) == 1 and self.ids() != [but])
        return self.ids()[0]

    def count(self, topic):
        return len(records.read(["--bootstrap", self.broker.bootstrap, topic]))

    def send(self, topic, value=SECRET):
        interpreter = python.environment("records", records.REQUIREMENTS) / "bin" / "python"
        subprocess.run([interpreter, "-c", SEND, self.broker.bootstrap, topic, value], check=True, timeout=120)

    def check(self, role, topic, *flags):
        """The process runs, and its first letter is on the way."""
        first = self.wait_for_one()
        self.assertIn(f"{topic}/0@0", self.daybook())
        self.assertIn("Xxxx Xxxxx", self.daybook("show", first))

        self.start(role, *flags)  # killed
        self.assertEqual(self.wait_for_one(), first)
        self.assertEqual(self.process.metric(f'dead_letters{{kept_in="{topic}.dlq"}}'), 1)

        self.assertIn("1 resent", self.daybook("resend", "--all"))
        second = self.wait_for_one(but=first)  # it fails again, and stays
        self.assertIn("was already resent", self.daybook("resend", first, code=1))
        self.assertIn("1 discarded", self.daybook("discard", second))
        self.start(role, *flags)
        self.process.wait("the list", lambda: self.ids() == [])
        self.assertIn("No dead letters are pending", self.daybook())
        self.assertEqual(self.count(f"{topic}.dlq"), 2, "one for each time that it failed")

    def test_of_the_command_service(self):
        self.start("command")  # makes the topic
        self.send(COMMANDS)
        self.check("command", COMMANDS)
        self.assertEqual(self.count(COMMANDS), 2)
        removed = run_program(self.BINARIES[0], f"--replay_dead_letters={COMMANDS}", code=2)
        self.assertIn("daybook dead-letters ADDRESS resend --all", removed.stderr)

    def test_of_the_gateway(self):
        self.send(TABLE)  # a gateway looks for new topics every few minutes only
        self.start("gateway", "--bos=uk:bos-uk", "--kafka_connect=none")
        self.check("gateway", TABLE, "--bos=uk:bos-uk", "--kafka_connect=none")
        self.assertEqual(self.count("bos-uk.replay"), 1)
        self.assertEqual(json.loads(self.process.get("/status")[1])["dead_letter_topics"][f"{TABLE}.dlq"], 0)

    def test_a_letter_that_its_topic_refuses_is_still_kept(self):
        self.broker.ensure_topics({f"{COMMANDS}.dlq": 1, f"{TABLE}.dlq": 1},
                                  {"max.message.bytes": "2000", "retention.ms": "-1"})
        large = secrets.token_hex(5000)
        self.send(TABLE, large)
        self.start("command")
        self.send(COMMANDS, large)
        self.assertIn(f"The original is {COMMANDS}/0@0", self.daybook("resend", self.wait_for_one(), code=1))
        self.process.wait("readiness", lambda: self.process.get("/readyz")[0] == 200)
        self.start("gateway", "--bos=uk:bos-uk", "--kafka_connect=none")
        self.assertIn(large, self.daybook("show", self.wait_for_one(), "--plain"))
        self.process.wait("readiness", lambda: self.process.get("/readyz")[0] == 200)


if __name__ == "__main__":
    DeadLettersTest.BINARIES = [os.path.abspath(binary) for binary in sys.argv[1:]]
    unittest.main(argv=sys.argv[:1], verbosity=2)
