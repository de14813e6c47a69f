"""What the tests of this folder share. __main__.py passes its options in the environment."""

import json
import os
import pathlib
import re
import tempfile
import unittest
import uuid
from typing import Any

from stack.base import free_ports
from tests.system.service import Service, run_program

SERVICE = os.environ["SUBSCRIPTIONS_SERVICE"]
TOOL = os.environ["SUBSCRIPTIONS_TOOL"]
KILLS = int(os.environ["SUBSCRIPTIONS_KILLS"])
EVENTS = int(os.environ["SUBSCRIPTIONS_EVENTS"])
SEED = int(os.environ["SUBSCRIPTIONS_SEED"])


def process_status(pid: int, field: str) -> int:
    """Returns a number from /proc/PID/status. Sizes are in KiB."""
    found = re.search(rf"^{field}:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text(), re.MULTILINE)
    assert found
    return int(found[1])


def run_tool(*arguments: str) -> str:
    return run_program(TOOL, *arguments).stdout


def parcel(to: str = "Riga") -> dict[str, Any]:
    """A request for a batch, which stores one event in a new stream."""
    headers = {"Idempotency-Key": str(uuid.uuid4())}
    return {"method": "POST", "path": "/clients/C1/parcels", "headers": headers, "body": {"to": to}}


def bulk(key: object, events: int, padding: int = 0, **fields: object) -> dict[str, Any]:
    """A request for a batch, which stores several events in the stream bulk/KEY."""
    return {"method": "PUT", "path": f"/bulk/{key}", "body": {"i32": events, "u32": padding, **fields}}


class Instance:
    """The test program, which keeps its ports across restarts."""

    def __init__(self, data_dir: pathlib.Path, *flags: str) -> None:
        self.data_dir = data_dir
        self.http, self.grpc, self.admin = (f"127.0.0.1:{port}" for port in free_ports(3))
        self._flags = (f"--http_address={self.http}", f"--grpc_address={self.grpc}", f"--admin_address={self.admin}",
                       *flags)
        self.start()

    def start(self) -> None:
        self.service = Service(SERVICE, str(self.data_dir), *self._flags)

    def kill(self) -> None:
        code = self.service.process.poll()
        self.service.kill()
        assert code is None, f"the service had exited with code {code}"

    def close(self) -> None:
        self.service.__exit__()

    def write(self, *requests: dict[str, Any]) -> None:
        statuses = self.try_write(*requests)
        assert statuses == {202}, statuses

    def try_write(self, *requests: dict[str, Any]) -> set[int]:
        """Sends a batch, and returns the statuses of its responses."""
        status, _, body = self.service.request("POST", "/operations:batch", {"Content-Type": "application/json"},
                                               json.dumps({"requests": requests}))
        return {response["status"] for response in json.loads(body)["responses"]} if status == 200 else {status}

    def poll(self, query: str) -> dict[str, Any]:
        status, _, body = self.service.request("GET", f"/events?{query}")
        assert status == 200, body
        return json.loads(body)

    def metric(self, series: str) -> float:
        _, _, body = self.service.request("GET", "/metrics", edge="admin")
        found = re.search(rf"^\w*{re.escape(series)} (\S+)$", body.decode(), re.MULTILINE)
        assert found, f"there is no metric {series}"
        return float(found[1])

    def stored_events(self) -> list[dict[str, Any]]:
        return [json.loads(line) for line in run_tool("events", self.admin, "--json").splitlines()]


class ServiceCase(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="daybook-subscriptions-")))

    def start(self, *flags: str, name: str = "data") -> Instance:
        instance = Instance(self.folder / name, *flags)
        self.addCleanup(instance.close)
        return instance
