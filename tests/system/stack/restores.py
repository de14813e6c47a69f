"""What operators do to the data directory of a service that follows BOS."""

import pathlib
import shutil
from typing import Any

from tests.system.service import run_program


class Restores:
    """tool: the program `daybook`. Each fault kills the service, and leaves it stopped."""

    def __init__(self, tool: pathlib.Path, service: Any) -> None:
        self.tool = tool
        self.service = service
        self.data = service.directory / "data"
        self.backups = service.directory / "backups"

    def daybook(self, *arguments: object) -> str:
        return run_program(self.tool, *arguments).stdout

    def back_up(self) -> None:
        shutil.rmtree(self.backups, ignore_errors=True)
        self.daybook("backup", self.service.address("admin"), self.backups)

    def lose_directory(self) -> None:
        self.service.stop(clean=False)
        shutil.rmtree(self.data)

    def restore(self) -> None:
        self.lose_directory()
        self.daybook("restore", self.backups, self.data)

    def roll_back(self, folder: str) -> None:
        """Replaces one folder with that of the backup."""
        self.service.stop(clean=False)
        older = self.service.directory / "older"
        self.daybook("restore", self.backups, older)
        shutil.rmtree(self.data / folder)
        (older / folder).rename(self.data / folder)
        shutil.rmtree(older)

    def roll_back_log(self) -> None:
        self.roll_back("events")
        self.daybook("promote", self.data)
