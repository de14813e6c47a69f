"""Money is conserved while a cluster with --copies=2 changes its size, on a real broker and PostgreSQL.

instances   grows from three to six instances and shrinks again, under load and with kills
partitions  imports into four partitions while transfers are open: from one that Clearing books, or from two with shares

The cluster books its transfers atomically.
"""

import argparse
import json
import random
import signal
import subprocess
from collections.abc import Sequence

from stack.base import scratch_folder
from stack.kafka_cluster import Cluster
from stack.postgres import Postgres
from tests.system.postgres.wallets import running_postgres
from tests.system.service import run_program, wait_for
from tests.system.transfers.switch_cluster import Switch

LEDGER = "transfers_ledger_v2"


def change_instances(switch: Switch, given: argparse.Namespace) -> None:
    rng = random.Random(given.seed)

    def crash_one() -> None:
        switch.await_commits(rng.randint(1, 60))
        number = rng.choice(sorted(switch.running))
        print(f"killing and restarting instance {number}", flush=True)
        switch.running.pop(number).kill()
        switch.start(number)

    switch.start(0, 1, 2)
    switch.await_balance()
    with switch.audited_load(given.witness, given.seed, given.rate):
        for _ in range(given.rounds):
            switch.await_commits(100)
            switch.start(3, 4, 5)
            crash_one()
            switch.await_balance()
            switch.await_commits(50)
            stopped, *killed = rng.sample((3, 4, 5), 3)
            print(f"stopping instance {stopped}, and killing {killed}", flush=True)
            switch.stop(stopped)
            for number in killed:  # without a pause, so a partition can lose both replicas
                switch.running.pop(number).kill()
            crash_one()
            switch.await_balance()
        switch.await_commits(50)


def try_import(switch: Switch, source: Sequence[str]) -> bool:
    """Stops the single instance and imports it. Starts it again if a transfer has expired just before the stop."""
    wait_for(lambda: switch.values("process_inputs_waiting") == [0], "no input is pending")
    switch.stop(0)
    argv = [switch.program, f"--cluster_import={switch.folder / 'alone'}", f"--data_dir={switch.folder / '0'}",
            *switch.journal]
    done = subprocess.run(argv, capture_output=True, text=True, timeout=300, check=False)
    if "has not handled" in done.stderr:
        switch.start_alone(*source)
        return False
    assert done.returncode == 0 and "estimated_seconds" in done.stderr, done.stderr
    run_program(*argv)  # a repeated import finds the same bytes
    return True


def change_partitions(switch: Switch, database: Postgres, given: argparse.Namespace) -> None:
    def open_transfers() -> int:
        return int(database.sql(f"SELECT count(*) FROM {LEDGER}.transfer WHERE phase = 'RESERVED' "
                                "AND (terms->>'expires_at_us')::bigint / 1e6 > extract(epoch FROM now()) + 60"))

    def freeze_with_open_transfers() -> bool:
        banks.send_signal(signal.SIGCONT)
        switch.await_commits(300)
        banks.send_signal(signal.SIGSTOP)
        wait_for(lambda: switch.values("projection_lag_events") == [0], "the ledger has caught up")
        return open_transfers() >= 5

    account = json.dumps({"net_debit_cap": "1.00", "endpoint": "127.0.0.1:1"})
    has_shares = given.source == "shares" if given.source else given.seed % 2 == 0
    source = ("--partitions=2", "--atomic_transfers") if has_shares else ()
    token = switch.start_alone(*source).request("PUT", "/accounts/idle.USD", body=account)[1]["Consistency-Token"]
    with switch.audited_load(given.witness, given.seed, 10 * given.rate) as banks:
        wait_for(freeze_with_open_transfers, "transfers are open")
        wait_for(lambda: try_import(switch, source), "the import succeeds")
        print(f"imported with {open_transfers()} open transfers", flush=True)
        switch.start(0, 1, 2)
        switch.await_balance()
        for service in switch.running.values():
            status, _, body = service.request("GET", "/accounts", {"Consistency-Token": token})
            assert status == 400 and b"consistency-token-lost" in body, body
            assert service.request("GET", "/ledger")[0] == 503, "the old tables do not fit the new partitions"
        database.sql(f"DROP SCHEMA {LEDGER} CASCADE")
        banks.send_signal(signal.SIGCONT)
        switch.await_commits(300)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("service")
    parser.add_argument("witness")
    parser.add_argument("change", choices=("instances", "partitions"))
    parser.add_argument("--source", choices=("clearing", "shares"), help="of the import (default: chosen by the seed)")
    parser.add_argument("--rounds", type=int, default=1, help="of growing and shrinking")
    parser.add_argument("--rate", type=int, default=40, help="transfers per second")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    given = parser.parse_args()
    print(f"seed {given.seed}", flush=True)
    with scratch_folder("transfers-resizing-") as folder, running_postgres(folder) as database:
        brokers = Cluster(folder / "kafka", brokers=1, session_ms=30000)
        try:
            partitions = 6 if given.change == "instances" else 4
            with Switch(given.service, folder, brokers.start().bootstrap, partitions,
                        f"--postgres_url={database.url()}") as switch:
                if given.change == "instances":
                    change_instances(switch, given)
                else:
                    change_partitions(switch, database, given)
        finally:
            brokers.end()


if __name__ == "__main__":
    main()
