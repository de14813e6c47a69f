"""Backups and restores, of the service and of its database."""

import contextlib
import re
import subprocess
import time
from collections.abc import Iterator

from stack.postgres import BINARIES
from tests.system.random.branches import Branches
from tests.system.random.deployment import tool_problem
from tests.system.random.node import Node
from tests.system.random.servers import DATABASE

FORGOTTEN_VERSION = "kFoldVersion is unchanged"


class Backups:
    def __init__(self, branches: Branches) -> None:
        self.branches, self.deployment, self.report = branches, branches.deployment, branches.report
        self.folder = self.deployment.folder / "backups"
        self._begun_at = 0.0  # the last backup has every write that was acknowledged before
        self._accepted = ""  # the last --accept_timeline
        self._dump = ""

    def back_up(self, target: int) -> None:
        """The operator accepts a new timeline, which a restore, a promotion or a mistake may have started."""
        def attempt() -> str:
            self._begun_at = time.monotonic()
            backup = ("backup", self.deployment.instance(target).address("admin"), self.folder, "--keep=1")
            if advice := re.findall(r"--accept_timeline=\w+", problem := tool_problem(*backup)):
                self.report.note(f"the operator backs up with {advice[0]}")
                self._accepted = advice[0]
                return tool_problem(*backup, *advice)
            return problem

        self.folder.mkdir(mode=0o700, exist_ok=True)
        self.report.require(6, "tool_fails", attempt)
        if problem := tool_problem("verify", self.folder):
            self.report.violate(1, "backup_damaged", problem)
        code, plan = self.deployment.instance(target).run_once(plan_upgrade=self.folder)
        if code != 0 or FORGOTTEN_VERSION in plan:
            self.report.violate(9, "wrong_plan", f"--plan_upgrade of the same program exits with {code}: {plan}")

    @contextlib.contextmanager
    def guarding_newest(self) -> Iterator[None]:
        """Makes a backup whose writes the following backups lack, so --keep must not remove it."""
        self.back_up(0)
        newest = max(self.folder.glob("*Z"))
        yield
        if not newest.exists():
            self.report.violate(1, "backup_removed", f"--keep has removed {newest.name}, the last with its writes")

    def renew(self) -> None:
        """A new branch of the history needs its own backups."""
        if self._dump:
            self.dump_database()
        self.back_up(0)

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
        accepted = self._accepted
        self.branches.rewind(lambda: self._restore_files(node))
        self.renew()
        if self._accepted == accepted:
            self.report.violate(7, "timeline_accepted", "the folder continues with a restored service unasked")

    def _restore_files(self, node: Node) -> float:
        with node.moved_aside():
            self.report.require(6, "tool_fails", lambda: tool_problem("restore", self.folder, node.data_dir), 0)
        return self._begun_at
