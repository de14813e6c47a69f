"""Restarts and kills the connector while it works through a backlog of interleaved transactions, and counts the changes
that never reach the topics. A second replication slot says which changes there were. Daybook must end equal to BOS.

    connector_restarts.py BINARIES [--restarts 150] [--kills 20] [--without_plugin] [--seed N]

BINARIES: build/release/examples/beneficiary. --without_plugin shows what Debezium loses by itself, so the run fails.
"""

import argparse
import json
import pathlib
import random
import re
import subprocess
import sys
from collections import Counter
from collections.abc import Callable
from typing import Any

from stack import postgres, web
from stack.base import HOST, scratch_folder, wait_until
from stack.daybook import Service
from stack.stack import Stack
from tests.system.stack import arrival, live

LIMIT = 600  # seconds for anything that must happen
WRITERS = 4
BACKLOG = 2000  # transactions
# Each writer has its own beneficiaries. A tenth of the transactions change a primary key, and a tenth have a COPY.
TRANSACTION = r"""
\set pick random(0, 29)
\set kind random(0, 9)
BEGIN;
SELECT id AS owner FROM beneficiaries_beneficiary WHERE id % {writers} = :client_id ORDER BY id OFFSET :pick LIMIT 1
\gset
INSERT INTO beneficiaries_alias (beneficiary_id, alias) VALUES (:owner, 'load ' || txid_current());
DELETE FROM beneficiaries_alias WHERE id IN (
  SELECT id FROM beneficiaries_alias WHERE beneficiary_id = :owner ORDER BY id DESC OFFSET 3);
\if :kind = 0
UPDATE beneficiaries_alias SET id = DEFAULT WHERE beneficiary_id = :owner AND alias = 'load ' || txid_current();
\elif :kind = 1
COPY core_address ({columns}) FROM '{addresses}';
\endif
UPDATE beneficiaries_beneficiary SET name = 'load ' || txid_current() WHERE id = :owner;
COMMIT;
"""
DECODED = re.compile(r"^(\d+)\|table public\.(\w+): (\w+):(?: old-key: id\[\w+\]:(\d+) new-tuple:)? id\[\w+\]:(\d+)",
                     re.MULTILINE)
OPERATIONS = {"INSERT": "c", "UPDATE": "u", "DELETE": "d"}

Change = tuple[int, str, str, int]  # transaction, table, operation, primary key


class Run:
    def __init__(self, stack: Stack, seed: int) -> None:
        self.stack = stack
        self.source = stack.sources[0]
        self.rng = random.Random(seed)
        self.backlog_end = 0
        self.sql("SELECT pg_create_logical_replication_slot('witness', 'test_decoding')")
        columns = self.sql("SELECT string_agg(quote_ident(column_name), ',') FROM information_schema.columns "
                           "WHERE table_name = 'core_address' AND column_name <> 'id'").strip()
        addresses = stack.postgres.data / "addresses.tsv"
        self.sql(f"COPY (SELECT {columns} FROM core_address LIMIT 3) TO '{addresses}'")
        self.script = TRANSACTION.format(writers=WRITERS, columns=columns, addresses=addresses)

    def sql(self, text: str) -> str:
        return str(self.stack.postgres.sql(text, self.source.database))

    def ask(self, path: str, method: str = "GET") -> Any:
        answers: list[web.Answer] = []

        def is_answered() -> bool:
            answers[:] = [web.ask(f"{self.stack.connect.url}/connectors/{self.source.instance}/{path}", method)]
            return 200 <= answers[0].status < 300

        assert wait_until(is_answered, LIMIT, 0.5), f"{method} {path}: {answers[0]}"
        return json.loads(answers[0].body or "null")

    def stored_lsn(self) -> int:
        return max((int(one["offset"].get("lsn_commit", 0)) for one in self.ask("offsets")["offsets"]), default=0)

    def write_backlog(self) -> None:
        self.ask("pause", "PUT")
        subprocess.run([postgres.BINARIES / "pgbench", "--no-vacuum", f"--client={WRITERS}", "--file=-",
                        f"--transactions={BACKLOG // WRITERS}", f"--random-seed={self.rng.randrange(1 << 31)}",
                        f"--host={HOST}", f"--port={self.stack.postgres.port}", f"--username={postgres.USER}",
                        self.source.database], input=self.script, text=True, stdout=subprocess.DEVNULL, check=True)
        self.backlog_end = int(self.sql("SELECT pg_current_wal_lsn() - '0/0'"))
        self.sql("CHECKPOINT")  # the slot can advance, so a restart decodes less
        self.ask("resume", "PUT")

    def restart_task(self) -> None:
        def streams() -> int:
            return int(self.stack.connect.said().count("Processing messages"))

        before = streams()
        self.ask("tasks/0/restart", "POST")
        assert wait_until(lambda: streams() > before, LIMIT), "the task does not stream again"

    def kill_worker(self) -> None:
        self.stack.connect.stop(clean=False)
        self.stack.connect.start()

    def interrupt(self, stop: Callable[[], None], wanted: int) -> None:
        """Only stops inside a backlog count. The connector makes progress between two of them."""
        done, resumed = 0, self.backlog_end
        while done < wanted:
            if resumed >= self.backlog_end:
                self.write_backlog()
                resumed = self.stored_lsn()
            if stop == self.kill_worker:  # a killed worker stores no offset at its end
                assert wait_until(lambda before=resumed: self.stored_lsn() > before, LIMIT, 0.1), "it makes no progress"
            stop()
            found = re.findall(r"restart position for last commit LSN 'LSN\{(\w+)/(\w+)\}'", self.stack.connect.said())
            before, resumed = resumed, (int(found[-1][0], 16) << 32) + int(found[-1][1], 16)
            if before < resumed < self.backlog_end:
                done += 1
                print(f"{stop.__name__}: {done} of {wanted}", file=sys.stderr, flush=True)

    def committed(self) -> set[Change]:
        """Since the last call."""
        changes: set[Change] = set()
        decoded = self.sql("SELECT xid, data FROM pg_logical_slot_get_changes('witness', NULL, NULL)")
        for transaction, table, operation, old_key, key in DECODED.findall(decoded):
            parts = [("d", old_key), ("c", key)] if old_key else [(OPERATIONS[operation], key)]
            changes.update((int(transaction), table, letter, int(number)) for letter, number in parts)
        return changes

    def losses(self, what: str) -> list[str]:
        committed, sent, ends = self.committed(), set(), set()
        for record in arrival.everything(self.stack, self.source, LIMIT):
            value = json.loads(record["value"] or "{}")
            if value.get("status") == "END":
                ends.add((int(value["id"].partition(":")[0]), value["event_count"]))
            elif value.get("op") in OPERATIONS.values():
                source = value["source"]
                sent.add((source["txId"], source["table"], value["op"], json.loads(record["key"])["id"]))
        sizes, lost = Counter(change[0] for change in committed), sorted(committed - sent)
        assert len(sizes) >= BACKLOG, "the second slot does not show the backlog"
        print(f"{what}: lost {len(lost)} of {len(committed)} changes, in {len({change[0] for change in lost})} of "
              f"{len(sizes)} transactions", flush=True)
        return [*(f"{what}: lost {change}" for change in lost),
                *(f"{what}: no END counts the {size} changes of {one}" for one, size in set(sizes.items()) - ends)]

    def differences(self, binaries: pathlib.Path) -> list[str]:
        flags = {"bos": f"{self.source.instance}:{self.source.prefix}", "kafka_brokers": self.stack.kafka.bootstrap,
                 "kafka_connect": "none"}
        service = Service(self.stack.directory / "beneficiary", "beneficiary", binaries / "beneficiary", lambda: flags,
                          ("http", "grpc", "admin"))
        try:
            found = live.differences_that_stay(self.stack, service.start().address("http"), 120)
            live.wait_for_gateways([service], LIMIT)
            listed = json.loads(service.admin("/incomplete-transactions")[1])["transactions"]
            return [*(f"Daybook differs from BOS in {len(places)} places: {name}" for name, places in found.items()),
                    *(f"the gateway reports an incomplete transaction: {one}" for one in listed)]
        finally:
            service.stop()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", type=pathlib.Path)
    parser.add_argument("--restarts", type=int, default=150, help="of the task, through the REST API (default: 150)")
    parser.add_argument("--kills", type=int, default=20, help="of the worker, with SIGKILL (default: 20)")
    parser.add_argument("--without_plugin", action="store_true")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    arguments = parser.parse_args()
    print(f"seed {arguments.seed}", file=sys.stderr, flush=True)
    # Small batches let one backlog last for many stops.
    extra = {"max.batch.size": "50", "max.queue.size": "100"} | ({"transforms": ""} if arguments.without_plugin else {})
    problems = []
    with scratch_folder("connector-restarts-") as directory:
        with Stack(directory / "stack", extra=extra) as stack:
            run = Run(stack.up(), arguments.seed)
            for stop, wanted in ((run.restart_task, arguments.restarts), (run.kill_worker, arguments.kills)):
                if wanted:
                    run.interrupt(stop, wanted)
                    problems += run.losses(f"{stop.__name__}, {wanted} times")
            problems += run.differences(arguments.binaries)
    print("\n".join([*problems, f"{len(problems)} problems"]))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
