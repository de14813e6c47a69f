#!/usr/bin/env python3
"""Kills the service and PostgreSQL under load, and freezes a cluster's leaders inside their transactions.

The tables and the running total must end equal to a replay of the log, and to what the clients were told. A read with a
token must show its write, and no snapshot may hold half of a payment. The seed repeats the choices, but not the timing.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import http.client
import pathlib
import random
import signal
import sys
import uuid

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
from stack.base import free_ports, scratch_folder, wait_until
from stack.kafka_cluster import Cluster
from tests.data_fault import data_fault
from tests.system.postgres.wallets import WRITERS, Wallets, kill_postgres, running_postgres
from tests.system.service import wait_for

GROUPS = "abcdefghijkl"  # the wallets of a group share a partition
WALLETS = [f"{group}{number}" for group in GROUPS for number in range(5)]
CLIENTS = 4
UNIT = 1000  # deposits are multiples of it, and payments are smaller


class Run(contextlib.ExitStack):
    def __init__(self, options, folder, server):
        super().__init__()
        self.options, self.folder, self.server = options, folder, server
        self.rng = random.Random(options.seed)
        self.flags = [[f"--postgres_url={server.url()}", "--partitions=4"] for _ in range(options.instances)]
        self.instances = {}  # without a frozen or killed one
        self.acknowledged = []  # (wallet, cents)
        self.clients = []
        self.is_ending = False
        self.counts = collections.Counter()

    def start(self):
        if self.options.instances > 1:
            kafka = Cluster(self.folder / "kafka", brokers=1, session_ms=30_000)
            self.callback(kafka.end)
            brokers = kafka.start().bootstrap
            for flags, port in zip(self.flags, free_ports(len(self.flags)), strict=True):
                flags.extend([f"--kafka_brokers={brokers}", "--cluster=wallets.journal", "--cluster_replication=1",
                              f"--cluster_address=127.0.0.1:{port}", "--cluster_session_timeout=2s"])
                if self.options.copies:
                    flags.append(f"--copies={self.options.copies}")
        for number in range(self.options.instances):
            self.start_instance(number)
        self.instances[0].wait_caught_up()
        pool = self.enter_context(concurrent.futures.ThreadPoolExecutor(CLIENTS))
        self.callback(setattr, self, "is_ending", True)
        self.clients = [pool.submit(self.work, random.Random(self.rng.random())) for _ in range(CLIENTS)]

    def start_instance(self, number):
        self.instances[number] = self.enter_context(
            Wallets(self.options.binary, self.folder / f"data-{number}", *self.flags[number], until=Wallets.SERVING))

    def at_any_instance(self, request):
        with contextlib.suppress(OSError, http.client.HTTPException):
            if instances := list(self.instances.values()):
                return request(random.choice(instances))
        return None

    def send(self, wallet, verb, body):
        """Returns the token and the revision."""
        key = str(uuid.uuid4())

        def attempt(instance):
            status, token, outcome = instance.send(wallet, verb, body, wait=0, key=key, timeout=2)
            assert status < 300 or status >= 500, outcome
            return status < 300 and (token, outcome["version"])

        return wait_for(lambda: self.at_any_instance(attempt), "the command succeeds")

    def work(self, rng):
        while not self.is_ending:
            group = rng.choice(GROUPS)
            wallet, other = rng.sample([one for one in WALLETS if one.startswith(group)], 2)
            cents = rng.randrange(1, UNIT)
            if rng.random() < 0.5:
                written = self.send(wallet, "pay", {"to": other, "cents": cents})
                self.acknowledged.extend([(wallet, -cents), (other, cents)])
            else:
                written = self.send(wallet, "deposit", {"cents": cents * UNIT})
                self.acknowledged.append((wallet, cents * UNIT))
            if rng.random() < 0.05:
                self.check_reads(wallet, *written)

    def check_reads(self, wallet, token, revision):
        row = self.at_any_instance(lambda one: one.get(f"/wallet?id={wallet}", token, timeout=0.3))
        if isinstance(row, dict):
            assert row["version"] >= revision, data_fault(f"a read with a token lacks revision {revision}: {row}")
            self.counts["reads with a token"] += 1
        total = self.at_any_instance(lambda one: one.get("/total", timeout=0.3))
        assert not isinstance(total, dict) or total["cents"] % UNIT == 0, data_fault("half of a payment is visible")

    def await_commands(self):
        goal = len(self.acknowledged) + self.rng.randrange(30, 200)
        wait_for(lambda: len(self.acknowledged) >= goal or any(one.done() and one.result() for one in self.clients),
                 "commands continue")

    def await_tables(self):
        self.await_commands()
        goal = len(self.acknowledged)
        counts = "SELECT least(deposits, (SELECT coalesce(sum(version), 0) FROM wallet)) FROM total"
        wait_for(lambda: self.rows(counts)[0][0] >= goal, "the tables follow")

    def rows(self, query):
        lines = self.server.sql(f"SET search_path = wallets_balances_v1, wallets_totals_v1; {query}").splitlines()
        return sorted(tuple(cell if cell in WALLETS else int(cell) for cell in line.split("|")) for line in lines)

    def take_leader(self):
        def leaders():
            return [number for number, one in self.instances.items()
                    if len(self.instances) == 1 or sum(one.metric_values("cluster_owned_partitions"))]

        number = self.rng.choice(wait_for(leaders, "an instance leads"))
        return number, self.instances.pop(number)

    def kill_service(self):
        number, leader = self.take_leader()
        leader.kill()
        self.start_instance(number)

    def kill_database(self):
        kill_postgres(self.server)
        self.await_commands()
        self.server.start()

    def freeze_leader(self):
        number, leader = self.take_leader()
        # The lock holds each leader inside a transaction, which the frozen one then keeps open.
        with self.server.session("postgres") as run:
            run("BEGIN; LOCK wallets_totals_v1.entry")
            wait_until(lambda: len(self.rows(f"SELECT pid FROM {WRITERS} AND wait_event_type = 'Lock'")) >= 3, 1.5)
            leader.process.send_signal(signal.SIGSTOP)
        self.await_tables()
        self.await_tables()
        leader.process.send_signal(signal.SIGCONT)
        self.instances[number] = leader

    def replay(self):
        """Returns (wallet, revision, cents) for each event in the log."""
        events = []
        for wallet in sorted({wallet for wallet, _ in self.acknowledged}):
            cursor = ""
            while cursor is not None:
                target = f"/wallets/{wallet}/history?limit=200" + (cursor and f"&cursor={cursor}")
                page = wait_for(lambda at=target: isinstance(got := self.instances[0].get(at), dict) and got, target)
                events += [(wallet, item["revision"], item["event"]["cents"]) for item in page["items"]]
                cursor = page["next_cursor"]
        return events

    def check(self):
        self.is_ending = True
        for client in self.clients:
            client.result()
        for instance in self.instances.values():
            wait_for(lambda at=instance: all(one["position"] >= len(self.acknowledged) for one in at.models().values()),
                     "each instance shows every event")
        events = self.replay()
        stored = sorted((wallet, cents) for wallet, _, cents in events)
        assert stored == sorted(self.acknowledged), data_fault("the log differs from the acknowledged commands")
        states = {}
        for wallet, revision, cents in events:
            states[wallet] = (wallet, revision, states.get(wallet, (0, 0, 0))[2] + cents)
        expected = {"SELECT id, version, cents FROM wallet": list(states.values()), "TABLE entry": events,
                    "TABLE total": [(sum(cents for _, cents in stored), len(events))]}
        for query, rows in expected.items():
            assert self.rows(query) == rows, data_fault(f"{query} differs from a replay")
        self.counts["stalled sessions ended"] = self.server.log.read_text("utf-8").count("administrator command")
        print(f"{len(events)} events equal a replay after", dict(self.counts))

    def run(self):
        self.start()
        kinds = [self.kill_service, self.kill_database] + [self.freeze_leader] * (self.options.instances > 1)
        faults = (kinds * self.options.faults)[:self.options.faults]
        self.rng.shuffle(faults)
        for fault in faults:
            self.await_tables()
            fault()
            self.counts[fault.__name__] += 1
        self.await_tables()
        self.check()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("--instances", type=int, choices=(1, 3), default=1, help="3 runs a cluster, with Kafka")
    parser.add_argument("--copies", type=int, help="replicas of each partition; by default, each instance has all")
    parser.add_argument("--faults", type=int, default=6)
    parser.add_argument("--seed", type=int, default=random.randrange(2**32))
    options = parser.parse_args()
    print(f"seed {options.seed}", flush=True)
    with scratch_folder("postgres-") as folder, running_postgres(folder) as server, Run(options, folder, server) as run:
        try:
            run.run()
        except BaseException:
            for number, instance in run.instances.items():
                print(f"instance {number}:\n{''.join(instance.lines[-20:])}")
            raise


if __name__ == "__main__":
    main()
