#!/usr/bin/env python3
"""With --copies, both holders of some partitions lose a read model in PostgreSQL. Usage: leaders_test.py WALLETS"""

import contextlib
import pathlib
import sys

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
from stack.base import scratch_folder
from stack.kafka_cluster import Cluster
from tests.system.postgres.wallets import Wallets, running_postgres
from tests.system.service import wait_for

WALLETS = 30
CAUSE = "work waits, because the leader lacks the read model balances.v1 and the read model totals.v1"


def check(start):
    instances = [start(number) for number in range(3)]
    capable = instances[2]  # the others keep surplus replicas
    wait_for(lambda: all(one.metric_values("cluster_owned_partitions") == [2] for one in instances), "all lead")
    wait_for(lambda: capable.metric_values("cluster_copies_here") == [4], "the replicas are spread")
    for number in (0, 1):
        assert instances[number].stop() == 0
        start(number, "--release=0")
    capable.wait_line(CAUSE)
    wait_for(lambda: CAUSE in capable.admin("GET", "/cluster")["summary"], "/cluster names the work")
    assert CAUSE in capable.request("GET", "/readyz?verbose", edge="admin")[2].decode()

    for wallet in range(WALLETS):
        capable.deposit(wallet, 1, wait=0)
    wait_for(lambda: capable.total() == "CATCHING_UP", "queries are refused while rows are missing", 10)
    total = wait_for(lambda: (found := capable.total()) != "CATCHING_UP" and found, "a replica moves early")
    assert total == WALLETS, total
    wait_for(lambda: capable.admin("GET", "/cluster")["well"], "no work waits")


def main():
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(scratch_folder("postgres-"))
        server = stack.enter_context(running_postgres(folder))
        kafka = Cluster(folder / "kafka", brokers=1, session_ms=30_000)
        stack.callback(kafka.end)
        flags = [f"--postgres_url={server.url()}", f"--kafka_brokers={kafka.start().bootstrap}", "--partitions=6",
                 "--cluster=wallets.journal", "--cluster_replication=1", "--cluster_session_timeout=2s", "--copies=2",
                 "--copies_move_after=1h"]
        check(lambda number, *more: stack.enter_context(Wallets(sys.argv[1], folder / f"data-{number}", *flags, *more)))


if __name__ == "__main__":
    main()
