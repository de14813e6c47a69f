"""Runs daybook-archive on free loopback ports, which it keeps across restarts."""

import json
import pathlib
import re
import urllib.parse
from collections.abc import Iterator
from typing import Any

from stack import web
from stack.base import BUILD, HOST, ROOT, Problem, free_ports
from stack.component import Component

PROGRAM = BUILD / "examples/archive/daybook-archive"
REQUIREMENTS = ROOT / "examples/archive/demo/requirements.txt"


class Archive(Component):
    name = "daybook-archive"

    def __init__(self, directory: pathlib.Path, program: pathlib.Path = PROGRAM, **settings: object) -> None:
        super().__init__(directory)
        self.program = program.resolve()
        self.data = self.directory / "data"
        self.http, self.grpc, self.admin = (f"{HOST}:{port}" for port in free_ports(3))
        self.settings = {"data_dir": self.data, "http_address": self.http, "grpc_address": self.grpc,
                         "admin_address": self.admin, **settings}

    def command(self) -> list[str]:
        if not self.program.exists():
            raise Problem(f"{self.program} is missing.", f"Run ./dev build --{BUILD.name} daybook-archive.")
        return [str(self.program), *(f"--{name}={value}" for name, value in self.settings.items())]

    def is_ready(self) -> bool:
        return web.ask(f"http://{self.admin}/readyz").status == 200

    def admin_page(self, path: str) -> str:
        """Returns "" if the archive does not respond."""
        return web.ask(f"http://{self.admin}{path}").body.decode()

    def records(self, outcome: str = "stored") -> int:
        """Counts the records with this outcome since the last start."""
        found = re.search(rf'archive_records_total{{outcome="{outcome}"}} (\S+)', self.admin_page("/metrics"))
        return int(float(found[1])) if found else 0

    def call(self, target: str, method: str = "GET", body: object = None, key: str = "") -> Any:
        """Waits until a write is visible. `key` is its idempotency key."""
        headers = {"Prefer": "wait=30"} | ({"Idempotency-Key": key} if key else {})
        response = web.ask(f"http://{self.http}{target}", method, body, 60, headers)
        if response.status not in (200, 201):
            raise Problem(f"{method} {target}: {response}", f"The log is {self.log}.")
        return json.loads(response.body)

    def search(self, **filters: object) -> Iterator[dict[str, Any]]:
        """Yields the events of all pages."""
        query = {"limit": 1000, "page_token": ""} | filters
        while query["page_token"] is not None:
            page = self.call(f"/archive?{urllib.parse.urlencode(query, doseq=True)}")
            yield from page["events"]
            query["page_token"] = page["next_page_token"]
