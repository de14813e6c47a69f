"""A service, its follower and a new repository."""

import argparse
import datetime
import json
import os
import pathlib
import random
import shutil
import tempfile
import unittest
import uuid
from collections.abc import Callable
from typing import Any
from unittest import mock

from stack import s3
from stack.base import HOST, wait_until
from stack.component import Component
from tests.data_fault import data_fault
from tests.system.lake.s3 import Server as Moto
from tests.system.service import Service, run_program, verify

PATIENCE_SECONDS = 120


def now() -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC)


class Follower(Component):
    name = "follower"

    def __init__(self, directory: pathlib.Path, argv: list[str]) -> None:
        super().__init__(directory)
        self._argv = argv

    def command(self) -> list[str]:
        return self._argv


class BackupCase(unittest.TestCase):
    given: argparse.Namespace
    server: Moto | s3.SeaweedFs
    service: Service

    def setUp(self) -> None:
        self.random = random.Random(self.given.seed)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-backups-")))
        self.data = self.folder / "data"
        self.repository = f"rclone:vault:{uuid.uuid4().hex}"
        self.use_password("correct")
        self.enterContext(mock.patch.dict(os.environ, s3.rclone_environment(self.folder / "rclone.conf"), clear=True))
        self.follower = Follower(self.folder / "follower", [])

    def use_password(self, password: str) -> None:
        (self.folder / "rclone.conf").write_text(s3.rclone_settings(self.server.url, password), "utf-8")

    @property
    def admin(self) -> str:
        return f"{HOST}:{self.service.ports['admin']}"

    def until(self, condition: Callable[[], object], what: str) -> None:
        if not wait_until(condition, PATIENCE_SECONDS):
            self.fail(f"{what}\n{self.follower.said()}{''.join(self.service.lines[-10:])}")

    def daybook(self, *arguments: object) -> Any:
        return json.loads(run_program(self.given.tool, *arguments, "--json").stdout)

    def refusal(self, *arguments: object) -> str:
        return run_program(self.given.tool, *arguments, code=1).stderr

    def follow(self, *options: str) -> None:
        argv = [self.given.tool, "backup", self.admin, self.repository, "--follow", "--upload_every=200ms", *options]
        self.follower = Follower(self.folder / "follower", argv)
        self.addCleanup(self.follower.stop, clean=False)
        self.follower.launch()

    def lag(self) -> float:
        (seconds,) = self.service.metric_values("backup_lag_seconds")
        return seconds

    def protected_until(self) -> datetime.datetime:
        """The service reports every write that was acknowledged before this time as backed up."""
        return now() - datetime.timedelta(seconds=self.lag())

    def await_protection(self) -> None:
        asked = now()
        self.until(lambda: self.protected_until() > asked, "the backup does not catch up")

    def lose_machine(self) -> None:
        self.service.kill()
        self.follower.stop(clean=False)
        shutil.rmtree(self.data)

    def stop_and_verify(self) -> None:
        self.assertEqual(self.service.stop(), 0)
        code, output = verify(self.service.binary, self.data)
        self.assertEqual(code, 0, data_fault(output))
