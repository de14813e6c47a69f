"""Accounts go through validation and sagas while the service and the legacy applications are killed.

The partner is slow, down or refusing. Each of its steps must take effect once or be compensated, and the legacy
applications must end equal to the service. The seed repeats the clients' choices, but not the timing.
"""

import argparse
import collections
import concurrent.futures
import pathlib
import random
import re
import tempfile
import time

from examples.accounts.demo.client import Client
from examples.accounts.demo.deployment import TIMEOUT_S, Deployment, enter_environment
from examples.accounts.demo.partner import Faults
from stack import process
from stack.base import wait_until
from tests.data_fault import data_fault
from tests.system.accounts import checks, workload

ERRATIC = Faults(down=0.08, slow=0.08, refusing=0.08)
# The retention's timers wait for years.
PENDING = re.compile(r"^\w*process_(?:\w+_waiting|deadlines(?!.*retention))\{.*\} (\S+)$", re.MULTILINE)


class Run:
    def __init__(self, deployment, pool, seed):
        self.deployment = deployment
        self.partner = deployment.partner
        self.pool = pool
        self.seed = seed
        self.rng = random.Random(seed)
        self.addresses = [instance.http for instance in deployment.instances]
        self.scripts = []
        self.acknowledged = []

    def unfinished(self):
        return sum(not script.done() for script in self.scripts)

    def wait(self, condition, what):
        assert wait_until(condition, TIMEOUT_S, step=0.01), f"not true after {TIMEOUT_S} s: {what}"

    def wait_for_more(self, count, more, what):
        goal = count() + more
        self.wait(lambda: count() >= goal or not self.unfinished(), what)

    def load_and_kill(self, accounts, kills):
        """Each kill has its own share of the accounts, so that all kills happen under load."""
        share = -(-accounts // kills)
        for kill in range(kills):
            self.wait(lambda: self.unfinished() <= 2 * share, "the clients make progress")
            self.scripts += [self.pool.submit(workload.use_account, self.addresses, n, self.seed, self.acknowledged)
                             for n in range(kill, accounts, kills)]
            self.partner.faults = ERRATIC
            self.wait_for_more(lambda: self.partner.counts["requests"], self.rng.randint(1, 3 * share), "calls arrive")
            if kill % 4 == 1:
                self.partner.faults = Faults(down=1)  # until the service has restarted
            self.kill_and_restart()
            self.partner.faults = ERRATIC
        self.wait(lambda: self.unfinished() <= share // 2, "the clients make progress")
        self.partner.faults = Faults()
        return [script.result() for script in self.scripts]

    def kill_and_restart(self):
        instance, legacy = self.rng.choice(self.deployment.instances), self.rng.choice(self.deployment.legacies)
        for program in (instance, legacy):
            program.check()
            program.kill()
        legacy.start()
        if len(self.addresses) > 1 and self.partner.faults == ERRATIC:
            self.wait_for_more(lambda: len(self.acknowledged), 5, "the other instances take over")
        instance.start()
        instance.wait_ready()

    def sagas_are_idle(self):
        for instance in self.deployment.instances:
            pending = PENDING.findall(instance.admin_page("/metrics") or "")
            if not pending or any(map(float, pending)):
                return False
        return True

    def compare(self, expectations, address):
        """Waits until this instance, the partner and the copies agree. Returns the accounts."""
        client = Client([address], "test", "*")
        deadline = time.monotonic() + TIMEOUT_S
        while True:
            self.wait(self.sagas_are_idle, "the sagas finish")
            accounts, records = client.accounts(), self.partner.records()
            copies = {legacy.source: legacy.rows() for legacy in self.deployment.legacies}
            faults = checks.find_faults(expectations, accounts, records, copies)
            if not faults:
                checks.check_that_faults_are_found(expectations, accounts, records)
                return accounts
            if time.monotonic() > deadline:
                is_behind = all(fault.startswith("the copy") for fault in faults) and any(
                    events_in(rows) < events_in(accounts) for rows in copies.values())
                report = "\n".join(faults[:10])
                raise AssertionError(f"a copy is still behind: {report}" if is_behind else data_fault(report))
            time.sleep(0.1)


def events_in(accounts):
    return sum(account["version"] for account in accounts.values())


def run(arguments, deployment):
    pool = concurrent.futures.ThreadPoolExecutor(max_workers=64)
    deployment.callback(pool.shutdown, wait=False, cancel_futures=True)
    test = Run(deployment, pool, arguments.seed)
    expectations = test.load_and_kill(arguments.accounts, arguments.kills)
    for address in test.addresses:
        accounts = test.compare(expectations, address)
    counts = deployment.partner.counts
    print(f"{len(accounts)} accounts with {events_in(accounts)} events, after {arguments.kills} kills:",
          dict(collections.Counter(account["status"] for account in accounts.values())))
    print(f"the partner: {dict(counts)}")
    print(f"equal to the service: the copies by {' and '.join(legacy.source for legacy in deployment.legacies)}")
    assert all(counts[fault] for fault in ("down", "slow", "refusing", "repeated")), "use more accounts"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=pathlib.Path, help="the program accounts")
    parser.add_argument("--accounts", type=int, default=60)
    parser.add_argument("--kills", type=int, default=4, help="of an instance and of a legacy application")
    parser.add_argument("--instances", type=int, choices=(1, 3), default=1, help="3 runs a cluster, with Kafka")
    parser.add_argument("--kafka", action="store_true", help="publish to Kafka, and follow the topic too")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31))
    arguments = parser.parse_args()
    if not 1 <= arguments.kills <= arguments.accounts:
        parser.error("--kills must be from 1 to the number of accounts")
    enter_environment()
    print(f"seed {arguments.seed}", flush=True)
    with tempfile.TemporaryDirectory(prefix="daybook-accounts-") as folder, Deployment() as deployment:
        try:
            run(arguments, deployment.start(arguments.binary, pathlib.Path(folder), instances=arguments.instances,
                                            kafka=arguments.kafka, seed=arguments.seed))
        except Exception:
            for log in sorted(pathlib.Path(folder).glob("*.log")):
                print(f"--- {log.name}\n{process.tail(log, 30)}", flush=True)
            raise


if __name__ == "__main__":
    main()
