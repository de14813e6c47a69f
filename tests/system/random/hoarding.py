"""Callers who only hold a process's files and memory, with idle connections and responses that they never read."""

import asyncio
import contextlib
import os
import resource
import threading
from collections.abc import Iterator

from tests.system.overload.callers import Hoarders
from tests.system.overload.grpc_client import Connection
from tests.system.random.client import Client
from tests.system.random.node import FEW_FILES, Node
from tests.system.random.report import SESSION_S

FOLLOW = "/daybook.v1.Events/Follow"
# Either of the two public ports alone gets more connections than the process may have files.
KINDS = {"http": 40, "grpc": 40, "admin": 10, "pages": 1, "stream": 2, "follow": 2}
CONNECTIONS = 3 * FEW_FILES
SPARE_FILES = 32  # for the stores


class Crowd(Hoarders):
    def __init__(self, client: Client, node: Node) -> None:
        super().__init__(node.ports, client.deployment.plan.seed)
        self.has_arrived, self.must_leave = threading.Event(), threading.Event()
        self.files_max = 0
        self._node, self._rights = node, client.rights_of("staff")

    async def stay(self) -> None:
        """Arrives at once, and then slowly replaces its oldest connections."""
        with contextlib.closing(self):
            while not self.must_leave.is_set():
                with contextlib.suppress(OSError):  # another fault may have stopped the process
                    for _ in range(20):
                        await asyncio.wait_for(self.add(), SESSION_S)
                self._count_files()
                if len(self.sockets) >= CONNECTIONS or not self._node.running():
                    self.has_arrived.set()
                while len(self.sockets) > CONNECTIONS:
                    self.sockets.pop(0).close()
                await asyncio.sleep(0.4 if self.has_arrived.is_set() else 0)

    async def add(self) -> None:
        kind = self.random.choices(list(KINDS), list(KINDS.values()))[0]
        if kind in self.ports:
            await self._connect(kind, "")
        elif kind == "follow":
            self.channels.append(channel := await Connection.open(self.ports["grpc"], reads=False))
            channel.call(FOLLOW, b"", metadata=self._rights)
        else:
            headers = self._rights | {"Accept": "text/event-stream" if kind == "stream" else "application/json"}
            lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
            await self._connect("http", f"GET /events HTTP/1.1\r\nHost: localhost\r\n{lines}\r\n" * 5)

    def _count_files(self) -> None:
        if running := self._node.running():
            with contextlib.suppress(OSError):
                self.files_max = max(self.files_max, len(os.listdir(f"/proc/{running.pid}/fd")))


@contextlib.contextmanager
def hoarded(client: Client, node: Node) -> Iterator[None]:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    crowd = Crowd(client, node)
    (thread := threading.Thread(target=lambda: asyncio.run(crowd.stay()), daemon=True)).start()
    try:
        crowd.has_arrived.wait(3 * SESSION_S)  # a frozen process accepts no connections
        yield
    finally:
        crowd.must_leave.set()
        thread.join()
    client.report.note(f"{node} had up to {crowd.files_max} files, with {len(crowd.sockets)} connections offered")
    if crowd.files_max > FEW_FILES - SPARE_FILES:
        client.report.violate(6, "files_exhausted", f"callers have made {node} open {crowd.files_max} files")


def unfollowed(client: Client, node: Node) -> str:
    """Describes the problem unless a new gRPC subscriber gets events."""
    async def follow() -> bool:
        channel = await Connection.open(node.ports["grpc"])
        try:
            return await channel.call(FOLLOW, b"", metadata=client.rights_of("staff"))
        finally:
            channel.transport.abort()

    with contextlib.suppress(OSError):
        if asyncio.run(asyncio.wait_for(follow(), SESSION_S)):
            return ""
    return f"a gRPC subscriber of {node} gets no events"
