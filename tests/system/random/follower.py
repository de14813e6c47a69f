"""`daybook backup --follow` beside a single instance, and what that instance reports about its backup."""

import json
import math
import os
import pathlib
import subprocess
import time

from stack import process
from tests.system.random.restores import Protection
from tests.system.random.node import TOOL, Node
from tests.system.random.report import Report
from tests.system.random.supervised import Supervised


class Follower(Supervised):
    def __init__(self, service: Node, repository: pathlib.Path, report: Report, name: str = "follower") -> None:
        super().__init__(repository.with_name(f"{name}.log"), report)
        self.repository = repository
        self.options = ["--init"]
        self.refusals: list[str] = []  # its last words, each time that it has exited with an error
        self.backed_up_until = -math.inf  # by the lag, every write acknowledged before this time can be restored
        self.protections: list[Protection] = []  # at most one for each process of the service
        self._service = service
        self._watched: subprocess.Popen[bytes] | None = None
        self._watched_since = math.inf

    def set_options(self, options: list[str]) -> None:
        """They apply to its next start, which no backoff delays."""
        with self._lock:
            self.options, self.failed_starts, self._start_at = options, 0, 0.0

    def command(self, repository: object) -> list[str]:
        return [str(TOOL), "backup", self._service.address("admin"), str(repository), "--follow",
                "--upload_every=200ms", "--base_every=5s", *self.options]

    def _launch(self) -> subprocess.Popen[bytes]:
        (scratch := self.log.with_suffix(".tmp")).mkdir(exist_ok=True)
        command = self.command(self.repository)
        with self.log.open("ab") as output:
            return subprocess.Popen(command, stdout=output, stderr=output, env=os.environ | {"TMPDIR": str(scratch)})

    def _note_failure(self, code: int) -> None:
        super()._note_failure(code)
        self.refusals.append(process.tail(self.log, 1))

    def _probe(self) -> None:
        """Reads the lag, as a monitoring system would."""
        service, asked_at = self._service.running(), time.monotonic()
        response = self._service.admin("/continuous_backup")
        if response.status != 200 or not service or service is not self._service.running():
            return
        if service is not self._watched:
            self._watched, self._watched_since = service, time.monotonic()
        until = asked_at - json.loads(response.body)["lag_seconds"]
        self.backed_up_until = max(self.backed_up_until, until)
        if until <= self._watched_since:
            return  # this process may have no base yet
        if not self.protections or self.protections[-1].since < self._watched_since:
            self._report.note(f"{self._service} reports that it has a base backup")
            self.protections.append(Protection(time.monotonic(), until))
        self.protections[-1].until = max(self.protections[-1].until, until)
