"""The workloads of a long list of sagas."""

import json
import pathlib
import socket
import urllib.parse
from collections.abc import Sequence

from bench.counts.waves import PATIENCE_SECONDS, Wave, request
from bench.counts.workloads import Workload
from stack import web
from stack.base import HOST, Problem, wait_until

BATCH = 500


def count_listed(admin_port: int) -> int:
    listed = 0
    cursor: str | None = ""
    while cursor is not None:
        query = urllib.parse.urlencode({"name": "validation", "limit": 1000, "cursor": cursor})
        response = web.ask(f"http://{HOST}:{admin_port}/console/processes?{query}")
        if response.status != 200:
            raise Problem(f"the sagas were not listed: {response}")
        page = json.loads(response.body)
        listed, cursor = listed + len(page["instances"]), page["next"]
    return listed


class Sagas(Workload):
    """one of 5,000 running sagas, in a complete list (only at full speed)"""

    program = "examples/accounts/accounts"
    units_per_step = 5_000
    stores = False
    is_timed = True
    have_started = False

    def settings(self, folder: pathlib.Path) -> Sequence[str]:
        self.partner = socket.create_server((HOST, 0), backlog=1024)  # it never responds
        url = f"http://{HOST}:{self.partner.getsockname()[1]}"
        return "--open_access", f"--validator_url={url}", f"--bank_url={url}"

    def preparation(self) -> list[Wave]:
        writes = [{"method": "POST", "path": "/accounts", "headers": {"Idempotency-Key": self.new_id()},
                   "body": {"client_id": "acme", "holder": "A", "email": f"h{number}@example.com"}}
                  for number in range(self.units_per_step)]
        return [Wave([request("POST /operations:batch", {"requests": writes[first:first + BATCH]})])
                for first in range(0, len(writes), BATCH)]

    def step(self) -> list[Wave]:
        return []

    def ask_admin(self, port: int) -> None:
        if not self.have_started:  # this is the warm-up
            self.have_started = True
            wait_until(lambda: count_listed(port) == self.units_per_step, PATIENCE_SECONDS, step=1)
        if (listed := count_listed(port)) != self.units_per_step:
            raise Problem(f"{listed} of {self.units_per_step} sagas were listed")


class ManySagas(Sagas):
    """the same among 60,000"""

    units_per_step = 60_000
