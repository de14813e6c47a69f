"""Health tells the truth: whatever happens to a part of the stack, an alert fires in a real Prometheus, /readyz gives
the reason, and the first sentence of the switch's page says whether both sides agree, whether Daybook follows BOS, and
what to do. When it is over, all is well again.

    health_test.py BINARIES [--all] [--cell "gateway killed"]… [--seed N]   BINARIES: build/release/examples/beneficiary

Without --all it takes one cell for each kind of fault.
"""

import argparse
import contextlib
import json
import pathlib
import random
import re
import sys
import tempfile
import time
import unittest

from stack import daybook, web
from stack.base import Problem, say, wait_until
from stack.deployments import COMMAND_SERVICE
from stack.kafka import Options
from stack.stack import Stack
from tests import ROOT
from tests.system.stack import parts
from tests.system.stack.monitoring import FOLDER, Prometheus
from tests.system.stack.traffic import Traffic

ARGUMENTS = None
LIMIT = 240  # seconds for anything that must happen: generous, for the machine may be busy
FACTOR = 20  # by which everything that Prometheus waits for is shorter than in production
SERVICES = {"gateway": "beneficiary-gateway", "command service": "beneficiary-command",
            "query service": "beneficiary-query"}
SLOW_PROCESS = {"stands": 0.6, "runs": 0.004, "works": 0.004}
SLOW_QUERIES = {"stands": 0.6, "runs": 0.004, "responds": True}  # it has too many threads for a fixed CPU time
SLOW_CONNECTOR = {"stands": 7, "runs": 0.7}  # shorter than it takes to be called silent
SLOW_BROKER = {"stands": 4, "runs": 0.4}  # so that the gateway's session does not end

AGREEMENT = r"Equal |differed|could be compared|No requests"
LATE = r"Daybook follows BOS, but is up to .* behind\..* Do: Check http://"


class Cell:
    """alert: that must fire. asked: the service whose /readyz is looked at. readyz and sentence: what they must say, as
    regular expressions; for /readyz the status comes first, and is 0 without an answer. busy: whether BOS changes more
    than usual meanwhile."""

    def __init__(self, fault, alert, asked, readyz, sentence, busy=False, **options):
        self.fault, self.alert, self.asked, self.readyz, self.sentence = fault, alert, asked, readyz, sentence
        self.busy, self.options = busy, options


def of_service(name, full, slow):
    silent = f"Daybook has not followed BOS for .*: the {name} does not respond.* Do: Start"
    unready = f"Daybook has not followed BOS for .*: the {name} is not ready"
    return {
        "killed": Cell(parts.killed, "ProcessDown", name, "^0 ", silent),
        "stopped": Cell(parts.stopped, "ProcessDown", name, "^0 ", silent),
        "disk full": Cell(parts.disk_full, "NotReady", name, f"^503 .*({full})", f"{unready}.* Do: .*restart it",
                          busy=True),
        "behind": Cell(parts.too_slow, "DoesNotFollow", name, "^503 .*FALLEN_BEHIND",
                       f"{unready}.*FALLEN_BEHIND.* Do: Wait", busy=True, **slow),
    }


def of_system(reason, step, slow):
    """Of what the gateway needs."""
    gone = Cell(parts.killed, "DoesNotFollow", "gateway", f"^503 .*{reason}",
                f"Daybook has not followed BOS for .*: the gateway is not ready.*{reason}.* Do: {step}")
    return {
        "killed": gone,
        "stopped": Cell(parts.stopped, gone.alert, gone.asked, gone.readyz, gone.sentence),
        "behind": Cell(parts.too_slow, "ChangesArriveLate", "gateway", "^200 ", LATE, **slow),
    }


BOS_IS_GONE = ("SideDoesNotAnswer", "gateway", "^503 .*(_SILENT|includeTasks)",
               "BOS has not responded for .* Do: Check BOS")
MATRIX = {
    "PostgreSQL": {
        "killed": Cell(parts.killed, *BOS_IS_GONE),
        "stopped": Cell(parts.stopped, *BOS_IS_GONE),
        # Reads go on, so BOS answers: see reserve_log.
        "disk full": Cell(parts.disk_full, "DoesNotFollow", "gateway", "^503 .*DATABASE_SILENT",
                          "Daybook has not followed BOS for .* Do: Make room on the disk of BOS's PostgreSQL"),
        "behind": "It is the source: there is nothing that it could be behind.",
    },
    "connector task": of_system("CONNECTOR_SILENT", "Start Kafka Connect", SLOW_CONNECTOR) | {
        "disk full": "In distributed mode, as in production, Kafka Connect keeps its offsets in Kafka, and stores "
                     "nothing on a disk of its own.",
    },
    "broker": (brokers := of_system("BROKERS_AWAY", "Check the Kafka brokers", SLOW_BROKER)) | {
        "disk full": Cell(parts.disk_full, "DoesNotFollow", "gateway", brokers["killed"].readyz,
                          brokers["killed"].sentence),
    },
    "gateway": of_service("gateway", "No space left", SLOW_PROCESS),
    "command service": of_service("command service", "No space left|PARTITION_POISONED", SLOW_PROCESS),
    "query service": of_service("query service", "No space left", SLOW_QUERIES),
}
CELLS = {f"{part} {fault}": (part, fault, cell) for part, faults in MATRIX.items() for fault, cell in faults.items()}
QUICK = ("gateway killed", "broker stopped", "command service disk full", "query service behind")


class HealthTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        (ROOT / "build").mkdir(exist_ok=True)
        scratch = tempfile.TemporaryDirectory(prefix="health-test-", dir=ROOT / "build", ignore_cleanup_errors=True)
        cls.addClassCleanup(scratch.cleanup)
        directory = pathlib.Path(scratch.name)
        directory.chmod(0o711)
        print(f"seed {ARGUMENTS.seed}", file=sys.stderr)
        cls.stack = Stack(directory / "stack", binaries=ARGUMENTS.binaries, broker_options=Options(session_ms=10000),
                          deployment=COMMAND_SERVICE, extra={"heartbeat.interval.ms": "1000"})
        cls.services = {name: cls.stack.find(program) for name, program in SERVICES.items()}
        cls.parts = cls.services | {"PostgreSQL": cls.stack.postgres, "connector task": cls.stack.connect,
                                    "broker": cls.stack.kafka}
        cls.mount_disks()
        cls.addClassCleanup(cls.stack.remove)
        flags = cls.services["gateway"].flags
        cls.services["gateway"].flags = lambda: {
            **flags(), "heartbeat_timeout": "10s", "kafka_connect": cls.stack.connect.url}
        cls.stack.up(clients=8, beneficiaries=60)
        cls.switch = cls.stack.find("beneficiary-switch")
        daybook.set_mode(cls.switch, "shadow", by="a test", reason="to compare")
        cls.prometheus = Prometheus(directory / "prometheus", [*cls.services.values(), cls.switch], FACTOR)
        cls.addClassCleanup(cls.prometheus.stop, clean=False)
        cls.prometheus.start()
        cls.traffic = Traffic(cls.stack.bos[0], cls.switch, random.Random(ARGUMENTS.seed))
        cls.addClassCleanup(cls.traffic.stop)

    @classmethod
    def mount_disks(cls):
        stores = {name: service.directory / "data" for name, service in cls.services.items()}
        stores |= {"PostgreSQL": cls.stack.postgres.data.parent, "broker": cls.stack.kafka.directory}
        cls.disks = {name: parts.Disk(store) for name, store in stores.items()}
        for disk in cls.disks.values():
            cls.addClassCleanup(disk.unmount)
        daybook.init_if_new([cls.services["command service"].binary, f"--data_dir={stores['command service']}"])

    # --- what is seen ---

    def sentence(self):
        status, body = self.switch.admin("/status")
        return json.loads(body)["summary"] if status == 200 else f"{status}"

    def readyz(self, name):
        """Of a service: "200 ok"; "0 " and why, without an answer."""
        answer = web.ask(f"http://{self.services[name].address('admin')}/readyz", seconds=5)
        return f"{answer.status} {answer.body.decode('utf-8').strip() or answer.silence}"

    def wait_for(self, condition, what):
        """Until condition() is true; if it never is, says what there is instead."""
        if not wait_until(condition, LIMIT, 0.2):
            seen = "\n".join(f"{name}: {self.readyz(name)}" for name in self.services)
            told = f"{what}: not within {LIMIT} s. {self.sentence()}\nfiring: {self.prometheus.firing()}\n{seen}"
            print(told, file=sys.stderr, flush=True)  # at once: the report comes after the last cell
            self.fail(told)

    def is_well(self):
        """As the switch says it, and every service."""
        self.repair_connector()
        status, body = self.switch.admin("/status")
        return (status == 200 and json.loads(body)["state"] == "good"
                and all(self.readyz(name).startswith("200") for name in self.services))

    def repair_stack(self):
        """For the next cell, if one has failed: restarts whatever does not serve."""
        if wait_until(self.is_well, 30, 0.2):
            return
        for component, _ in self.stack.components:
            trouble = component.trouble()
            if trouble:
                say(f"{component.name} is restarted: {trouble}")
                component.stop(clean=False)
                component.start()
        self.wait_for(self.is_well, "all is well after a repair")

    def repair_connector(self):
        """What the documents say: after PostgreSQL was away, its task stays failed."""
        source = self.stack.sources[0].instance
        if any(task["state"] == "FAILED" for task in self.stack.connect.status(source).get("tasks", [])):
            web.ask(f"{self.stack.connect.url}/connectors/{source}/restart?includeTasks=true&onlyFailed=true", "POST")

    # --- the tests ---

    def options(self, part, fault, cell):
        if fault != "disk full":
            return cell.options
        if part == "PostgreSQL":
            self.reserve_log()
        return {"disk": self.disks[part]}

    def reserve_log(self):
        """PostgreSQL keeps some files of its log for later use. While it has them, it answers reads on a full disk;
        without them it ends, which is the cell "PostgreSQL killed"."""
        for _ in range(5):
            self.stack.postgres.sql("SELECT pg_current_xact_id(), pg_switch_wal()")
        self.stack.postgres.sql("CHECKPOINT")

    def is_behind_before(self, part):
        """The switch blames the first service that is behind, so the load must not overwhelm an earlier one."""
        earlier = list(SERVICES)[:list(SERVICES).index(part)] if part in SERVICES else []
        return any("FALLEN_BEHIND" in self.readyz(name) for name in earlier)

    def check(self, part, fault, cell):
        self.wait_for(lambda: cell.alert not in self.prometheus.firing(), f"{cell.alert} of the cell before is over")
        begin = time.monotonic()
        with (self.traffic.busy(lambda: self.is_behind_before(part)) if cell.busy else contextlib.nullcontext(),
              cell.fault(self.parts[part], **self.options(part, fault, cell))):
            self.wait_for(lambda: cell.alert in self.prometheus.firing(), f"{part}, {fault}: {cell.alert} fires")
            after = time.monotonic() - begin
            told = said = ""

            def is_told():
                nonlocal told
                told = self.readyz(cell.asked)
                return re.search(cell.readyz, told)

            def is_said():
                nonlocal said
                said = self.sentence()
                return re.search(cell.sentence, said) and re.search(AGREEMENT, said)
            self.wait_for(is_told, f"{part}, {fault}: /readyz of the {cell.asked} says {cell.readyz}")
            self.wait_for(is_said, f"{part}, {fault}: the switch says {cell.sentence}")
        self.wait_for(self.is_well, f"{part}, {fault}: all is well afterwards")
        print(f"{part}, {fault}: {cell.alert} after {after:.0f} s, all well after {time.monotonic() - begin:.0f} s\n"
              f"    /readyz of the {cell.asked}: {told}\n    switch: {said}", file=sys.stderr, flush=True)

    def test_whatever_happens_is_told(self):
        self.wait_for(self.is_well, "all is well at first")
        left = list(ARGUMENTS.cell or (CELLS if ARGUMENTS.all else QUICK))
        while left:
            name = left.pop(0)
            part, fault, cell = CELLS[name]
            if isinstance(cell, str):
                print(f"{part}, {fault}: cannot occur. {cell}", file=sys.stderr)
                continue
            with self.subTest(name):
                self.check(part, fault, cell)
            try:
                self.repair_stack()
            except (AssertionError, Problem) as problem:
                self.fail(f"The stack could not be repaired after {name}. Not tried: {', '.join(left) or 'none'}.\n"
                          f"{problem}")

    def test_the_dashboard_shows_something_everywhere(self):
        panels = json.loads((FOLDER / "dashboard.json").read_text("utf-8"))["panels"]
        # This stack has no cluster and no continuous backup. monitoring_test.py checks that those metrics exist.
        queries = {target["expr"] for panel in panels for target in panel["targets"]}
        queries = {one for one in queries if "cluster_" not in one and "backup_" not in one}
        wait_until(lambda: all(self.prometheus.query(one) for one in queries), 60, 1)
        self.assertEqual([one for one in queries if not self.prometheus.query(one)], [])


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries")
    parser.add_argument("--all", action="store_true", help="every cell: some minutes")
    parser.add_argument("--cell", action="append", choices=CELLS, metavar="CELL",
                        help='only this one: "broker stopped"; can be given several times')
    parser.add_argument("--seed", type=int, default=20261223)
    ARGUMENTS = parser.parse_args()
    parts.enter_mounts_of_our_own()
    unittest.main(argv=sys.argv[:1], verbosity=2)
