"""What the tests of kept data share: unpacking it, and repeating the requests that its release responded to.

kept/ has data that releases wrote. answers.ndjson.gz has GET requests with their responses: `/v1/` may have more fields
today, and `/client/` stays equal byte for byte. retries.ndjson.gz has the requests that created forty beneficiaries,
with their idempotency keys and outcomes.

Release 0.1.0:
    one-process/      a data directory of `beneficiary`, killed after it had ingested tests/fixtures/bos-b and the forty
    processes/        the directories of a command service, a gateway and a query service, and their broker's topics
    switch/           the modes that `beneficiary-switch` kept
Release 0.2.0, with screening:
    0.2.0/embedded/   like one-process/; some screenings wait for a person, others for their next try
    0.2.0/backup/     two backups of a service with four partitions, after twenty beneficiaries and after forty
    0.2.0/cluster/    the directory of one of three killed instances, that of their broker, and the journal's records
Release 0.3.0, where each program was killed, and facts.json has ids, tokens and cursors:
    0.3.0/embedded/        like one-process/
    0.3.0/cluster/         like 0.2.0/cluster/, but the broker also has the topics, whose records are in published.…
    0.3.0/query/           the directory of a query service (--queries_only) that had read those topics
    0.3.0/accounts/        seven unfinished sagas, a swept and an unswept erasure, and a backup from between these
    0.3.0/transfers/       fourteen transfers, of which five still owe a participant a call
    0.3.0/archive/         sixty events, an unswept erasure, and a finished, a failed and a cancelled replay
    0.3.0/consolidation/   the directory and plan of `daybook-tables`, and dumps of its source and its destination
    0.3.0/lake/            a Delta table, its rows, and the directory of the `accounts` service, which is ahead of it
    0.3.0/mongo/           the outbox of `daybook-mongo` with unsent events, and the records that it published
Release 0.4.0:
    0.4.0/embedded/        like one-process/
    0.4.0/accounts/        sort and search indexes with page cursors, a restricted caller's key, and an open saga
    0.4.0/cluster/         three killed `accounts` with --copies=2, their broker and a backup; open sagas and erasures
    0.4.0/transfers/       atomic transfers, killed before the outbox had stored their timers
    0.4.0/outbox/          the same after it has stored them
    0.4.0/postgres/        the directory of the test program `wallets`, and a dump of its read models, which lag
    0.4.0/archive/         a reused id, erasures by request and by a producer, and a broker with an unread event
    0.4.0/consolidation/   as in 0.3.0, with ordered keys, equal rows and a pending truncation
    0.4.0/lake/            as in 0.3.0
    0.4.0/lake-policy/     a table of captured rows with an erasure policy, and the directory of `daybook-tables`
    0.4.0/mongo/           as in 0.3.0, with versioned documents and replaced settings
Release 0.5.0:
    0.5.0/repository/      a continuous backup of `accounts`, with a base, segments and an erasure
    0.5.0/processes/       like processes/, with half of tests/fixtures/sample; the broker has the other half too
    0.5.0/cluster/, query/ as in 0.3.0
    0.5.0/replicas/        like 0.4.0/cluster/
    0.5.0/shares/          atomic transfers on four partitions, of which eight are reserved at shares
    the other folders      as in 0.4.0
The scripts in recorders/ write the folders of their names.

No test may depend on the date. So services run with OUTCOME_RETENTION and without --screening_url, and brokers with
BROKER_RETENTION. Some data names loopback ports that its service calls. A test must own them first.
"""

import contextlib
import gzip
import json
import pathlib
import socket
import subprocess
import tarfile
import tempfile
import unittest

from stack.base import HOST, wait_until
from stack.kafka import Broker, Options
from tests.data_fault import data_fault

HERE = pathlib.Path(__file__).resolve().parent
# Outcomes are kept for a week, and what is kept here is older than that: a hundred years.
OUTCOME_RETENTION = "876000h"
END_SCREENING = "--accept_schema_changes=screening"  # for data on which screening has run
BROKER_RETENTION = {"log.retention.ms": "-1", "offsets.retention.minutes": str(876000 * 60)}


def lines_of(file):
    with gzip.open(HERE / "kept" / file, "rt", encoding="utf-8") as lines:
        return [json.loads(line) for line in lines]


def facts_of(folder):
    return json.loads((HERE / "kept" / folder / "facts.json").read_text("utf-8"))


def created(folder):
    """The paths of the forty beneficiaries, in the order of their creation."""
    return [json.loads(then["body"])["resource"] for then in lines_of(f"{folder}/retries.ndjson.gz")]


def lost(old, new, place=""):
    """Where today's JSON value lacks what the old one had, or has another value; new fields are not looked at."""
    if isinstance(old, dict) and isinstance(new, dict):
        pairs = [(key, value, new.get(key, "(missing)")) for key, value in old.items()]
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        pairs = [(at, value, new[at]) for at, value in enumerate(old)]
    else:
        return [] if old == new else [f"{place}: was {old!r}, is {new!r}"]
    return [found for key, before, today in pairs for found in lost(before, today, f"{place}/{key}")]


def differences(then, status, headers, body):
    """What of an answer is not as it was `then`."""
    found = [] if status == then["status"] else [f"status {status}, was {then['status']}"]
    if "json" in then:
        return found + lost(then["json"], json.loads(body))
    if then["request"].startswith("/client/"):
        found += [] if body.decode() == then["body"] else ["the body differs"]
    else:
        old = json.loads(then["body"])
        if then["status"] >= 400:
            old.pop("detail", None)  # text for humans
        new = json.loads(body)
        if then["request"].startswith("/v1/") and old.get("next_cursor") and new.get("next_cursor"):
            del old["next_cursor"]  # Beneficiary's cursors have a new format; kept_cluster_test.py checks the refusal
        found += lost(old, new)
    for name, key in (("ETag", "etag"), ("X-Total-Count", "total")):
        is_new = name == "ETag" and then[key] is None  # a response may gain a tag
        found += [] if is_new or headers.get(name) == then[key] else [f"{name} {headers.get(name)}, was {then[key]}"]
    return found


def is_settled(instances, partitions):
    """Whether a cluster is well, and each of its instances is ready and leads a partition."""
    pages = [json.loads(instance.request("GET", "/cluster", edge="admin")[2]) for instance in instances]
    leaders = [sum(partition["here"] for partition in page["partitions"]) for page in pages]
    return (all(page["well"] for page in pages) and min(leaders) > 0 and sum(leaders) == partitions
            and all(instance.request("GET", "/readyz", edge="admin")[0] == 200 for instance in instances))


class KeptTest(unittest.TestCase):
    def unpack(self, archive):
        folder = tempfile.TemporaryDirectory(prefix="daybook-kept-")
        self.addCleanup(folder.cleanup)
        with tarfile.open(HERE / "kept" / archive) as data:
            data.extractall(folder.name)
        return pathlib.Path(folder.name)

    def when_free(self, port, bind):
        """Calls bind() until it gets the port. Returns its socket or server, which is closed after the test."""
        bound = []

        def attempt():
            with contextlib.suppress(OSError):
                bound.append(self.enterContext(bind()))
            return bound

        self.assertTrue(wait_until(attempt, 120), f"the kept data names port {port}, which another program uses")
        return bound[0]

    def reserve(self, port):
        """Keeps other programs from the port, which refuses connections."""
        reserved = self.enterContext(socket.socket())
        self.when_free(port, lambda: contextlib.nullcontext(reserved.bind((HOST, port))))

    def start_broker(self, folder):
        broker = Broker(folder, Options(extra=BROKER_RETENTION))
        self.addCleanup(broker.stop, clean=False)
        return broker.start()

    def run_tool(self, *command):
        done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, 0, data_fault(done.stdout + done.stderr))
        return done.stdout

    def get(self, service, path, headers=None, edge="rest"):
        status, _, body = service.request("GET", path, headers, edge=edge)
        self.assertEqual(status, 200, f"{path}: {body}")
        return json.loads(body)

    def assert_eventually(self, read, expected):
        if not wait_until(lambda: read() == expected, 90):
            self.assertEqual(read(), expected)

    def sweep(self, service):
        wanted = json.loads(service.request("POST", "/erasures/sweep", edge="admin")[2])["sweeps"]
        self.assert_eventually(lambda: self.get(service, "/erasures/sweep", edge="admin")["sweeps"] >= wanted, True)

    def assert_answers(self, service, answers, at_least=51):
        """Asks again what was asked then."""
        self.assertGreaterEqual(len(answers), at_least)
        found = [f"{then['request']}: {what}" for then in answers
                 for what in differences(then, *service.request("GET", then["request"], then.get("headers")))]
        self.assertEqual(found[:20], [], data_fault(f"{len(found)} answers from kept data differ"))

    def assert_retries(self, service, file):
        """Each request that was sent then still has its first outcome."""
        retries = lines_of(file)
        self.assertEqual(len(retries), 40)
        for then in retries:
            status, _, body = service.request("POST", then["request"], {"Idempotency-Key": then["key"]},
                                              json.dumps(then["sent"]))
            different = lost(json.loads(then["body"]), json.loads(body))
            self.assertEqual((status, different), (then["status"], []), data_fault(f"{then['key']} is forgotten"))

    def change(self, service, path):
        status, headers, body = service.request("PATCH", path, {"If-Match": "*", "Prefer": "wait=30"},
                                                '{"name":"Written later"}')
        self.assertEqual((status, json.loads(body).get("name")), (200, "Written later"), body)
        return headers["ETag"], body

    def assert_continues(self, start, folder):
        """The service that start() returns responds as recorded in `folder`, and its new writes survive a kill."""
        answers = lines_of(f"{folder}/answers.ndjson.gz")
        # All of the forty that were not removed, so that every partition gets writes.
        bodies = {then["request"]: then["body"] for then in answers}
        paths = [path for path in created(folder) if json.loads(bodies[path])["status"] != "deleted"]
        self.assertGreater(len(paths), 30)
        with start() as service:
            self.assert_retries(service, f"{folder}/retries.ndjson.gz")
            self.assert_answers(service, answers)
            written = {path: self.change(service, path) for path in paths}
            service.kill()
        with start() as service:
            for path, expected in written.items():
                _, headers, body = service.request("GET", path)
                self.assertEqual((headers["ETag"], body), expected, data_fault("a later write is lost"))
            self.assertEqual(service.stop(), 0)
