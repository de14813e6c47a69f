"""A Python subscriber: `python -m daybook` follows the command side, and prints each event to its log."""

import json
import pathlib
from collections.abc import Callable
from typing import Any

from stack import python
from stack.base import HOST, ROOT
from stack.component import Component

REQUIREMENTS = pathlib.Path(__file__).with_name("subscriber-requirements.txt")


class Subscriber(Component):
    """Stores no cursor, so each start reads from the first event."""

    name = "subscriber"

    def __init__(self, directory: pathlib.Path, addresses: Callable[[], list[str]], attached: bool) -> None:
        super().__init__(directory, attached)
        self._addresses = addresses

    def command(self) -> list[str]:
        interpreter = python.environment(self.name, REQUIREMENTS) / "bin" / "python"
        return [str(interpreter), "-m", "daybook", "--name=stack", *self._addresses()]

    def environment(self) -> dict[str, str]:
        # gRPC's own threads would log into the middle of an event's line.
        return {"PYTHONPATH": str(ROOT / "framework" / "python"), "no_grpc_proxy": HOST, "GRPC_VERBOSITY": "NONE"}

    def is_ready(self) -> bool:
        return True  # it serves nothing, and the log may have no events

    def events(self) -> list[dict[str, Any]]:
        """Returns the events that it has received since its start."""
        complete_lines = self.said().split("\n")[:-1]
        return [json.loads(line) for line in complete_lines if line.startswith("{")]
