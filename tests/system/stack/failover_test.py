"""Three instances follow BOS, screen, write back and publish under load, while their leaders are killed and frozen.

BOS's changes must reach both query services during each fault. In the end, BOS's tables, every instance and both query
services are equal, and no accepted write is lost. A Kafka consumer and a Python subscriber have each received every
event once, in order per aggregate. The demo then runs on the same stack.

After a failure, the logs and data stay in build/failover-test-*.
"""

import argparse
import concurrent.futures
import contextlib
import io
import os
import pathlib
import random
import shutil
import signal
import statistics
import sys
import tempfile
import time
import types
import unittest
from collections.abc import Callable, Iterator
from typing import Any
from unittest import mock

from stack import cluster_demo, demo, web
from stack.base import say
from stack.daybook import Service
from stack.deployments import API_EDGES, addresses
from stack.stack import Stack
from tests import ROOT
from tests.data_fault import data_fault
from tests.system.stack import compare, deliveries, live, two_sides
from tests.system.stack.callers import Caller, World
from tests.system.stack.load import Load
from tests.system.stack.written import BOS, DAYBOOK, VALUE, Person

ARGUMENTS = argparse.Namespace()
TIMEOUT_SECONDS = 180
CALLERS = (BOS, DAYBOOK, DAYBOOK, DAYBOOK, DAYBOOK)
PROBES = 20  # beneficiaries that the callers leave alone, enough to cover most partitions
# These leave the callers' values alone, so that each accepted write can be traced. Changes to banks are left out too:
# each rescreens many beneficiaries, and BOS would fall ever further behind the write-backs.
BOS_OPERATIONS = "create,add_account,edit_regulatory,edit_client,touch"


class DeliveryCheckTest(unittest.TestCase):
    def test_every_kind_of_wrong_delivery_is_detected(self) -> None:
        first, second, third = log = [deliveries.Event("client/a", n, n, "Listed", b"x") for n in (1, 2, 3)]
        for received in ([first, third], [first, first, second], [second, first], [first._replace(data=b"y")]):
            self.assertTrue(deliveries.faults(log, received), received)
        self.assertEqual(deliveries.faults(log, [first, second]), [])
        self.assertEqual(deliveries.unmatched(log, [first, second]), [("client/a", 3)])
        self.assertEqual(deliveries.unmatched([first, second], log), [("client/a", 3)])


class FailoverTest(unittest.TestCase):
    def setUp(self) -> None:
        self.rng = random.Random(ARGUMENTS.seed)
        (ROOT / "build").mkdir(exist_ok=True)
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="failover-test-", dir=ROOT / "build"))
        self.directory.chmod(0o711)
        say(f"seed {ARGUMENTS.seed}, in {self.directory}")
        self.passed = False
        self.stack = Stack(self.directory / "stack", binaries=ARGUMENTS.binaries, cluster=3, traces=True,
                           log_partitions=ARGUMENTS.partitions)
        self.addCleanup(self.stop_stack)
        self.instances = self.stack.command_side
        direct = Service(self.stack.directory / "direct-query", "direct-query", self.instances[0].binary, lambda: {
            "queries_only": "true", "events_from": "command_side",
            "writes_address": addresses(self.instances, "writes")}, API_EDGES)
        self.consumer = deliveries.KafkaConsumer(self.stack.directory / "kafka-consumer", self.stack.kafka)
        self.stack.components += [(direct, self.instances), (self.consumer, self.instances)]
        self.queries = [self.stack.find("beneficiary-query"), direct]
        self.stack.up(clients=6, beneficiaries=PROBES + 30)
        self.bos = self.stack.bos[0]
        self.tables = (self.stack.postgres, self.bos.database)
        two_sides.watch_bos(*self.tables, forbidden="a value that no caller writes")
        people = [Person(one, key) for key, one in two_sides.ids(*self.tables).items()]
        self.probes = people[:PROBES]
        self.healthy = list(self.instances)
        balancer = random.Random(ARGUMENTS.seed)
        self.world = World({BOS: lambda: self.bos.url,
                            DAYBOOK: lambda: balancer.choice(self.healthy + self.queries).about()["http"]},
                           demo.clients_of(self.stack), people[PROBES:])

    def stop_stack(self) -> None:
        if self.passed:
            self.stack.remove()
            shutil.rmtree(self.directory)
        else:
            self.stack.stop()

    def wait_for_none(self, what: str, remaining: Callable[[], list[Any]], step: float = 0.2) -> None:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while found := remaining():
            for one in (*self.healthy, *self.queries, self.consumer, self.stack.find("subscriber")):
                if not one.is_running():
                    self.fail(data_fault(f"{one.name} has exited:\n{one.last_words()}"))
            if time.monotonic() > deadline:
                troubles = {one.name: one.trouble() for one in (*self.healthy, *self.queries)}
                self.fail(f"{len(found)} {what} remain after {TIMEOUT_SECONDS} s, such as {found[:3]}\n{troubles}")
            time.sleep(step)

    @contextlib.contextmanager
    def under_load(self) -> Iterator[None]:
        load = Load(self.bos, self.directory, ARGUMENTS.seed, BOS_OPERATIONS)
        self.addCleanup(load.kill)
        load.begin(100_000, ARGUMENTS.rate)
        with concurrent.futures.ThreadPoolExecutor(len(CALLERS)) as pool:
            callers = [pool.submit(Caller(way, self.world, ARGUMENTS.seed + number).run)
                       for number, way in enumerate(CALLERS)]
            try:
                self.wait_for_none("idle generators", lambda: [] if load.made() else [load.log])
                yield
            except BaseException:
                self.world.addresses.clear()  # ends the callers that would keep retrying
                raise
            finally:
                self.world.over.set()
            for caller in callers:
                caller.result()
        load.pause()
        say(f"callers' writes: {self.world.written.counts}; other transactions in BOS: {load.totals['committed']}")

    def wait_for_writes(self) -> None:
        counts = self.world.written.counts
        wanted = {BOS: counts[BOS] + 1, DAYBOOK: counts[DAYBOOK] + self.rng.randint(10, 40)}
        self.wait_for_none("stalled sides", lambda: [side for side in wanted if counts[side] < wanted[side]], 0.02)

    def wait_for_change_from_bos(self, marker: str) -> None:
        keys = ",".join(probe.key for probe in self.probes)
        self.stack.postgres.sql(
            f"UPDATE beneficiaries_beneficiary SET reason_for_trade = '{marker}' WHERE id IN ({keys})",
            self.bos.database)
        stale = [(query.name, f"{query.about()['http']}/v1/beneficiaries/{probe.id}")
                 for query in self.queries for probe in self.probes]

        def remaining() -> list[Any]:
            while stale and marker.encode() in web.ask(stale[0][1]).body:
                stale.pop(0)
            return stale

        self.wait_for_none("stale beneficiaries", remaining, 0.1)

    def inject(self, fault: str, number: int) -> float:
        """Returns the seconds from the fault until both query services show a later change in BOS."""
        self.wait_for_writes()
        cluster_demo.wait_until_shared(self.instances)
        leader = max(self.rng.sample(self.instances, len(self.instances)), key=lambda one: cluster_demo.owned(one) > 0)
        begin = time.monotonic()
        if fault == "kill":
            leader.stop(clean=False)
        else:
            os.kill(leader.pid, signal.SIGSTOP)
        self.healthy.remove(leader)
        try:
            self.wait_for_change_from_bos(f"after fault {number}")
            seconds = time.monotonic() - begin
            cluster_demo.wait_until_shared(self.healthy)
            self.wait_for_writes()
        finally:
            if fault == "freeze":
                os.kill(leader.pid, signal.SIGCONT)
        if fault == "kill":
            leader.launch()
        self.healthy.append(leader)  # callers reach a thawed leader before it knows that it is fenced
        self.wait_for_none("unready instances", lambda: [one.name for one in self.instances if not one.is_ready()])
        say(f"fault {number}: {fault} {leader.name}; the query services followed BOS again after {seconds:.1f} s")
        return seconds

    def differences(self) -> list[Any]:
        waiting = [(one.name, line) for one in self.instances for line in live.metric_lines(one, "write_back_waiting")
                   if not line.endswith(" 0")]
        if waiting:
            return waiting
        reference: Any = self.bos
        for service in (*self.instances, *self.queries):
            address = service.address("http")
            found = (two_sides.differences(*self.tables, address) or two_sides.unknown_to_bos(*self.tables, address)
                     or compare.compat_differences(self.stack.postgres, reference, address)[1])
            if found:
                return [(service.name, one) for one in found]
            # BOS renders its pages slowly, and this service has the same ones.
            reference = types.SimpleNamespace(url=address, database=self.bos.database)
        return []

    def unscreened(self) -> list[str]:
        """Returns the renamed beneficiaries whose screening result has not reached BOS."""
        renamed = [row for row in two_sides.rows(*self.tables).values()
                   if VALUE.fullmatch(row["name"]) and row["status"] != "deleted"]
        self.assertTrue(renamed)
        return [row["id"] for row in renamed if row["screening"]["status"] not in ("clear", "blocked")]

    def undelivered(self) -> list[Any]:
        received = {one.name: deliveries.from_log(one, ARGUMENTS.partitions) for one in self.instances}
        stored = received[self.instances[0].name]
        self.assertGreater(len(stored), PROBES * ARGUMENTS.faults)
        received["the Kafka consumer"] = self.consumer.events()
        received["the subscriber"] = deliveries.from_subscriber(self.stack.find("subscriber"))
        for name, events in received.items():
            self.assertEqual(deliveries.faults(stored, events)[:3], [], data_fault(f"{name} has wrong events"))
        return [(name, one) for name, events in received.items() for one in deliveries.unmatched(stored, events)]

    def check_writes(self) -> None:
        written = self.world.written
        seen = two_sides.history(*self.tables, self.instances[0], ARGUMENTS.partitions)
        problems = [*written.vanished(two_sides.held(*self.tables), seen), *written.vanished_earlier(seen),
                    *two_sides.wrong_write_backs(*self.tables, written.sides),
                    *two_sides.wrong_parts(*self.tables, self.world.people)]
        self.assertFalse(problems[:5], data_fault("accepted writes were lost or applied twice"))
        self.assertFalse(live.read_all(self.stack, live.DEAD_LETTERS)[:3], data_fault("there are dead letters"))

    def check_demo(self) -> None:
        with (contextlib.redirect_stdout(io.StringIO()) as output,
              mock.patch.multiple(cluster_demo, STEP_SECONDS=1, BOS_SECONDS=4)):
            demo.run(self.stack, count=20, rate=10, seed=ARGUMENTS.seed)
            cluster_demo.run(self.stack, ARGUMENTS.seed)
        for expected in (r"show the same for all \d+ clients", r"ScreeningResultRecorded +screening",
                         r"(?s)captured transaction.*command Sync.*read model", r"each of the [1-9]\d* new"):
            self.assertRegex(output.getvalue(), expected)

    def test_failovers_lose_duplicate_and_reorder_nothing(self) -> None:
        self.wait_for_change_from_bos("before the load")
        outages: dict[str, list[float]] = {}
        with self.under_load():
            for number in range(1, ARGUMENTS.faults + 1):
                fault = "freeze" if number % 2 else "kill"
                outages.setdefault(fault, []).append(self.inject(fault, number))
        self.wait_for_change_from_bos("after the load")
        self.wait_for_none("unscreened beneficiaries", self.unscreened, 1)
        self.wait_for_none("differences", self.differences, 1)
        self.wait_for_none("undelivered events", self.undelivered, 1)
        self.check_writes()
        say(f"all sides are equal, and {len(self.consumer.events())} events were delivered once")
        for fault, seconds in outages.items():
            say(f"outage after a {fault}: p50 {statistics.median(seconds):.1f} s, maximum {max(seconds):.1f} s")
        self.check_demo()
        self.passed = True


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", help="such as build/release/examples/beneficiary")
    parser.add_argument("--faults", type=int, default=2, help="freezes and kills, in turn")
    parser.add_argument("--partitions", type=int, default=6, help="of the log")
    parser.add_argument("--rate", type=float, default=4, help="BOS's transactions per second, besides the callers'")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 31))
    parser.parse_args(namespace=ARGUMENTS)
    unittest.main(argv=sys.argv[:1], verbosity=2)
