"""What an operator does. Each action of plan.py is the method of that name, and follows the manual."""

import contextlib
import functools
import threading
import time
from collections.abc import Callable

from stack.base import Problem
from tests.system.random import final, table_release
from tests.system.random.access_mistakes import AccessMistakes
from tests.system.random.backups import FORGOTTEN_VERSION, Backups
from tests.system.random.continuous_backup import ContinuousBackup
from tests.system.random.deployment import tool_problem
from tests.system.random.file_mistakes import FileMistakes
from tests.system.random.kafka_mistakes import KafkaMistakes
from tests.system.random.liveness import CANARIES, Liveness
from tests.system.random.node import DAMAGE, PROGRAM, Node, second_build
from tests.system.random.plan import (
    ACCESS_MISTAKES,
    KAFKA_MISTAKES,
    MISTAKES,
    RELEASES,
    REPOSITORY_MISHAPS,
    REPOSITORY_RESTORES,
    TABLE_RELEASES,
    WRONG_FILES,
    Round,
)
from tests.system.random.report import DETECTION_S, PROGRESS_S, SESSION_S, Abort
from tests.system.random.repository_mishaps import RepositoryMishaps
from tests.system.random.servers import DATABASE
from tests.system.random.workload import VICTIM

# These wait until everything works again. All other actions begin during their round's faults.
AFTER_RECOVERY = ("restore", "restore_database", "damage_replica", "sweep", "migrate_log", "late_retry",
                  *REPOSITORY_RESTORES, *REPOSITORY_MISHAPS, *MISTAKES, *TABLE_RELEASES)


class Operator:
    def __init__(self, liveness: Liveness, backups: Backups, continuous: ContinuousBackup) -> None:
        self.liveness, self.client, self.workload = liveness, liveness.client, backups.branches.workload
        self.deployment, self.report = liveness.deployment, liveness.report
        self.healed = threading.Event()
        self.back_up, self.restore, self.restore_database = backups.back_up, backups.restore, backups.restore_database
        self.lose_machine, self.restore_to_time = continuous.lose_machine, continuous.restore_to_time
        mishaps = RepositoryMishaps(continuous)
        self.step_clock, self.cut_upload = mishaps.step_clock, mishaps.cut_upload
        self.clone_machine = mishaps.clone_machine
        self._files, self._kafka = FileMistakes(backups), KafkaMistakes(backups)

    def perform(self, action: str, target: int) -> None:
        self.report.note(f"ACTION {action}")
        self.report.tags.add(action)
        if action in TABLE_RELEASES:
            table_release.perform(self.workload, action)
        elif action in RELEASES:
            self._release(action)
        elif action in WRONG_FILES:
            source, place = action.split("_")
            self._files.replace(source, place, target)
        elif action in ACCESS_MISTAKES:
            getattr(AccessMistakes(self.deployment), action)(target)
        elif action in MISTAKES:
            getattr(self._kafka if action in KAFKA_MISTAKES else self._files, action)(target)
        else:
            getattr(self, action)(target)

    def release_parked(self, step: Round) -> None:
        """After the fix for a bad event, the operator retries or drops what it has parked."""
        if "unstorable_row" in step.names():
            self.client.execute("post", VICTIM, effects={"note": "corrected"})
            self._unpark("tables.v1", "table", self.deployment.instances)
        if "projection_throws" in step.names():
            model = "books.v1" if "forgotten_fold" in self.report.tags else f"books.v{self.deployment.fold}"
            if step.target % 3 == 0:
                self._drop_and_rebuild(model, self.deployment.node(step.target // 3))
            self._unpark(model, "book", self.deployment.nodes)

    def expire_journal(self) -> None:
        """Lets the records expire that every replica has read."""
        offsets: dict[int, int] = {}
        for node in self.deployment.instances:
            if not (page := node.cluster_page()):
                return
            for number, partition in enumerate(page["partitions"]):
                if partition["copy"] != "none":
                    offsets[number] = min(partition["next_offset"], offsets.get(number, partition["next_offset"]))
        self.report.note(f"the journal expires before the offsets {offsets}")
        self.deployment.servers.topics.expire(self.deployment.journal, offsets)

    def sweep(self, _: int) -> None:
        final.check_sweep(self.client)

    def rebuild_models(self, target: int) -> None:
        node = self.deployment.node(target)
        if target < 20 or node in self.deployment.queries:
            self._rebuild("wallets.v1", node)
        else:
            self.report.require(6, "tool_fails",
                                lambda: tool_problem("models", node.address("admin"), "rebuild", "wallets.v1"))

    def rebuild_tables(self, target: int) -> None:
        def drop() -> Problem | None:
            try:
                self.deployment.servers.postgres.sql(f"DROP SCHEMA IF EXISTS {schema} CASCADE", DATABASE)
            except Problem as problem:
                return problem
            return None

        schema = ("bank_tables_v1", "bank_mailing_v1")[target % 2]
        self.report.require(6, "tool_fails", drop)

    def restart(self, _: int) -> None:
        """Each process takes it for a new build, whose sample of folds must find no difference."""
        self._roll_out(Node.forget_build)
        for node in self.deployment.nodes:
            if FORGOTTEN_VERSION in node.log.read_text("utf-8", "replace"):
                self.report.violate(9, "needless_rebuild", f"{node} says: {FORGOTTEN_VERSION}")

    def lose_directory(self, target: int) -> None:
        nodes = self.deployment.nodes if self.deployment.plan.has("replicated") else self.deployment.queries
        with (node := nodes[target % len(nodes)]).stopped():
            node.wipe()

    def migrate_log(self, target: int) -> None:
        """The service starts on a log that lies directly in `events`. With an odd target, a move was interrupted."""
        with (node := self.deployment.instance(target)).stopped():
            folder = node.data_dir / "events" / "0"
            for number, file in enumerate(sorted(folder.iterdir())):
                if target % 2 == 0 or number % 2 == 0 or file.name in ("CURRENT", "LOCK"):
                    file.rename(folder.parent / file.name)
            if target % 2 == 0:
                folder.rmdir()

    def late_retry(self, target: int) -> None:
        """A write is retried after its outcome has expired. It must be refused, and never executed again."""
        write = self.client.execute("post", CANARIES[target % len(CANARIES)])
        with self.workload.paused(), (node := self.deployment.instance(0)).stopped():
            node.flags["outcome_retention"] = "2s"
            with node.running_meanwhile():
                self.report.require(1, "late_retry_accepted", lambda: self.client.unexpired(write, node))
            del node.flags["outcome_retention"]

    def grow(self, _: int) -> None:
        while self.deployment.spares:
            self.deployment.instances.append(node := self.deployment.spares.pop())
            node.start()

    def shrink(self, target: int) -> None:
        with (node := self.deployment.instance(target)).stopped():
            self.healed.wait()
            self.deployment.instances.remove(node)
            node.close()
        node.wipe()
        if self.deployment.plan.has("copies"):
            self.report.require(6, "tool_fails", lambda: tool_problem(
                "erasures", self.deployment.instance(0).address("admin"), f"--forget={node.address('cluster')}"))

    def replace_volumes(self, _: int) -> None:
        self._roll_out(Node.wipe)

    def small_volumes(self, _: int) -> None:
        """The new volumes have no room for a replica. The operator enlarges them when the rollout ends or stalls."""
        def replace(node: Node) -> None:
            node.wipe()
            node.machine.set_disk_mib(200)

        self._roll_out(replace, may_stall=True)
        for node in self.deployment.nodes:
            node.machine.set_disk_mib(0)

    def damage_replica(self, target: int) -> None:
        """Overwrites bytes in a running instance's largest table. Half of the time, the cluster then grows."""
        holders = self.deployment.holders()[partition := target % self.deployment.partitions]
        with (node := holders[target // 4 % len(holders)]).stopped():
            pass  # the restart turns its write-ahead log into tables
        self.liveness.settle()
        with contextlib.suppress(KeyError, FileNotFoundError):  # the replica has just moved
            table = max(node.replicas()[partition].glob("*.sst"), key=lambda path: path.stat().st_size)
            with table.open("r+b") as file:
                file.seek(20)
                file.write(DAMAGE)
            self.report.note(f"{table.relative_to(self.deployment.folder)} is damaged")
        if target >= 30:
            self.grow(target)

        def damaged() -> str:
            self.liveness.check_replicas()
            nodes = [one for one in self.deployment.instances if set(one.replicas()) - one.sound_replicas()]
            return f"{nodes} still have a damaged replica" if nodes else ""

        self.report.require(6, "damage_stays", damaged, DETECTION_S)

    def _drop_and_rebuild(self, model: str, node: Node) -> None:
        with self.workload.paused():  # dropped events are missing from the rows until the rebuild
            self.report.note(f"the operator drops the parked events at {node}, and rebuilds")
            self.report.require(6, "no_recovery", self.liveness.unready)
            tool_problem("models", node.address("admin"), "drop", model, "--all")
            self._rebuild(model, node)

    def _rebuild(self, model: str, node: Node) -> None:
        with node.stopped():
            self.report.require(6, "tool_fails", lambda: tool_problem("models", node.data_dir, "rebuild", model), 0)

    def _unpark(self, model: str, route: str, nodes: list[Node]) -> None:
        write = self.client.execute("post", VICTIM)

        def parked() -> str:
            for node in nodes:
                tool_problem("models", node.address("admin"), "retry", model, "--all")
            return "".join(self.client.unseen(node, route, write) for node in nodes)

        self.report.require(6, "stays_parked", parked)

    def _unavailable(self) -> str:
        """As the chart's minReadySeconds, a cluster's rollout wants the probe to have passed for a while."""
        since = time.monotonic() - SESSION_S * self.deployment.plan.has("replicated")
        return "; ".join(f"{node} fails the probe" for node in self.deployment.nodes
                         if not node.ready_since or node.ready_since > since)

    def _roll_out(self, change: Callable[[Node], object], may_stall: bool = False) -> bool:
        """Changes one process at a time, and obeys only the probes. Returns whether it has finished."""
        self.report.require(6, "no_recovery", self._unavailable)
        for node in reversed(self.deployment.nodes):
            with node.stopped():
                change(node)
                self.liveness.check_replicas()
            if not may_stall:
                self.report.require(6, "no_recovery", self._unavailable)
                continue
            for _ in range(2):  # the second wait has no faults
                if not self.report.wait(functools.partial(self._is_starting, node), PROGRESS_S):
                    break
                self.healed.wait()
            if not node.ready_since:
                self.report.note(f"the rollout stalls at {node}")
                return False
        return True

    def _is_starting(self, node: Node) -> bool:
        return bool(self._unavailable()) and not (self.healed.is_set() and node.failed_starts > 3)

    def _release(self, change: str) -> None:
        """Rule 9: a release works on the stored data, or refuses to start. The operator then rolls it back."""
        def install(features: str, node: Node) -> None:
            node.environment["RANDOM_FEATURES"] = features
            node.program = PROGRAM if features == old else second_build()
            if change == "forgotten_fold" and self.healed.is_set() and (node.data_dir / "row-sample.binpb").exists():
                sampled.append(node)

        sampled: list[Node] = []  # this release changes every wallet's row, so any sample reveals it
        deployment, old = self.deployment, " ".join(self.deployment.plan.features)
        deployment.fold = 0 if change.endswith("_fold") else 1
        if not self._roll_out(functools.partial(install, f"{old} {change}"), may_stall=True):
            if not any(node.failed_starts for node in deployment.nodes):
                self.report.require(9, "release_stalls", self._unavailable)
            for node in deployment.nodes:
                with node.stopped():
                    install(old, node)
            deployment.fold = 1
            return
        for node in sampled:
            if "as the row sample shows" not in node.log.read_text("utf-8", "replace"):
                self.report.violate(9, "sample_ignored", f"{node} is ready, but has not used its row sample")
        for node in deployment.spares:
            install(f"{old} {change}", node)
        self.healed.wait()
        self.report.require(9, "sample_stalls",
                            lambda: [node for node in deployment.nodes if not node.has_sampled()])
        deployment.fold = 2 if change.endswith("_fold") else 1
        for wallet in CANARIES:
            write = self.client.execute("post", wallet)
            if write.result == "refused":
                self.report.violate(9, "aggregate_vanished", write)
                raise Abort
