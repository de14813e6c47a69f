"""Executes one plan, and saves what a person needs to understand its failure."""

import concurrent.futures
import contextlib
import dataclasses
import json
import pathlib
import shutil
import tempfile
import time
import traceback

from tests.system.random import final, plan_file, screens
from tests.system.random.actions import AFTER_RECOVERY, Operator
from tests.system.random.backups import Backups
from tests.system.random.branches import Branches
from tests.system.random.client import Client
from tests.system.random.continuous_backup import ContinuousBackup
from tests.system.random.deployment import Deployment
from tests.system.random.faults import WRITING, Faults
from tests.system.random.history import log_of
from tests.system.random.label_rounds import LabelRounds
from tests.system.random.liveness import CANARIES, Liveness
from tests.system.random.plan import FAULTS, RELEASES, REPOSITORY_RESTORES, Plan, Round
from tests.system.random.report import SESSION_S, Abort, Report, Violation, clock_time
from tests.system.random.servers import Servers
from tests.system.random.workload import ERASABLE, LASTING, Workload

LONG_S = 35  # after 30 seconds, a commit counts as hanging, and an outbox stores its timers


@dataclasses.dataclass(frozen=True)
class Result:
    plan: Plan
    violations: list[Violation]
    rounds_begun: int
    is_complete: bool
    requests: int
    seconds: float

    @property
    def unexpected(self) -> list[Violation]:
        return [one for one in self.violations if not one.known_as and not one.is_starved]

    @property
    def known(self) -> list[str]:
        return sorted({one.known_as for one in self.violations} - {""})

    @property
    def verdict(self) -> str:
        if self.unexpected:
            return "FAILED"
        if any(not one.known_as for one in self.violations):
            return "inconclusive"
        return "passed" if self.is_complete else "ended by a known failure"


class Run:
    def __init__(self, deployment: Deployment) -> None:
        self.deployment, self.plan, self.report = deployment, deployment.plan, deployment.report
        self.client = Client(deployment)
        self.workload = Workload(self.client)
        self.liveness = Liveness(self.client)
        self.backups = Backups(Branches(self.liveness, self.workload))
        self.continuous = ContinuousBackup(self.backups)
        self.operator = Operator(self.liveness, self.backups, self.continuous)
        self.labels = LabelRounds(self.workload) if self.plan.has("labels") else None
        self.rounds_begun = 0
        self.is_complete = False

    def execute(self) -> None:
        self.deployment.callback(self.workload.stop)
        self._begin()
        releases = [step for step in self.plan.rounds if step.action in RELEASES]
        for step in self.plan.rounds:
            if self.rounds_begun:  # the next round may leave no log to compare with
                with self.workload.paused():
                    self._await_backup()
                    final.check_so_far(self.liveness)
            self.rounds_begun += 1
            if self.plan.has("stored_timers") and step is (releases or self.plan.rounds)[0]:
                self._store_timers()
            if self.labels:
                self.labels.before(step)
            self._play(step)
            if self.labels:
                self.labels.after()
        self.workload.await_burst(1 if self.plan.rounds else 10)
        self.workload.stop()
        self.liveness.settle()
        screens.check_live_reads(self.client)
        events = final.await_effects(self.client)
        self.report.note(f"the log is complete, with {len(events)} events")
        try:
            final.check_convergence(self.workload, events)
        finally:
            final.check_history(self.client, log_of(events))
        if self.plan.has("continuous_backup"):
            self._await_backup()
            self.continuous.check_repository()
        if self.client.history.erasures():
            final.check_sweep(self.client)
        if not self.plan.has("replicated"):
            final.check_files(self.client)
        final.check_file_limit(self.client)
        self.is_complete = True

    def _begin(self) -> None:
        self.deployment.start()
        self.report.require(6, "no_start", self.liveness.unready)
        for wallet in LASTING + ERASABLE:
            self.client.execute("open", wallet)
        self.liveness.settle()
        self.liveness.partition_of = {event["subject"].removeprefix("wallet/"): int(event["source"].rpartition("/")[2])
                                      for event in self.client.events(self.deployment.instances[0])}
        assert len(set(self.liveness.partition_of.values())) == self.deployment.partitions, self.liveness.partition_of
        if self.plan.has("continuous_backup"):
            self.continuous.start()
        if self.labels:
            self.labels.begin()
        self.workload.start()
        if "restore_database" in self.plan.names():
            self.backups.dump_database()
        if "restore" in self.plan.names():
            self.workload.await_burst(2)
            self._schedule_erasure()  # the backup has the timer, but not its erasure
            self.backups.back_up(0)

    def _schedule_erasure(self) -> None:
        if self.plan.has("timed_erasure"):
            wallet = f"{LASTING[self.rounds_begun]}.timed"
            self.client.execute("open", wallet)
            self.client.execute("post", wallet, effects={"timer_ms": 1500, "forgets": True})

    def _await_backup(self) -> None:
        if self.plan.has("continuous_backup"):
            self.continuous.resume_after(self.plan.rounds[self.rounds_begun - 1].action if self.rounds_begun else "")

    def _store_timers(self) -> None:
        self.workload.stop()
        for wallet in CANARIES:
            self.client.execute("post", wallet, effects={"timer_ms": (LONG_S + 20) * 1000})
        self.report.note("the outbox gets time to store its timers")
        time.sleep(LONG_S)
        self.workload.start()

    def _play(self, step: Round) -> None:
        self.report.tags -= {*FAULTS, "partition_without_leader"}
        self.report.note(f"ROUND {self.rounds_begun}: {' + '.join(step.names())}, {step.duration}")
        if self.plan.has("retention"):
            self.operator.expire_journal()
        if self.plan.has("topics"):
            self.client.enqueue(LASTING[::2])
        if self.plan.has("erasure"):  # of a wallet that the first backups have
            self.client.execute("forget", ERASABLE[self.rounds_begun % len(ERASABLE)])
        self._schedule_erasure()
        self.operator.healed.clear()
        with concurrent.futures.ThreadPoolExecutor(1) as pool, contextlib.ExitStack() as afterwards:
            afterwards.callback(self.operator.healed.set)
            afterwards.push(lambda error, *_: self.report.ended.set() if error else None)  # ends the action's waits
            action = None
            with Faults(self.client) as faults:
                self._endure(step, faults)
                if step.action and step.action not in AFTER_RECOVERY:
                    action = pool.submit(self.operator.perform, step.action, step.target)
                self.workload.await_burst(3)
            if step.faults:
                self.report.note("all faults have healed")
            self.operator.healed.set()
            if action:
                action.result()
        self.operator.release_parked(step)
        self.liveness.settle()
        if step.action in AFTER_RECOVERY:
            self.operator.perform(step.action, step.target)
            if step.action in REPOSITORY_RESTORES:  # the restored time may lie between a bad event and its repair
                for earlier in self.plan.rounds[:self.rounds_begun]:
                    self.operator.release_parked(earlier)
            self.liveness.settle()

    def _endure(self, step: Round, faults: Faults) -> None:
        for name, target in sorted(step.faults, key=lambda fault: fault[0] not in WRITING):
            self.workload.await_burst(2)
            faults.inject(name, target)
        if not step.faults or step.duration == "brief":
            return
        self.workload.await_burst(5)
        # Work must also continue once the instances have noticed that a peer's partitions are missing.
        time.sleep(LONG_S if step.duration == "long" else 3 * SESSION_S * self.plan.has("copies"))
        self.liveness.check_progress(faults)
        if step.duration == "long":
            self.liveness.check_repair(faults)
        self.liveness.check_honesty()


def save(deployment: Deployment, folder: pathlib.Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "plan.json").write_text(plan_file.to_json(deployment.plan), "utf-8")
    (folder / "timeline.txt").write_text(f"{deployment.plan}\n\n{deployment.report.timeline()}", "utf-8")
    history, offset = deployment.history, time.time() - time.monotonic()
    records = [{"kind": type(one).__name__, **vars(one)} for one in (*history.writes, *history.reads, *history.calls)]
    with (folder / "history.ndjson").open("w", encoding="utf-8") as file:
        for record in sorted(records, key=lambda record: record["start"]):
            times = {name: clock_time(record[name] + offset) for name in ("start", "end") if name in record}
            print(json.dumps(record | times, default=list), file=file)
    for log in deployment.folder.glob("*.log"):
        shutil.copy(log, folder)


def run(plan: Plan, servers: Servers, results: pathlib.Path) -> Result:
    """Replaces the folder `results` with the run's record, also if it is interrupted."""
    begin, report = time.monotonic(), Report(set(plan.tags))
    with tempfile.TemporaryDirectory(prefix="daybook-random-") as scratch:
        one = Run(Deployment(plan, pathlib.Path(scratch).resolve(), servers, report))
        try:
            with one.deployment, contextlib.suppress(Abort):
                one.execute()
        except Exception:
            report.violate(0, "test_error", traceback.format_exc()[-1400:])
        finally:
            report.ended.set()
            shutil.rmtree(results, ignore_errors=True)
            save(one.deployment, results)
    requests = len(one.client.history.writes) + len(one.client.history.reads)
    return Result(plan, report.violations, one.rounds_begun, one.is_complete, requests, time.monotonic() - begin)
