"""Records three killed instances of `beneficiary` that publish: the directory of one, and that of their broker."""

import concurrent.futures
import contextlib
import json
import pathlib
import tempfile

from stack import records
from tests.repo.promise import kept, kept_cluster_test
from tests.repo.promise.recorders import files
from tests.system.service import Service, wait_for

REQUESTS = "0.4.0/embedded/retries.ndjson.gz"


def create_forty(instances):
    for number, then in enumerate(kept.lines_of(REQUESTS)):
        status, _, body = instances[number % len(instances)].request(
            "POST", then["request"], {"Idempotency-Key": then["key"]}, json.dumps(then["sent"]))
        assert status == 202, body
        yield then | {"body": json.dumps(json.loads(body) | {"pending": []})}  # the read models catch up


def fill(instances, broker, out):
    def published():
        return records.read(["--bootstrap", broker.bootstrap, "--read-committed", r"^.*\.events\.v1"])

    def page():
        return json.loads(instances[0].request("GET", "/events?wait=0")[2])

    retries = list(create_forty(instances))
    outcomes = [json.loads(then["body"]) for then in retries]
    paths = [outcome["resource"] for outcome in outcomes]
    subjects = {f"beneficiary/{path.rpartition('/')[2]}" for path in paths}
    wait_for(lambda: subjects <= {dict(one["headers"])["ce_subject"] for one in published()}, "all is published")
    wait_for(lambda: subjects <= {event["subject"] for event in page()["events"]}, "the first instance has all events")
    lists = sorted({f"{then['request']}?limit={limit}" for then in retries for limit in (1, 3, 200)})
    files.write_answers(out, instances[0], [*paths, *lists])
    files.write_lines(out / "retries.ndjson.gz", retries)
    files.write_lines(out / "published.ndjson.gz", published())
    files.write_facts(out, first_id=paths[0].rpartition("/")[2], token=outcomes[0]["consistency_token"],
                      cursor=page()["cursor"])


def record(work, out, program):
    with files.broker(work / "kafka") as broker, contextlib.ExitStack() as running:
        def start(name):
            return running.enter_context(Service(program, work / name, *kept_cluster_test.FLAGS,
                                                 *kept_cluster_test.PUBLISHING, f"--kafka_brokers={broker.bootstrap}"))

        with concurrent.futures.ThreadPoolExecutor() as pool:
            instances = list(pool.map(start, ("data", "second", "third")))
        wait_for(lambda: kept.is_settled(instances, 4), "each instance leads a partition")
        fill(instances, broker, out)
    files.pack(out / "data.tar.xz", work / "data")
    files.pack(out / "kafka.tar.xz", work / "kafka")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="daybook-kept-") as folder:
        record(pathlib.Path(folder), *files.arguments("BENEFICIARY"))
