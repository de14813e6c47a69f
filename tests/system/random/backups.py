"""Backups and restores, of the service and of its database."""

import functools
import subprocess
import time

from stack.postgres import BINARIES
from tests.system.random import final
from tests.system.random.client import RETRIABLE
from tests.system.random.deployment import EVENTS, tool_problem
from tests.system.random.history import Log, Write, log_of
from tests.system.random.liveness import Liveness
from tests.system.random.node import Node
from tests.system.random.servers import DATABASE
from tests.system.random.workload import Workload


class Backups:
    def __init__(self, liveness: Liveness, workload: Workload) -> None:
        self.liveness, self.workload, self.client = liveness, workload, liveness.client
        self.deployment, self.report = liveness.deployment, liveness.report
        self._folder = self.deployment.folder / "backups"
        self._begun_at = 0.0  # the last backup has every write that was acknowledged before
        self._dump = ""

    def back_up(self, target: int) -> None:
        def attempt() -> str:
            self._begun_at = time.monotonic()
            return tool_problem("backup", self.deployment.instance(target).address("admin"), self._folder)

        self._folder.mkdir(mode=0o700, exist_ok=True)
        self.report.require(6, "tool_fails", attempt)
        if problem := tool_problem("verify", self._folder):
            self.report.violate(1, "backup_damaged", problem)

    def dump_database(self) -> None:
        url = self.deployment.servers.postgres.url(DATABASE)
        self._dump = subprocess.run([BINARIES / "pg_dump", url], capture_output=True, text=True, check=True).stdout

    def restore_database(self, _: int) -> None:
        self.deployment.servers.replace_database(self._dump)

    def restore(self, target: int) -> None:
        """An instance of a cluster loses nothing. A single instance starts a new branch of the history."""
        node = self.deployment.instance(target)
        if self.deployment.plan.has("replicated"):
            with node.stopped():
                self._restore_files(node)
            return
        self.workload.stop()
        final.check_so_far(self.liveness)
        with node.stopped():
            self._restore_files(node)
            self._reset_followers()
        self.workload.may_lose_events = True
        self._branch(node, log_of(self.client.events(node)))
        for query in self.deployment.queries:
            with query.stopped():
                query.wipe()
        self.liveness.settle()
        if self._dump:
            self.dump_database()
        self.back_up(target)
        self.workload.start()

    def _restore_files(self, node: Node) -> None:
        node.wipe()
        self.report.require(6, "tool_fails", lambda: tool_problem("restore", self._folder, node.data_dir), 0)

    def _reset_followers(self) -> None:
        if self.deployment.plan.has("topics"):
            self.deployment.servers.topics.delete(EVENTS)
        if self.deployment.plan.has("postgres"):
            self.deployment.servers.replace_database()

    def _branch(self, node: Node, log: Log) -> None:
        history = self.client.history
        lost = [write for write in history.writes if write.result == "acknowledged" and write.end > self._begun_at
                and write.entry not in log.get(write.wallet, ())]
        for write in lost:
            write.result = "optional"
        history.reads.clear()
        self.report.note(f"the restore has lost {len(lost)} writes")
        for wallet in sorted({write.wallet for write in lost if write.verb == "forget"} & set(log)):
            for route in (*self.client.models, "history", "search", "statement"):
                self.client.read(node, route, wallet)  # the client reports an erased value
            write = self.client.new_write("staff", "forget", wallet)
            self.report.require(6, "no_recovery", functools.partial(self.client.unsent, write, node))
        for write in lost[:1] + lost[-1:]:
            self.report.require(2, "lost_token_waits", functools.partial(self._check_lost_token, node, write))

    def _check_lost_token(self, node: Node, write: Write) -> str:
        response = self.client.request(node, "staff", "GET /wallets", None, {"Consistency-Token": write.token})
        if response.status not in (*RETRIABLE, 400):
            self.report.violate(2, "lost_token_accepted", f"the token of the lost {write} gets {response.status}")
        return str(response) if response.status in RETRIABLE else ""
