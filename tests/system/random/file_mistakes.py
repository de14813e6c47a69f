"""An operator's mistakes with flags, data directories and backups. Each ends with the repair that the manual gives."""

import contextlib
import functools
import pathlib
import shutil
import time

from tests.system.random import refusals
from tests.system.random.backups import Backups
from tests.system.random.deployment import tool_problem
from tests.system.random.history import FOREIGN
from tests.system.random.node import Node
from tests.system.random.workload import GROUPS

PLACES = {"models": ("read-models",), "log": ("events",), "folders": ("events", "read-models"), "volume": ("",)}
PROMOTE = "daybook promote"


class FileMistakes:
    def __init__(self, backups: Backups) -> None:
        self.backups, self.branches = backups, backups.branches
        self.client, self.deployment, self.report = self.branches.client, backups.deployment, backups.report
        self.has = self.deployment.plan.has

    def omit_flag(self, target: int) -> None:
        """Each of these flags protects data."""
        node = self.deployment.instance(target)
        advice = {"erasure_register": "erasure_register", "cluster": "--leave_cluster", "partitions": "partitions",
                  "publish_events": "--drop_roles", "consume_commands": "--drop_roles",
                  "events_retention": "--events_retention=21d", "cluster_retention": "daybook verify"}
        names = [name for name in advice if node.flags.get(name) not in (1, None)]
        if not names:
            return
        name = names[target // 4 % len(names)]
        family = ("cluster", "copies") if name == "cluster" else name
        with node.stopped():
            omitted = dict.fromkeys(flag for flag in node.flags if flag.startswith(family))
            refusals.expect_no_start(self.report, node, advice[name], **omitted)

    def change_partitions(self, target: int) -> None:
        with (node := self.deployment.instance(target)).stopped():
            refusals.expect_no_start(self.report, node, "was created with", partitions=2)

    def start_on_backup(self, target: int) -> None:
        self.backups.back_up(target)
        backup = max(self.backups.folder.glob("*Z"))
        with (node := self.deployment.instance(target)).stopped():
            refusals.expect_no_start(self.report, node, "daybook restore", data_dir=backup)
        self.report.require(1, "backup_damaged", lambda: tool_problem("verify", backup), 0)

    def share_backups(self, _: int) -> None:
        foreign = self._foreign_directory(1)
        with self.backups.guarding_newest():
            for _ in range(2):
                self.report.note(tool_problem("backup", foreign, self.backups.folder, "--keep=1") or "it is backed up")

    def lose_history_file(self, target: int) -> None:
        with (node := self.deployment.instance(target)).stopped():
            (node.data_dir / "history").unlink()

    def replace(self, source: str, place: str, target: int) -> None:
        """A part of a data directory is old, lost or foreign."""
        node = self.deployment.instance(target)
        if source == "old":
            self._roll_back(node, place)
            return
        files = self._foreign_directory(target) if source == "foreign" else None
        if files and self.has("replicated"):
            with node.stopped():
                refusals.expect_no_start(self.report, node, "--cluster_import", data_dir=files)
        elif self.has("replicated") or (source, place) == ("lost", "models"):
            with node.stopped():
                self._install(node, place, None)
        else:
            self._run_on_wrong_files(node, place, files)

    def _roll_back(self, node: Node, place: str) -> None:
        def accept_loss() -> float:
            self._install(node, place, snapshot)
            if place == "volume" and not self.has("second_register"):  # nothing is left of the later erasures
                self.client.history.hidden_since = hidden
            if place == "log":
                self.branches.expect_conflict(PROMOTE)
            if place == "log" or (place == "volume" and not self.has("topics")):  # only topics reveal an old volume
                self.branches.promote()
            return since

        since, hidden = time.monotonic(), dict(self.client.history.hidden_since)
        with node.stopped():
            snapshot = self._snapshot(node)
        self.branches.liveness.settle()
        if self.has("replicated") or place == "models":
            with node.stopped():
                self._install(node, place, snapshot)
            return
        # Topics may bring every write back, which makes the newest backup redundant.
        with contextlib.nullcontext() if self.has("topics") else self.backups.guarding_newest():
            self.branches.rewind(accept_loss)
            self.backups.renew()

    def _run_on_wrong_files(self, node: Node, place: str, files: pathlib.Path | None) -> None:
        """No write is lost, in the service or in its followers, because the operator puts the right files back."""
        is_conflict = place in ("models", "log")
        with self.branches.workload.paused():
            write = self.client.execute("post", f"{GROUPS[0]}.bob")
            self.branches.liveness.settle()
            self.branches.await_publisher()
            with node.stopped():
                right = self._snapshot(node)
                self._install(node, place, files)
                if files is None:
                    self._expect_no_empty_start(node, place)
                if files is None and place == "log":
                    pass  # its read models keep --init from creating another
                elif is_conflict or self.has("topics"):
                    self.branches.expect_conflict(PROMOTE if is_conflict else self.branches.topics_advice)
                else:
                    with self.branches.running_wrongly():
                        refusals.expect_lost_token(self.client, node, write)
                if is_conflict and not tool_problem("verify", node.data_dir):
                    self.report.violate(7, "mistake_unnoticed", "daybook verify finds no conflict")
                if place == "models":
                    self.branches.promote()
                else:
                    self._install(node, place if is_conflict else "volume", right)
            for query in self.deployment.queries:
                with query.stopped():
                    pass  # it reports a conflict until it restarts

    def _expect_no_empty_start(self, node: Node, place: str) -> None:
        """The start is refused. The operator then makes the next mistake, and runs --init."""
        refusals.expect_no_start(self.report, node, "there is no data in")
        code, output = node.run_once(init="true")
        if code != (1 if place == "log" else 0):
            self.report.violate(7, "mistake_accepted", f"without its {place}, --init exits with {code}: {output}")

    def _snapshot(self, node: Node) -> pathlib.Path:
        shutil.rmtree(snapshot := self.deployment.folder / "snapshot", ignore_errors=True)
        shutil.copytree(node.data_dir, snapshot)
        return snapshot

    def _install(self, node: Node, place: str, files: pathlib.Path | None) -> None:
        self.report.note(f"{node} gets its {place} from {files.name}/" if files else f"{node} loses its {place}")
        for folder in PLACES[place]:
            shutil.rmtree(node.data_dir / folder)
            if files:
                shutil.copytree(files / folder, node.data_dir / folder)
            else:
                (node.data_dir / folder).mkdir(mode=0o700)  # as if it were not mounted

    def _foreign_directory(self, target: int) -> pathlib.Path:
        """Another installation of the service. For an even target, its log is the longer one."""
        def unopened(first: int) -> str:
            body = {"owner": "ann", "client_id": "north", "entry": FOREIGN}
            requests = [{"method": "PUT", "path": f"/wallets/{GROUPS[number % len(GROUPS)]}.ann.{FOREIGN}{number}",
                         "body": body} for number in range(first, first + 20)]
            response = self.client.request(other, "staff", "POST /operations:batch", {"requests": requests})
            if response.status == 200:
                token = {"Consistency-Token": response.headers["Consistency-Token"]}
                response = self.client.request(other, "staff", "GET /wallets", None, token)
            return "" if response.status == 200 else str(response)

        count = 1 if target % 2 else 4 * len(self.client.history.writes)
        with self.deployment.other_installation() as other:
            for first in range(0, count, 20):
                self.report.require(6, "no_start", functools.partial(unopened, first))
        return other.data_dir
