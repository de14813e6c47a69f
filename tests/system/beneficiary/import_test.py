"""The data of a service that ran alone moves into a cluster. Two instances then answer every request as it did. The
backup of an instance continues in its cluster, and begins another one.

    import_test.py BINARY DAYBOOK
"""

import concurrent.futures
import json
import pathlib
import signal
import subprocess
import sys
import tarfile
import tempfile
import unittest

from stack.kafka_cluster import Cluster
from tests.data_fault import data_fault
from tests.repo.promise.kept import HERE as PROMISE, OUTCOME_RETENTION, lines_of
from tests.system.service import Service, run_program

BINARY = DAYBOOK = ""
CLIENTS = [f"EBPCLI7000{number:02}" for number in range(20)]
CREATED = 3000
KEPT_OUTCOMES = f"--outcome_retention={OUTCOME_RETENTION}"

Answer = tuple[int, "str | None", "str | None", bytes]


def answer(service: Service, request: str) -> Answer:
    status, headers, body = service.request("GET", request)
    return status, headers.get("ETag"), headers.get("X-Total-Count"), body


def create(service: Service, number: int) -> tuple[str, str, dict[str, object]]:
    """One of CREATED beneficiaries. Returns the request, to send it again."""
    path = f"/v1/clients/{CLIENTS[number % len(CLIENTS)]}/beneficiaries"
    body: dict[str, object] = {"name": f"Moved {number} Ltd", "type": "business", "email_notification": False,
                               "aliases": [f"moved-{number}"]}
    status, _, text = service.request("POST", path, {"Idempotency-Key": f"move-{number}", "Prefer": "wait=60"},
                                      json.dumps(body))
    if status != 201:
        raise AssertionError(f"{status} {text.decode()}")
    if number % 7 == 0:
        one = f"/v1/beneficiaries/{json.loads(text)['id']}"
        status, _, text = service.request("PATCH", one, {"If-Match": "*"}, json.dumps({"name": f"Renamed {number}"}))
        if status not in (200, 202):
            raise AssertionError(f"{status} {text.decode()}")
    return path, f"move-{number}", body


def requests_for(service: Service, clients: list[str]) -> list[str]:
    """Every list, every page as the old system gives it, and every beneficiary."""
    requests = []
    for client in clients:
        path: str | None = f"/v1/clients/{client}/beneficiaries?limit=200"
        while path:
            requests.append(path)
            page = json.loads(service.request("GET", path)[2])
            requests += [f"/v1/beneficiaries/{item['id']}" for item in page["items"]]
            cursor = page["next_cursor"]
            path = f"/v1/clients/{client}/beneficiaries?limit=200&cursor={cursor}" if cursor else None
        requests += [f"/client/beneficiaries?client_id={client}&page={page}&page_size=50" for page in (1, 2, 3, 4)]
    return requests


class ImportTest(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="daybook-import-")
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)
        self.brokers = Cluster(self.directory / "kafka", brokers=1)
        self.addCleanup(self.brokers.end)
        self.brokers.start()

    def flags(self, topic: str) -> list[str]:
        return [f"--cluster={topic}", "--cluster_replication=1", f"--kafka_brokers={self.brokers.bootstrap}",
                "--cluster_retention=forever", KEPT_OUTCOMES]

    def command(self, topic: str, old: pathlib.Path) -> list[str]:
        return [BINARY, f"--cluster_import={old}", f"--data_dir={self.directory / 'first'}", *self.flags(topic)]

    def move(self, topic: str, old: pathlib.Path, *flags: str) -> None:
        command = [*self.command(topic, old), *flags]
        done = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(done.returncode, 0, done.stderr[-3000:])

    def assert_same_answers(self, topic: str, answers: dict[str, Answer]) -> list[Service]:
        """Of two instances: the first goes on with what the import has left, the second begins with nothing."""
        services = [self.start(name, topic) for name in ("first", "second")]
        services[1].wait_line("this new instance has copied the data of another one")
        for service in services:
            different = [request for request, then in answers.items() if answer(service, request) != then]
            shown = [(request, answers[request], answer(service, request)) for request in different[:2]]
            self.assertEqual(shown, [], data_fault(f"{len(different)} of {len(answers)} answers differ after the move"))
        return services

    def test_kept_data_answers_as_before(self) -> None:
        with tarfile.open(PROMISE / "kept" / "one-process/data.tar.gz") as data:
            data.extractall(self.directory / "old")
        requests = [then["request"] for then in lines_of("one-process/answers.ndjson.gz")]
        with Service(BINARY, str(self.directory / "old"), KEPT_OUTCOMES) as alone:
            answers = {request: answer(alone, request) for request in requests}
            self.assertEqual(alone.stop(), 0)
        self.move("kept.journal", self.directory / "old")
        services = self.assert_same_answers("kept.journal", answers)
        for then in lines_of("one-process/retries.ndjson.gz"):
            status, _, body = services[1].request("POST", then["request"], {"Idempotency-Key": then["key"]},
                                                  json.dumps(then["sent"]))
            self.assertEqual((status, json.loads(body)["id"][-36:]),
                             (then["status"], json.loads(then["body"])["id"][-36:]),
                             data_fault(f"{then['key']} is forgotten"))

    def test_an_interrupted_import_continues(self) -> None:
        with Service(BINARY, str(self.directory / "old")) as alone:
            with concurrent.futures.ThreadPoolExecutor(4) as threads:
                sent = list(threads.map(lambda number: create(alone, number), range(CREATED)))
            requests = requests_for(alone, CLIENTS)
            answers = {request: answer(alone, request) for request in requests}
            self.assertEqual(alone.stop(), 0)
        self.assertGreater(len(answers), CREATED)
        self.interrupt("fresh.journal")
        self.move("fresh.journal", self.directory / "old")
        services = self.assert_same_answers("fresh.journal", answers)
        for path, key, body in sent[::50]:
            status, _, text = services[1].request("POST", path, {"Idempotency-Key": key, "Prefer": "wait=60"},
                                                  json.dumps(body))
            self.assertIn(status, (200, 201), text)
        self.assertEqual({request: answer(services[1], request) for request in answers}, answers,
                         data_fault("a repeated request was carried out again"))

    def start(self, name: str, topic: str, *flags: str) -> Service:
        service = Service(BINARY, str(self.directory / name), *self.flags(topic), *flags)
        self.addCleanup(service.__exit__)
        return service

    def test_a_backup_of_an_instance(self) -> None:
        first = self.start("one", "new.journal")
        second = self.start("two", "new.journal")
        for number in range(100):
            create(first, number)
        answers = {request: answer(first, request) for request in requests_for(first, CLIENTS)}
        run_program(DAYBOOK, "backup", f"127.0.0.1:{second.ports['admin']}", str(self.directory / "backups"))
        for number in range(100, 150):
            create(first, number)
        later = {request: answer(first, request) for request in requests_for(first, CLIENTS)}
        self.assertEqual(second.stop(), 0)

        run_program(DAYBOOK, "restore", str(self.directory / "backups"), str(self.directory / "restored"))
        restored = self.start("restored", "new.journal", "--must_exist")
        self.assertEqual({request: answer(restored, request) for request in later}, later)

        backup = next((self.directory / "backups").iterdir())
        self.move("other.journal", backup, "--partitions=5")
        other = self.start("first", "other.journal")
        self.assertEqual({request: answer(other, request) for request in answers}, answers)

    def interrupt(self, topic: str) -> None:
        """Kills an import while it writes. No instance may take what is there for everything."""
        command = [*self.command(topic, self.directory / "old"), "--log_level=debug"]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
            assert process.stderr
            lines = []
            for line in process.stderr:
                lines.append(line)
                if "the journal is closed to instances" in line:
                    process.send_signal(signal.SIGKILL)
        self.assertEqual(process.returncode, -signal.SIGKILL, "".join(lines))
        refused = subprocess.run([BINARY, f"--data_dir={self.directory / 'early'}", *self.flags(topic)],
                                 capture_output=True, text=True, timeout=120, check=False)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("or was interrupted", refused.stderr)
        alone = run_program(BINARY, f"--data_dir={self.directory / 'first'}", "--admin_address=127.0.0.1:0", code=1)
        self.assertIn("holds an unfinished import", alone.stderr)


if __name__ == "__main__":
    BINARY, DAYBOOK = sys.argv.pop(1), sys.argv.pop(1)
    unittest.main()
