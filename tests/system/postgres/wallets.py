"""Runs and calls the service of wallets.cc, and its PostgreSQL server."""

import contextlib
import json
import os
import pathlib
import signal
import sys
import uuid

from stack import process
from stack.postgres import Postgres, why_missing
from tests.system.service import Service, wait_for

SKIPPED = 77
WRITERS = "pg_stat_activity WHERE datname = current_database() AND application_name = 'daybook writer wallets'"


@contextlib.contextmanager
def running_postgres(folder):
    if missing := why_missing():
        print(f"skipped: {missing}")
        sys.exit(SKIPPED)
    server = Postgres(folder / "postgres")
    try:
        yield server.start()
    finally:
        server.remove()


def signal_postgres(server, number):
    """Signals the server's main process and its children. Returns their ids and start times."""
    os.kill(server.pid, signal.SIGSTOP)  # so that it starts no more children
    children = pathlib.Path(f"/proc/{server.pid}/task/{server.pid}/children").read_text("ascii").split()
    family = [(pid, process.started_at(pid)) for pid in (*map(int, children), server.pid)]
    for pid, _ in family:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)
    return family


def kill_postgres(server):
    family = signal_postgres(server, signal.SIGKILL)
    wait_for(lambda: not any(process.is_alive(*member) for member in family), "PostgreSQL has ended")


class Wallets(Service):
    def send(self, wallet, verb, body=None, *, wait=30):
        """Returns the status, the consistency token and the body."""
        headers = {"Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
        if wait:
            headers["Prefer"] = f"wait={wait}"
        status, headers, text = self.request("POST", f"/wallets/{wallet}:{verb}", headers, json.dumps(body or {}),
                                             timeout=60)
        return status, headers.get("Consistency-Token"), json.loads(text)

    def deposit(self, wallet, cents, wait=30):
        """Returns the consistency token."""
        status, token, body = self.send(wallet, "deposit", {"cents": cents}, wait=wait)
        assert status < 300, body
        return token

    def get(self, target, token=None, handling="lenient"):
        """Returns the body, or else the error's reason."""
        headers = {"Prefer": f"handling={handling}"} | ({"Consistency-Token": token} if token else {})
        status, _, text = self.request("GET", target, headers, timeout=60)
        body = json.loads(text)
        return body if status == 200 else body["type"].split(":")[-1].upper().replace("-", "_")

    def total(self, token=None):
        found = self.get("/total", token)
        return found["cents"] if isinstance(found, dict) else found

    def cents(self, wallet):
        found = self.get(f"/wallet?id={wallet}")
        return found["cents"] if isinstance(found, dict) else found

    def first_served(self, wallet):
        """Returns the wallet's cents in the first response that does not wait for a rebuild."""
        return wait_for(lambda: (found := self.cents(wallet)) != "CATCHING_UP" and found, "the table is served")

    def rebuilds(self):
        return sum("in PostgreSQL is being rebuilt" in line for line in self.lines)

    def admin(self, method, target):
        return json.loads(self.request(method, target, edge="admin")[2])

    def models(self):
        return {model["name"]: model for model in self.admin("GET", "/status")["models"]}

    def wait_model(self, name, field, text):
        wait_for(lambda: text in str(self.models()[name][field]), f"{field} of {name} has {text}")

    def wait_caught_up(self):
        wait_for(lambda: all(one["caught_up"] and not one["lag_events"] for one in self.models().values()), "no lag")
        return self
