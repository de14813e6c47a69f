"""The workloads of a sorted and searched list, with the rows of ./dev bench pages."""

import itertools
import resource
import select
import socket
from collections.abc import Iterable
from typing import Any

from bench.counts.waves import Wave, request
from bench.counts.workloads import Workload
from bench.pages.sides import FIRST_SURNAME, PAGE, make_rows
from stack.base import HOST, Problem

ROWS = 60_000  # with a cache of 4 MiB, they stand for a million rows with the default cache
BATCH = 500
WATCHERS = 2000


def put(rows: Iterable[dict[str, Any]]) -> Wave:
    writes = [{"method": "PUT", "path": f"/accounts/{row['id']}", "body": row} for row in rows]
    return Wave([request("POST /operations:batch", {"requests": writes})])


class NewRow(Workload):
    """a command that adds a row to a list with one sort field and two searched words"""

    program = "bench/listed_accounts"
    units_per_step = BATCH

    def __init__(self, banks_address: str) -> None:
        super().__init__(banks_address)
        self.rows = make_rows(100 * ROWS)

    def step(self) -> list[Wave]:
        return [put(itertools.islice(self.rows, BATCH))]


class Change(Workload):
    """a command that changes an unindexed field of such a row"""

    program = NewRow.program
    units_per_step = BATCH
    stores = False

    def step(self) -> list[Wave]:
        balance = self.random.randrange(10**7)
        return [put(row | {"balance": balance} for row in make_rows(BATCH))]


class Watched(Change):
    """the same change while 2,000 live lists of other clients wait"""

    def __init__(self, banks_address: str) -> None:
        super().__init__(banks_address)
        self.watchers: dict[int, socket.socket] = {}  # by descriptor
        self.responses = select.epoll()

    def is_warm(self, port: int) -> bool:
        if self.watchers:
            return True
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        for _ in range(WATCHERS):
            watcher = socket.create_connection((HOST, port))
            self.watchers[watcher.fileno()] = watcher
            self.responses.register(watcher, select.EPOLLIN)
            self.watch(watcher)
        return False

    def watch(self, watcher: socket.socket) -> None:
        headers = {"If-None-Match": "*", "Prefer": "wait=60"}
        watcher.sendall(request(f"GET /accounts?client_id=other{watcher.fileno()}", None, headers))

    def step(self) -> list[Wave]:
        for descriptor, _ in self.responses.poll(0):
            if not (response := self.watchers[descriptor].recv(4096)).startswith(b"HTTP/1.1 304"):
                raise Problem(f"a live list has got {response[:300]!r}", "Raise the limit on open files.")
            self.watch(self.watchers[descriptor])
        return super().step()


class Sorted(Workload):
    """the first sorted page of 50 among 60,000 such rows, with a cache of 4 MiB"""

    program = NewRow.program
    flags = ("--read_model_cache_mib=4",)
    units_per_step = 8
    stores = False
    query = "sort=-holder"

    def history(self) -> list[Wave]:
        rows = make_rows(ROWS)
        return [put(itertools.islice(rows, BATCH)) for _ in range(ROWS // BATCH)]

    def step(self) -> list[Wave]:
        surnames = (FIRST_SURNAME + self.random.randrange(ROWS // PAGE) for _ in range(self.units_per_step))
        return [Wave([request(f"GET /accounts?{self.query.format(surname=one, hundred=one // 100)}")])
                for one in surnames]


class Range(Sorted):
    """such a page from a random name on"""

    query = "holder.gte=n{surname}"


class Common(Sorted):
    """a search among them for a word of every tenth row"""

    query = "q=emil"


class Rare(Sorted):
    """a search for a random word of 50 rows"""

    query = "q=n{surname}"


class Prefix(Sorted):
    """a search for a random prefix of 100 words, among 1,200 with its initial"""

    query = "q=n{hundred}"
