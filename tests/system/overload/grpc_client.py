"""Just enough HTTP/2 to start tens of thousands of gRPC calls per second, or to stop reading."""

import asyncio
import collections
import time
from typing import cast

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM = ACK = 1
END_HEADERS = 4
LARGE_WINDOW = 1 << 30


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def field(number: int, text: str) -> bytes:
    """Encodes a protobuf string of less than 128 bytes."""
    return bytes([number << 3 | 2, len(text)]) + text.encode()


def header(name: str, value: str) -> bytes:
    """The value may have up to 16 KiB."""
    high, low = divmod(len(value) - 127, 128)
    length = [len(value)] if high < 0 else [127, low | 128, high]
    return bytes([0, len(name)]) + name.lower().encode() + bytes(length) + value.encode()


COMMON_HEADERS = b"".join(header(*one) for one in (
    (":method", "POST"), (":scheme", "http"), (":authority", "localhost")))
GRPC_HEADERS = header("content-type", "application/grpc") + header("te", "trailers")


class Connection(asyncio.Protocol):
    """A call's result is whether it was executed: it got a message, or an error that says so."""

    def __init__(self, *, reads: bool) -> None:
        self.reads = reads
        self.is_open = True
        self.transport: asyncio.Transport
        self.received = b""
        self.unsent_headers: list[bytes] = []
        self.unsent_messages: collections.deque[tuple[int, bytes]] = collections.deque()
        self.send_window = 65_535
        self.stream = -1
        self.calls: dict[int, tuple[asyncio.Future[bool], float]] = {}
        self.refusal_seconds: list[float] = []

    @staticmethod
    async def open(port: int, *, reads: bool = True) -> Connection:
        loop = asyncio.get_running_loop()
        return (await loop.create_connection(lambda: Connection(reads=reads), "127.0.0.1", port))[1]

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)
        window = (LARGE_WINDOW if self.reads else 0).to_bytes(4, "big")
        self.transport.write(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, b"\0\4" + window)
                             + frame(WINDOW_UPDATE, 0, 0, LARGE_WINDOW.to_bytes(4, "big")))

    def connection_lost(self, _: Exception | None) -> None:
        self.is_open = False
        for stream in list(self.calls):
            self._end(stream, succeeded=False)

    def call(self, path: str, message: bytes, key: str = "",
             metadata: dict[str, str] | None = None) -> asyncio.Future[bool]:
        result: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        if not self.is_open:
            result.set_result(False)
            return result
        self.stream += 2
        self.calls[self.stream] = result, time.monotonic()
        headers = COMMON_HEADERS + header(":path", path) + GRPC_HEADERS
        if key:
            headers += header("idempotency-key", key)
        if metadata:
            headers += b"".join(header(*one) for one in metadata.items())
        if not self.unsent_headers:
            asyncio.get_running_loop().call_soon(self._send)
        self.unsent_headers.append(frame(HEADERS, END_HEADERS, self.stream, headers))
        self.unsent_messages.append((self.stream, len(message).to_bytes(5, "big") + message))
        return result

    def _send(self) -> None:
        """As in gRPC's own clients, only the messages wait for the window."""
        frames, self.unsent_headers = self.unsent_headers, []
        while self.unsent_messages and len(self.unsent_messages[0][1]) <= self.send_window:
            stream, message = self.unsent_messages.popleft()
            if stream in self.calls:
                self.send_window -= len(message)
                frames.append(frame(DATA, END_STREAM, stream, message))
        self._write(b"".join(frames))

    def _write(self, data: bytes) -> None:
        if not self.transport.is_closing():
            self.transport.write(data)

    def data_received(self, data: bytes) -> None:
        data, at = self.received + data, 0
        while len(data) >= at + 9 and len(data) >= (end := at + 9 + int.from_bytes(data[at:at + 3], "big")):
            self._take(data[at + 3], data[at + 4], int.from_bytes(data[at + 5:at + 9], "big"), data[at + 9:end])
            at = end
        self.received = data[at:]

    def _take(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        if kind == DATA and payload:
            self._end(stream, succeeded=True)
        elif kind == RST_STREAM or (kind == HEADERS and flags & END_STREAM):
            self._end(stream, succeeded=b"The command was executed" in payload)
        elif kind in (SETTINGS, PING) and not flags & ACK:
            self._write(frame(kind, ACK, 0, payload if kind == PING else b""))
        elif kind == WINDOW_UPDATE and stream == 0:
            self.send_window += int.from_bytes(payload, "big")
            self._send()
        elif kind == GOAWAY:
            self.is_open = False

    def _end(self, stream: int, *, succeeded: bool) -> None:
        if (call := self.calls.pop(stream, None)) and not call[0].done():
            call[0].set_result(succeeded)
            if not succeeded:
                self.refusal_seconds.append(time.monotonic() - call[1])
