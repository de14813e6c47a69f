"""What can mislead a repository: a stepped clock, a copy of the machine, and an upload that is cut off."""

import contextlib
import math
import os
import pathlib
import re
import secrets
import shlex
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator

from stack import s3
from stack.base import HOST
from tests.system.random import final
from tests.system.random.continuous_backup import ContinuousBackup, wall_time
from tests.system.random.deployment import run_tool, tool_problem
from tests.system.random.follower import Follower
from tests.system.random.history import FOREIGN
from tests.system.random.liveness import CANARIES
from tests.system.random.node import Node
from tests.system.random.report import Abort
from tests.system.random.restores import Protection
from tests.system.random.workload import GROUPS, VICTIM

CLONE_ORDERS = ("copy first", "copy first, then a restart", "race", "service first")
STEP_S = 10
CLOCK_SAMPLING_S = 2.5  # a running program reads the system's clock only every two seconds
SLOW_BYTES = 32 << 10  # rclone writes this much before it slows down
SLOW_RCLONE = '#!/bin/sh\ncase "$1" in rcat|copyto) export RCLONE_BWLIMIT=1k;; esac\nexec {} "$@"\n'


def create_twins(*folders: pathlib.Path) -> None:
    """Creates folders with one birth time, as copies of a disk have. Birth times have coarse steps."""
    while True:
        for folder in folders:
            folder.mkdir()
        births = subprocess.run(["stat", "--format=%w", *folders], check=True, capture_output=True, text=True).stdout
        if len(set(births.splitlines())) == 1:
            return
        for folder in folders:
            folder.rmdir()


class RepositoryMishaps:
    def __init__(self, continuous: ContinuousBackup) -> None:
        self.continuous, self.follower, self.node = continuous, continuous.follower, continuous.node
        self.client, self.deployment, self.report = continuous.client, continuous.deployment, continuous.report
        self.workload = continuous.branches.workload

    def step_clock(self, target: int) -> None:
        """The clock is ahead for an even target, and otherwise behind. It is then corrected."""
        with self.workload.paused():
            final.await_effects(self.client)  # no timer is left to fire early
            moments = [self._moment_between_writes()]
            for step in (-STEP_S if target % 2 else STEP_S, 0):
                self.report.note(f"the clock of {self.node} is off by {step} s")
                self.node.machine.set_clock(step)
                time.sleep(CLOCK_SAMPLING_S)
                moments.append(self._moment_between_writes())
            for moment in moments:
                self._restores_or_refuses(moment)
            self.continuous.check_repository()
            self._renew_repository()

    def clone_machine(self, target: int) -> None:
        """A copy of the files is refused. An exact copy follows into the same repository, and both take a write."""
        order = CLONE_ORDERS[target % len(CLONE_ORDERS)]
        self.report.note(f"the machine is cloned: {order}")
        with self.workload.paused():
            final.await_effects(self.client)
            with self._copy_of_service() as copy:
                self._confirm_move(copy)
                with contextlib.closing(self._follower_of(copy)) as follower:
                    self._write_on_both(copy, follower, order)
                if order == "service first" and self.follower.refusals:
                    self.report.violate(6, "needless_refusal", f"the service is refused: {self.follower.refusals[0]}")
                self._supersede_copy(self._check_choices())
                self._write_on_copy(copy, "b")
                if not tool_problem("backup", copy.address("admin"), self.follower.repository):
                    self.report.violate(7, "mistake_accepted", "the superseded copy is backed up")
            self.client.execute("post", CANARIES[0])
            self.continuous.resume_after("")
            self.continuous.check_repository()

    def cut_upload(self, _: int) -> None:
        """A follower writes through rclone and a slow link, and is killed as soon as a new object is visible."""
        def objects() -> set[pathlib.Path]:
            return {path for name in ("segments", "unfinished") for path in (self.follower.repository / name).glob("*")}

        (folder := self.deployment.folder / "rclone").mkdir(exist_ok=True)
        (folder / "rclone").write_text(SLOW_RCLONE.format(shlex.quote(shutil.which("rclone") or "false")), "utf-8")
        (folder / "rclone").chmod(0o755)
        environment = s3.rclone_environment(folder / "rclone.conf")
        environment |= {"PATH": f"{folder}:{environment['PATH']}", "TMPDIR": str(folder)}
        with self.follower.stopped(signal.SIGKILL), self.follower.log.open("ab") as log:
            for note in (secrets.token_hex(SLOW_BYTES), "small"):
                self.client.execute("post", VICTIM, effects={"note": note})
            before = objects()
            with subprocess.Popen(self.follower.command(f"rclone::local:{self.follower.repository}"), stdout=log,
                                  stderr=log, env=environment, start_new_session=True) as slow:
                try:
                    self.report.require(6, "backup_stalls", lambda: "" if objects() - before else "no upload begins")
                finally:
                    os.killpg(slow.pid, signal.SIGKILL)
            self.report.note(f"the upload is cut off at {[path.name for path in objects() - before]}")
            self.continuous.check_repository()

    def _moment_between_writes(self) -> int:
        self.client.execute("post", CANARIES[0])
        moment = wall_time(time.monotonic() + 0.2)
        time.sleep(0.4)
        self.client.execute("post", CANARIES[0])
        self.continuous.resume_after("")
        return moment

    def _restores_or_refuses(self, moment: int) -> None:
        if not (problem := self.continuous.restore_problem(moment)):
            self.continuous.try_restore(moment)
        elif "clock" in problem:
            self.report.note(problem)
        else:
            self.report.violate(1, "backup_damaged", problem)

    def _renew_repository(self) -> None:
        """Later rounds expect every covered time to be restorable."""
        with self.follower.stopped(signal.SIGKILL):
            shutil.rmtree(self.follower.repository)
            self.report.require(6, "tool_fails", lambda: tool_problem(
                "backup", self.node.address("admin"), self.follower.repository, "--init"), 0)
        self.report.require(6, "backup_stalls", lambda: len(list(self.follower.repository.glob("backups/*"))) < 2)
        self.follower.protections[:] = [Protection(time.monotonic(), -math.inf)]

    @contextlib.contextmanager
    def _copy_of_service(self) -> Iterator[Node]:
        """It reaches no partner, database or broker. The service moves too, so that the two look exactly alike."""
        with self.deployment.other_installation(continuous_backup="true") as copy:
            with copy.stopped(signal.SIGKILL), self.node.stopped(), self.follower.stopped(signal.SIGKILL):
                shutil.rmtree(copy.data_dir, ignore_errors=True)
                with self.node.moved_aside():
                    create_twins(self.node.data_dir, copy.data_dir)
                    for folder in (self.node.data_dir, copy.data_dir):
                        shutil.copytree(f"{self.node.data_dir}.old", folder, dirs_exist_ok=True)
                copy.flags["partner_url"] = f"http://{HOST}:{copy.ports['cluster']}"
                if self.deployment.plan.has("topics"):
                    copy.flags["drop_roles"] = "publish_events,consume_commands"
                if register := self.deployment.erasure_register:
                    copy.flags["erasure_register"] = shutil.copy(register, f"{register}.copy")
            self.report.require(6, "no_start", lambda: copy.admin("/continuous_backup").status != 200)
            yield copy
            copy.close()
        shutil.rmtree(copy.data_dir)

    def _confirm_move(self, copy: Node) -> None:
        """The repository refuses both new directories, and its restores stay possible."""
        with self.follower.stopped(signal.SIGKILL):
            self.report.require(6, "no_start", lambda: self.node.admin("/continuous_backup").status != 200)
            refusal = tool_problem("backup", copy.address("admin"), self.follower.repository)
            if "is a copy of the service" not in refusal:
                self.report.violate(1, "copy_accepted", refusal or "a copy of the files is backed up")
                raise Abort
            if problem := self.continuous.restore_problem(None):
                self.report.violate(1, "backup_damaged", problem)
            self._supersede_copy(refusal)

    def _follower_of(self, copy: Node) -> Follower:
        follower = Follower(copy, self.follower.repository, self.report, "copied-follower")
        follower.set_options([])
        return follower

    def _await_verdict(self, follower: Follower) -> None:
        begin = time.monotonic()
        self.report.require(6, "backup_stalls", lambda: "" if follower.refusals or follower.backed_up_until > begin
                            else f"{follower} neither catches up nor refuses")

    def _write_on_copy(self, copy: Node, name: str) -> None:
        body = {"owner": "ann", "client_id": "north", "entry": FOREIGN}
        request = f"PUT /wallets/{GROUPS[0]}.ann.{FOREIGN}{name}"
        self.report.require(6, "no_start", lambda: self.client.request(copy, "staff", request, body).status >= 300)

    def _write_on_both(self, copy: Node, follower: Follower, order: str) -> None:
        """Afterwards, at least one of the two followers has been refused."""
        if order == "service first":
            self.client.execute("post", CANARIES[0])
        self.continuous.resume_after("")
        restarts = order == "copy first, then a restart"
        with self.follower.stopped(signal.SIGKILL) if restarts else contextlib.nullcontext():
            follower.start()
            self._await_verdict(follower)
            self._write_on_copy(copy, "a")
            if order != "race":
                self._await_verdict(follower)
            if restarts:
                with self.node.stopped():
                    pass
        self.client.execute("post", CANARIES[0])
        self._await_verdict(self.follower)
        self._await_verdict(follower)

    def _check_choices(self) -> str:
        """Only an explicit choice is restored, and one of those offered is the real service's. Returns the refusal."""
        refusal = self.continuous.restore_problem(None)
        self.report.note(refusal or "the restore chooses")
        if "two histories" not in refusal or not tool_problem("verify", self.follower.repository):
            self.report.violate(1, "conflict_unnoticed", refusal or "a follower is refused, but the restore chooses")
            raise Abort
        if all(self._restores_copy(span) for span in re.findall(r"--span=\S+", refusal)):
            self.report.violate(1, "backup_damaged", f"no choice gives the real service: {refusal}")
        return refusal

    def _restores_copy(self, span: str) -> bool:
        shutil.rmtree(folder := self.deployment.folder / "trial", ignore_errors=True)
        restore = ("restore", self.follower.repository, folder / "data", f"--erasure_register={folder}/erasures", span)
        self.report.require(6, "tool_fails", lambda: tool_problem(*restore), 0)
        return FOREIGN in run_tool("events", folder / "data", "--stream=wallet", "--json")[0]

    def _supersede_copy(self, refusal: str) -> None:
        """One command, which the refusal has named, must give the repository to the real service."""
        backup = ("backup", self.node.address("admin"), self.follower.repository)
        with self.follower.stopped(signal.SIGKILL):
            self.report.require(6, "locked_out",
                                lambda: tool_problem(*backup, *re.findall(r"--supersede=\S+", refusal)), 0)
            self.follower.refusals.clear()
