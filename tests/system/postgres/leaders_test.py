"""Leaders lose a read model in PostgreSQL, or their link to the server, or change their fold or statements.

Usage: leaders_test.py WALLETS
"""

import contextlib
import struct
import sys

from stack.base import scratch_folder
from stack.kafka_cluster import Cluster
from tests.system.postgres.wallets import WRITERS, Wallets, running_postgres
from tests.system.random.machine import Machine
from tests.system.service import wait_for

WALLETS = 30
ENTRIES = "wallets_totals_v1.entry"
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


def check_lost_partitions(start):
    *lost, survivor = instances = [start(f"lost-{number}") for number in range(3)]
    wait_for(lambda: all(one.metric_values("cluster_owned_partitions") == [2] for one in instances), "all lead")
    wait_for(lambda: survivor.metric_values("cluster_copies_here") == [4], "the replicas are spread")
    survivor.deposit(0, 1)
    wait_for(lambda: survivor.total() == 1, "the tables have all events")
    for one in lost:
        one.process.kill()
    wait_for(lambda: survivor.total() == "PARTITION_UNAVAILABLE", "a query needs all partitions")


def epochs(instance):
    return [partition["epoch"] for partition in instance.admin("GET", "/cluster")["partitions"]]


def check_handover(start, server, machine):
    machine.intercept(server.port)
    (proxy,) = struct.unpack_from("H", machine.file.read_bytes(), 2 * (2 + server.port))
    sound = start("sound")
    cut_off = start("cut", "--postgres_url=" + server.url("handover").replace(f":{server.port}/", f":{proxy}/"))
    wait_for(lambda: all(one.metric_values("cluster_owned_partitions") == [3] for one in (sound, cut_off)), "both lead")
    for wallet in range(WALLETS):
        sound.deposit(wallet, 1)

    before = epochs(sound)
    server.sql(f"CREATE RULE slow AS ON INSERT TO {ENTRIES} DO ALSO SELECT pg_sleep(8)", "handover")
    assert sound.total(sound.deposit("slow", 1)) == WALLETS + 1
    assert epochs(sound) == before, "a slow statement has moved a partition"
    server.sql(f"DROP RULE slow ON {ENTRIES}", "handover")

    with server.session("handover") as run:
        run("BEGIN; LOCK wallets_totals_v1.total IN SHARE MODE")
        for wallet in range(WALLETS):
            sound.deposit(wallet, 1, wait=0)
        blocked = f"SELECT count(*) FROM {WRITERS} AND wait_event_type = 'Lock'"
        wait_for(lambda: server.sql(blocked, "handover").strip() == "2", "both writers are inside a transaction")
        with machine.cut([server.port]):
            run("COMMIT")
            wait_for(lambda: sound.total() == 2 * WALLETS + 1, "the other holder takes over")
    assert cut_off.wait_caught_up().total() == 2 * WALLETS + 1


def check_rollout(start, server, name, cause, *changes):
    def cents():
        return server.sql("SELECT cents, count(*) FROM wallets_balances_v1.wallet GROUP BY 1", name).strip()

    old = start(f"old-{name}").wait_caught_up()
    new = start(f"new-{name}", *changes)
    new.wait_model("balances.v1", "waiting", cause)
    wait_for(lambda: new.metric_values("cluster_owned_partitions") == [3], "both lead")
    for wallet in range(WALLETS):
        new.deposit(wallet, 1, wait=0)
    wait_for(lambda: cents() == f"1|{WALLETS}", "the old release writes all partitions")
    assert (old.first_served(0), new.cents(0)) == (1, "CATCHING_UP")
    assert old.stop() == 0
    assert (new.first_served(0), cents()) == (2, f"2|{WALLETS}")
    assert (old.rebuilds(), new.rebuilds()) == (0, 1)

    old = start(f"old-{name}")
    old.wait_model("balances.v1", "waiting", cause)
    assert (old.cents(0), new.cents(0)) == ("CATCHING_UP", 2)
    assert new.stop() == 0
    assert (old.first_served(0), cents()) == (1, f"1|{WALLETS}")


def main():
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(scratch_folder("postgres-"))
        server = stack.enter_context(running_postgres(folder))
        kafka = Cluster(folder / "kafka", brokers=1, session_ms=30_000)
        stack.callback(kafka.end)
        flags = [f"--postgres_url={server.url()}", f"--kafka_brokers={kafka.start().bootstrap}", "--partitions=6",
                 "--cluster=wallets.journal", "--cluster_replication=1", "--cluster_session_timeout=2s", "--copies=2",
                 "--copies_move_after=1h"]

        def start(name, *more):
            return instances.enter_context(Wallets(sys.argv[1], folder / f"data-{name}", *flags, *more))

        with contextlib.ExitStack() as instances:
            check(start)
        server.ensure_database("lost")
        flags += ["--cluster=lost.journal", f"--postgres_url={server.url('lost')}"]
        with contextlib.ExitStack() as instances:
            check_lost_partitions(start)
        server.ensure_database("handover")
        flags += ["--cluster=handover.journal", f"--postgres_url={server.url('handover')}"]
        with contextlib.closing(Machine(folder / "machine")) as machine, contextlib.ExitStack() as instances:
            check_handover(start, server, machine)
        # Without the statement, an instance writes no hashes, like one of release 0.5.0.
        for name, *more in (("fold", "fold version", "--doubles", "--raised"), ("hashes", "statements", "--statement")):
            server.ensure_database(name)
            flags += [f"--cluster={name}.journal", f"--postgres_url={server.url(name)}"]
            with contextlib.ExitStack() as instances:
                check_rollout(start, server, name, *more)


if __name__ == "__main__":
    main()
