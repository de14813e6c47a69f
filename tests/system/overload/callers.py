"""The service's callers: writers, who note each response, and those who only hold its resources."""

import asyncio
import contextlib
import dataclasses
import itertools
import json
import random
import socket
import time

from tests.system.overload.grpc_client import Connection, field

BATCH, LARGEST_BATCH = 25, 1000
GRPC_CONNECTIONS = 16
Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]


@dataclasses.dataclass
class Tally:
    acknowledged: set[str] = dataclasses.field(default_factory=set)  # the accounts' emails
    refused: int = 0
    refusal_seconds: list[float] = dataclasses.field(default_factory=list)

    def note(self, emails: list[str], results: list[bool]) -> None:
        self.acknowledged.update(itertools.compress(emails, results))
        self.refused += results.count(False)


class Writers:
    """Creates accounts, BATCH at a time."""

    def __init__(self, ports: dict[str, int]) -> None:
        self.ports = ports
        self.numbers = itertools.count()
        self.rest, self.grpc = Tally(), Tally()
        self.unexpected_statuses: set[int] = set()
        self.idle: list[Streams] = []
        self.channels: dict[int, Connection] = {}
        self.connecting = asyncio.Lock()

    def _emails(self, count: int = BATCH) -> list[str]:
        return [f"n{next(self.numbers)}@example.com" for _ in range(count)]

    async def over_rest(self, count: int = BATCH) -> bool:
        emails, began = self._emails(count), time.monotonic()
        body = json.dumps({"requests": [
            {"method": "POST", "path": "/accounts", "headers": {"Idempotency-Key": email},
             "body": {"client_id": "acme", "holder": "Ann Smith", "email": email}} for email in emails]}).encode()
        statuses = [503] * count
        with contextlib.suppress(OSError, asyncio.IncompleteReadError):  # a closed connection is a refusal
            statuses = await self._post_batch(body, count)
        self.unexpected_statuses |= {status for status in statuses if status >= 300} - {408, 429, 503}
        self.rest.note(emails, [status < 300 for status in statuses])
        if max(statuses) >= 300:
            self.rest.refusal_seconds.append(time.monotonic() - began)
        return max(statuses) < 300

    async def _post_batch(self, body: bytes, count: int) -> list[int]:
        while self.idle and self.idle[-1][0].at_eof():
            self.idle.pop()[1].close()
        port = self.ports["rest"]
        reader, writer = self.idle.pop() if self.idle else await asyncio.open_connection("127.0.0.1", port)
        with contextlib.ExitStack() as closing:
            closing.callback(writer.close)
            writer.write(b"POST /operations:batch HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n" % len(body)
                         + body)
            head = await reader.readuntil(b"\r\n\r\n")
            response = await reader.readexactly(int(head.split(b"Content-Length: ")[1].split()[0]))
            if (status := int(head.split()[1])) != 200:
                return [status] * count
            closing.pop_all()
        self.idle.append((reader, writer))
        return [one["status"] for one in json.loads(response)["responses"]]

    async def over_grpc(self) -> bool:
        emails = self._emails()
        results = [False] * BATCH
        with contextlib.suppress(OSError):
            channel = await self._channel(next(self.numbers) % GRPC_CONNECTIONS)
            common = field(1, "acme") + field(2, "Ann Smith")
            calls = [channel.call("/accounts.v1.Accounts/Create", common + field(3, email), email) for email in emails]
            results = [await call for call in calls]
        self.grpc.note(emails, results)
        return all(results)

    async def _channel(self, number: int) -> Connection:
        async with self.connecting:
            if number not in self.channels or not self.channels[number].is_open:
                self.channels[number] = await Connection.open(self.ports["grpc"])
                self.channels[number].refusal_seconds = self.grpc.refusal_seconds
            return self.channels[number]


class Hoarders:
    """Opens connections that stay idle, and requests responses and streams that are never read."""

    def __init__(self, ports: dict[str, int], seed: int) -> None:
        self.ports = ports
        self.random = random.Random(seed)
        self.sockets: list[socket.socket] = []
        self.channels: list[Connection] = []

    async def add(self) -> None:
        kind = self.random.choices(("idle", "page", "events", "lists", "follow"), (30, 2, 4, 1, 3))[0]
        with contextlib.suppress(OSError):
            if kind == "idle":
                await self._connect(self.random.choice(("rest", "grpc", "admin")), "")
            elif kind in ("page", "events"):
                accept = "text/event-stream" if kind == "events" else "application/json"
                await self._connect("rest", f"GET /events HTTP/1.1\r\nHost: localhost\r\nAccept: {accept}\r\n\r\n" * 20)
            else:
                self.channels.append(channel := await Connection.open(self.ports["grpc"], reads=False))
                for _ in range(20 if kind == "lists" else 1):
                    if kind == "lists":
                        channel.call("/accounts.v1.Accounts/List", field(1, "acme") + b"\x20\xc8\x01")  # 200 rows
                    else:
                        channel.call("/daybook.v1.Events/Follow", b"")

    async def _connect(self, edge: str, request: str) -> None:
        self.sockets.append(connection := socket.socket())
        connection.setblocking(False)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        await asyncio.get_running_loop().sock_connect(connection, ("127.0.0.1", self.ports[edge]))
        connection.send(request.encode())

    def close(self) -> None:
        for connection in self.sockets:
            connection.close()
        for channel in self.channels:
            channel.transport.abort()
