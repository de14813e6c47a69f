"""An operator's work with a continuous backup: keeping it running, and restoring from its repository."""

import datetime
import functools
import json
import math
import pathlib
import random
import re
import shutil
import signal
import time

from tests.system.random import restores
from tests.system.random.backups import Backups
from tests.system.random.deployment import run_tool
from tests.system.random.history import Log, Write, outcome_in
from tests.system.random.plan import MISTAKES, REPOSITORY_RESTORES, WRONG_FILES
from tests.system.random.report import Abort

EPOCH = datetime.datetime.fromtimestamp(0, datetime.UTC)
MICROSECOND = datetime.timedelta(microseconds=1)
NOT_COVERED = "does not cover"

Span = tuple[int, int]  # like every time that the tool reads or prints, in microseconds of the wall clock


def parse_time(text: str) -> int:
    return (datetime.datetime.fromisoformat(text) - EPOCH) // MICROSECOND


def format_time(moment: int) -> str:
    return f"{EPOCH + moment * MICROSECOND:%Y-%m-%dT%H:%M:%S.%fZ}"


def clock_offset_s() -> float:
    """The wall clock minus the monotonic one. A thread switch between two readings can only make it smaller."""
    return max(time.time() - time.monotonic() for _ in range(5))


def wall_time(monotonic: float) -> int:
    return round((monotonic + clock_offset_s()) * 1e6)


def monotonic_time(moment: int) -> float:
    return moment / 1e6 - clock_offset_s()


def covers(spans: list[Span], moment: int) -> bool:
    return any(first <= moment <= last for first, last in spans)


class ContinuousBackup:
    def __init__(self, backups: Backups) -> None:
        self.backups, self.branches = backups, backups.branches
        self.client, self.deployment, self.report = self.branches.client, backups.deployment, backups.report
        self.history, self.follower, self.node = self.client.history, self.deployment.follower, self.branches.node
        self._rng = random.Random(self.deployment.plan.seed)
        self._restored_until = 0.0  # by the last restore of the service

    def start(self) -> None:
        self.follower.start()
        self.report.require(6, "backup_stalls", lambda: not self.follower.protections and "no base backup is reported")
        self.follower.set_options([])

    def resume_after(self, action: str) -> None:
        """Rule 6: the backup catches up by itself. Only a restore or a mistake may need the operator."""
        begin, options = time.monotonic(), self.follower.options
        is_restore = action in ("restore", *REPOSITORY_RESTORES)
        may_refuse = is_restore or action in MISTAKES

        def behind() -> str:
            last_words = "".join(self.follower.refusals[-1:])
            if may_refuse and (advice := re.findall(r"--accept_timeline=\w+", last_words)):
                self._accept(advice)
            if action in WRONG_FILES and (advice := re.findall(r"--supersede=\S+", last_words)):
                self._confirm_move(advice)  # the operator has recreated the data directory from a copy
            return "" if self.follower.backed_up_until > begin else f"the backup does not catch up. {last_words}"

        self.report.require(6, "backup_stalls", behind)
        self.report.note("the continuous backup has caught up")
        if is_restore and self.follower.options == options:
            self.report.violate(7, "timeline_accepted", "the follower continues with a restored service unasked")
        if self.follower.refusals and not may_refuse:
            self.report.violate(6, "needless_refusal", f"the follower has exited: {self.follower.refusals[0]}")
        self.follower.refusals.clear()

    def lose_machine(self, target: int) -> None:
        """Restores the latest moment from the repository alone. A third of the targets restart the service first."""
        if target % 3 == 0:
            with self.node.stopped(signal.SIGKILL):
                pass  # the new chain may have no base yet when the machine is lost
        self._restore_lost_machine(target, None)

    def restore_to_time(self, target: int) -> None:
        """For an odd target, the machine is lost too. Otherwise the operator stops the service."""
        latest = wall_time(time.monotonic())  # some writes are always lost
        if target % 2:
            self._restore_lost_machine(target, latest)
            return

        def replace() -> float:
            with self.follower.stopped(), self.node.moved_aside():
                return self._replace_files(latest)[0]

        self.branches.rewind(replace)
        self._continue()

    def check_repository(self) -> None:
        """The repository is sound, and has every write that was reported as backed up."""
        with self.follower.stopped():
            self._spans()
            self.try_restore(None)

    def try_restore(self, moment: int | None) -> None:
        self._restore(*self._trial_paths(), moment)

    def restore_problem(self, moment: int | None) -> str:
        return self._run_restore(*self._trial_paths(), moment)[1]

    def _accept(self, options: list[str]) -> None:
        if options != self.follower.options:
            self.report.note(f"the operator gives the follower {options[0]}")
            self.follower.set_options(options)

    def _confirm_move(self, options: list[str]) -> None:
        self.report.note(f"the operator runs a backup with {options[0]}")
        with self.follower.stopped(signal.SIGKILL):
            run_tool("backup", self.node.address("admin"), self.follower.repository, *options)
            self.follower.refusals.clear()

    def _restore_lost_machine(self, target: int, latest: int | None) -> None:
        """The follower dies under load. The service outlives it until the test has read the log that will be lost."""
        def replace() -> float:
            if self.deployment.erasure_register:
                self.deployment.erasure_register.unlink()
            until, log = self._replace_files(latest)
            for wallet in restores.unprotected_erasures(self.history, log, self.follower.backed_up_until):
                self.history.hidden_since.pop(self.history.markers[wallet], None)
            return until

        self.branches.workload.await_burst(1 + target // 6 % 10)
        with self.follower.stopped(signal.SIGKILL):
            self.branches.rewind(replace, signal.SIGKILL)
        self._continue()

    def _replace_files(self, latest: int | None) -> tuple[float, Log]:
        """Restores a random covered time up to `latest`, or else the latest moment."""
        self.node.wipe()
        moment = None
        if latest is not None:
            self._try_gap(spans := self._spans())
            self.try_restore(self._covered_time(spans, latest))
            moment = self._covered_time(spans, latest)
        self._restored_until, log = self._restore(self.node.data_dir, self.deployment.erasure_register, moment)
        self.report.note(f"{self.node} is restored {'to a chosen time' if moment else 'to the latest moment'}, "
                         f"{format_time(wall_time(self._restored_until))}")
        return self._restored_until, log

    def _continue(self) -> None:
        for write in self.history.acknowledged():
            if write.end < self._restored_until:
                self.report.require(6, "no_recovery", functools.partial(self._unrepeated, write))
        self.backups.renew()

    def _unrepeated(self, write: Write) -> str:
        response = self.client.send(write, self.node)  # the client reports a refusal
        if response.status == 202 and (outcome := outcome_in(json.loads(response.body))) != write.outcome:
            self.report.violate(1, "retry_differs", f"{write} had {write.outcome}, but its retry gets {outcome}")
        return "" if 200 <= response.status < 429 else f"the retry of {write} gets {response}"

    def _covered_time(self, spans: list[Span], latest: int) -> int:
        """Usually among concurrent requests, and often on the current branch, shortly before an erasure."""
        writes = self._rng.choice((self.history.writes, self.history.acknowledged(), self.history.erasures()))
        moments = [wall_time(write.start + self._rng.uniform(-0.005, 0.01)) for write in writes]
        moments += self._rng.choice(spans)
        return self._rng.choice([one for one in moments if one <= latest and covers(spans, one)] or [spans[0][0]])

    def _try_gap(self, spans: list[Span]) -> None:
        """A time between two spans is refused, with the nearest ones, and those can be restored."""
        edges = [spans[0][0] - 10**6, *(edge for span in spans for edge in span), spans[-1][1] + 10**6]
        gaps = [(first, last) for first, last in zip(edges[::2], edges[1::2], strict=True) if last - first > 1]
        for first, last in gaps:
            moment = self._rng.randrange(first + 1, last)
            if any(restores.was_protected(self.history, self.follower.protections, monotonic_time(one))
                   for one in (first + 1, moment, last - 1)):
                self.report.violate(1, "false_gap", f"the repository lacks {format_time(first)} to {format_time(last)}")
            problem = self.restore_problem(moment)
            nearest = [parse_time(text) for text in re.findall(r"nearest \w+ time is (\S+Z)", problem)]
            if NOT_COVERED not in problem or nearest != [edge for edge in (first, last) if covers(spans, edge)]:
                self.report.violate(1, "gap_unnoticed", f"{format_time(moment)} lies between {format_time(first)} and "
                                                        f"{format_time(last)}, but {problem or 'it is restored'}")
        self.try_restore(self._rng.choice(edges[1:-1]))

    def _trial_paths(self) -> tuple[pathlib.Path, pathlib.Path]:
        shutil.rmtree(folder := self.deployment.folder / "trial", ignore_errors=True)
        return folder / "data", folder / "erasures"

    def _run_restore(self, data_dir: pathlib.Path, register: pathlib.Path | None,
                     moment: int | None) -> tuple[str, str]:
        before = [f"--before={format_time(moment)}"] if moment else []
        second = [f"--erasure_register={register}"] if register else []
        return run_tool("restore", self.follower.repository, data_dir, "--json", *second, *before)

    def _restore(self, data_dir: pathlib.Path, register: pathlib.Path | None, moment: int | None) -> tuple[float, Log]:
        """Checks the files before a service starts on them, which could get lost events back from its topics."""
        printed = self._output(self._run_restore(data_dir, register, moment))
        until = parse_time(json.loads(printed)["restored_until"])
        if moment and until != moment:
            self.report.violate(1, "wrong_time", f"--before={format_time(moment)} restores {format_time(until)}")
        log: Log = {}
        lines = self._output(run_tool("events", data_dir, "--stream=wallet", "--json")).splitlines()
        for event in map(json.loads, lines):
            log.setdefault(event["stream"].removeprefix("wallet/"), []).append(event["event"]["entry"])
        promised = -math.inf if moment else self.follower.backed_up_until
        for finding in restores.check_log(self.history, log, monotonic_time(until), promised):
            self.report.violate(*finding)
        return monotonic_time(until), log

    def _spans(self) -> list[Span]:
        found = json.loads(self._output(run_tool("verify", self.follower.repository, "--json")))["spans"]
        self.report.note("the repository covers " + ", ".join(f"{one['from']} to {one['until']}" for one in found))
        spans = {(parse_time(one["from"]), parse_time(one["until"])) for one in found}
        # The span of an idle copy lies within the service's.
        return sorted(one for one in spans if not any(first < one[0] and one[1] < last for first, last in spans))

    def _output(self, result: tuple[str, str]) -> str:
        output, problem = result
        if problem:
            self.report.violate(1, "backup_damaged", problem)
            raise Abort
        return output
