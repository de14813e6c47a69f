"""Stands between a client and a Kafka broker, and says once that the cluster has no controller.

usage: no_controller.py PORT-OF-THE-BROKER

A cluster that has just started, or whose brokers were cut off for a moment, answers so. Prints its own port, and ends
when its standard input does.
"""

import asyncio
import os
import struct
import sys
from collections.abc import AsyncIterator

HOST = "127.0.0.1"
METADATA = 3
FLEXIBLE = 9  # from this version on, texts are written differently


def without_controller(answer: bytes, version: int) -> bytes:
    """The answer to a request for metadata, which begins with the request's number, with -1 as the controller."""
    at = 8 if version >= 3 else 4

    def skip_text(at: int) -> int:
        return at + 2 + max(0, struct.unpack_from(">h", answer, at)[0])

    brokers = struct.unpack_from(">i", answer, at)[0]
    at += 4
    for _ in range(brokers):
        at = skip_text(at + 4) + 4
        at = skip_text(at) if version >= 1 else at
    at = skip_text(at) if version >= 2 else at
    return answer[:at] + struct.pack(">i", -1) + answer[at + 4 :]


class Between:
    def __init__(self, broker: int) -> None:
        self.broker = broker
        self.has_lied = False

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        from_broker, to_broker = await asyncio.open_connection(HOST, self.broker)
        versions: dict[int, int] = {}  # of the requests for metadata
        await asyncio.gather(self._ask(reader, to_broker, versions), self._answer(from_broker, writer, versions))

    async def _ask(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, versions: dict[int, int]) -> None:
        async for message in messages(reader):
            kind, version, number = struct.unpack_from(">hhi", message)
            if kind == METADATA and 1 <= version < FLEXIBLE:
                versions[number] = version
            send(writer, message)
        writer.close()

    async def _answer(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter,
                      versions: dict[int, int]) -> None:
        async for message in messages(reader):
            version = versions.pop(struct.unpack_from(">i", message)[0], None)
            if version is not None and not self.has_lied:
                self.has_lied = True
                message = without_controller(message, version)
            send(writer, message)
        writer.close()


async def messages(reader: asyncio.StreamReader) -> AsyncIterator[bytes]:
    while True:
        try:
            size = struct.unpack(">i", await reader.readexactly(4))[0]
            yield await reader.readexactly(size)
        except (asyncio.IncompleteReadError, ConnectionError):
            return


def send(writer: asyncio.StreamWriter, message: bytes) -> None:
    writer.write(struct.pack(">i", len(message)) + message)


async def main(broker: int) -> None:
    server = await asyncio.start_server(Between(broker).serve, HOST, 0)
    print(server.sockets[0].getsockname()[1], flush=True)
    await asyncio.get_running_loop().run_in_executor(None, sys.stdin.read)
    os._exit(0)  # with what is still connected


if __name__ == "__main__":
    asyncio.run(main(int(sys.argv[1])))
