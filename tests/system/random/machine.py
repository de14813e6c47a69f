"""One process's disk, clock and outgoing connections, through service/machine.cc."""

import asyncio
import contextlib
import enum
import mmap
import pathlib
import struct
import threading
from collections.abc import Iterable, Iterator

from stack.base import HOST

CLOCK = 2 + 65536  # the index after the disk and the ports


class Disk(enum.IntEnum):
    SOUND = 0
    HANGING = 1
    FULL = 2
    FAILING_SYNC = 3


class Machine:
    def __init__(self, file: pathlib.Path) -> None:
        self.file = file
        file.write_bytes(bytes(2 * (CLOCK + 1)))
        with file.open("r+b") as opened:
            self._shared = mmap.mmap(opened.fileno(), 0)
        self._cuts: list[set[int]] = []
        self._proxies: list[asyncio.Server] = []
        self._connections: set[asyncio.Future[tuple[None, None]]] = set()
        self._loop = asyncio.new_event_loop()
        self._loop.set_exception_handler(lambda *_: None)  # connections break all the time here
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()

    def set_disk(self, state: Disk) -> None:
        self._set(0, state)

    def set_disk_mib(self, size: int) -> None:
        self._set(1, size)

    def set_clock(self, ahead_s: int) -> None:
        struct.pack_into("h", self._shared, 2 * CLOCK, ahead_s)

    def intercept(self, port: int) -> None:
        """Sends later connections to this loopback port through a proxy, so that they can be cut."""
        starting = asyncio.start_server(lambda reader, writer: self._forward(port, reader, writer), HOST, 0)
        self._proxies.append(asyncio.run_coroutine_threadsafe(starting, self._loop).result())
        self._set(2 + port, self._proxies[-1].sockets[0].getsockname()[1])

    @contextlib.contextmanager
    def cut(self, ports: Iterable[int]) -> Iterator[None]:
        """Meanwhile, no bytes pass, and no connection closes. They arrive afterwards, as retransmissions would."""
        self._cuts.append(cut := set(ports))
        try:
            yield
        finally:
            self._cuts.remove(cut)

    def close(self) -> None:
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        for proxy in self._proxies:
            proxy.close()
        while tasks := asyncio.all_tasks(self._loop):
            for task in tasks:
                task.cancel()
            self._loop.run_until_complete(asyncio.wait(tasks))
        self._loop.close()
        self._shared.close()

    def _set(self, index: int, value: int) -> None:
        struct.pack_into("H", self._shared, 2 * index, value)

    async def _forward(self, port: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError):
            await self._await_link(port)
            far_reader, far_writer = await asyncio.open_connection(HOST, port)
            both = asyncio.gather(self._copy(port, reader, far_writer), self._copy(port, far_reader, writer))
            self._connections.add(both)  # the loop has only weak references to its tasks
            await both
            self._connections.remove(both)

    async def _copy(self, port: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer):
            with contextlib.suppress(OSError):
                while data := await reader.read(65536):
                    await self._await_link(port)
                    writer.write(data)
                    await writer.drain()
            await self._await_link(port)

    async def _await_link(self, port: int) -> None:
        while any(port in cut for cut in self._cuts):
            await asyncio.sleep(0.1)
