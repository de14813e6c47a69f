"""Load, subscriber processes and the final comparison, for the tests that kill both sides."""

import collections
import contextlib
import http.client
import json
import pathlib
import random
import sqlite3
import subprocess
import sys
import threading
from collections.abc import Sequence
from typing import Any

from tests.data_fault import data_fault
from tests.system.service import wait_for
from tests.system.subscriptions import case, sqlite_subscriber


class Load:
    """Writes to random instances until it is stopped. Failed writes are not retried, because the log is the truth."""

    def __init__(self, instances: Sequence[case.Instance]) -> None:
        self._instances = instances
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join()

    def _run(self) -> None:
        rng = random.Random(case.SEED)
        while not self._stopping.wait(0.01):
            commands = [case.bulk(rng.randrange(50), rng.randint(2, 5)) for _ in range(2)]
            with contextlib.suppress(OSError, http.client.HTTPException):
                rng.choice(self._instances).try_write(case.parcel(), case.parcel("Åre"), *commands)


class Subscriber:
    """A process of sqlite_subscriber.py, and its database."""

    def __init__(self, database: pathlib.Path, addresses: Sequence[str], part: str = "") -> None:
        self.addresses = list(addresses)
        self._command = [sys.executable, sqlite_subscriber.__file__, str(database), part]
        self._db = sqlite3.connect(database, timeout=60)
        self._db.executescript(sqlite_subscriber.SCHEMA)
        self._process = subprocess.Popen(self._command + self.addresses)

    def restart(self) -> None:
        self._check_running()
        self._process.kill()
        self._process.wait()
        self._process = subprocess.Popen(self._command + self.addresses)

    def close(self) -> None:
        self._process.kill()
        self._process.wait()
        self._db.close()

    def count(self) -> int:
        self._check_running()
        return self._db.execute("SELECT coalesce(max(rowid), 0) FROM events").fetchone()[0]

    def cursor(self) -> str:
        return self._db.execute("SELECT cursor FROM progress").fetchone()[0]

    def events(self) -> list[dict[str, Any]]:
        return [json.loads(event) for (event,) in self._db.execute("SELECT event FROM events ORDER BY rowid")]

    def _check_running(self) -> None:
        assert self._process.poll() is None, f"the subscriber exited with code {self._process.returncode}"


def wait_for_progress(subscribers: Sequence[Subscriber], events: int) -> None:
    goals = [(subscriber, subscriber.count() + events) for subscriber in subscribers]
    wait_for(lambda: all(one.count() >= goal for one, goal in goals), "each subscriber stores more events")


def check_equal_to_log(instance: case.Instance, group: Sequence[Subscriber]) -> None:
    """Together, the subscribers have each event once. Each stream is in one database, in order."""
    end = instance.poll("after=end")["cursor"]
    stored = instance.stored_events()

    def has_finished() -> bool:  # a slice's cursor passes the last foreign events only with a heartbeat
        return sum(one.count() for one in group) >= len(stored) or all(one.cursor() == end for one in group)

    wait_for(has_finished, "the subscribers catch up")
    expected = _by_stream(stored)
    copies = [_by_stream(subscriber.events()) for subscriber in group]
    assert sorted(stream for copy in copies for stream in copy) == sorted(expected), data_fault("the streams differ")
    for copy in copies:
        for stream, events in copy.items():
            assert events == expected[stream], data_fault(f"{stream} is {events}, but the log has {expected[stream]}")
    assert {event["partition"] for event in stored} == {0, 1, 2, 3}
    print(f"{len(group)} subscriber(s) equal the log: {len(stored)} events in {len(expected)} streams", flush=True)


def _by_stream(events: list[dict[str, Any]]) -> dict[str, list[dict[str, Any]]]:
    streams = collections.defaultdict(list)
    for event in events:
        streams[event["stream"]].append(event)
    return streams
