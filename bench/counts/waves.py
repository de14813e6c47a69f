"""A client that sends requests in waves, so that the service's batch sizes depend little on the machine."""

import contextlib
import dataclasses
import json
import re
import selectors
import socket
from collections.abc import Iterable, Mapping, Sequence

from stack.base import HOST, Problem

PATIENCE_SECONDS = 400  # callgrind on a busy machine is slow


@dataclasses.dataclass(frozen=True)
class Wave:
    """Each request gets its own connection. The wave ends when all responses and callbacks have arrived."""

    requests: Sequence[bytes]
    callbacks: int = 0


def request(line: str, body: object = None, headers: Mapping[str, str] | None = None) -> bytes:
    text = "" if body is None else json.dumps(body, separators=(",", ":"))
    fields = {"Host": HOST, **(headers or {}), "Content-Length": len(text)}
    return "\r\n".join([f"{line} HTTP/1.1", *(f"{name}: {value}" for name, value in fields.items()), "", text]).encode()


def is_complete(message: bytes) -> bool:
    head, separator, body = message.partition(b"\r\n\r\n")
    length = re.search(rb"Content-Length: (\d+)", head)
    return bool(separator) and len(body) >= (int(length[1]) if length else 0)


class Client:
    """The callers, and the server that takes the banks' callbacks."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.selector = selectors.DefaultSelector()
        self.received: dict[socket.socket, bytes] = {}
        self.callers: list[socket.socket] = []
        self.banks = self._watch(socket.create_server((HOST, 0), backlog=1024))
        self.callbacks: set[tuple[bytes, bytes]] = set()
        self.repeated_callbacks = 0

    def close(self) -> None:
        for one in list(self.received):
            self._drop(one)
        self.selector.close()

    def run(self, waves: Iterable[Wave]) -> None:
        for wave in waves:
            for one in self._readable(0):
                if one in self.callers:  # the service has closed an idle connection
                    self.callers.remove(one)
                    self._drop(one)
            while len(self.callers) < len(wave.requests):
                self.callers.append(self._watch(socket.create_connection((HOST, self.port))))
            for caller, message in zip(self.callers, wave.requests, strict=False):
                caller.sendall(message)
            self._await(len(wave.requests), len(self.callbacks) + wave.callbacks)

    def _await(self, responses: int, callbacks: int) -> None:
        while responses > 0 or len(self.callbacks) < callbacks:
            ready = self._readable(PATIENCE_SECONDS)
            if not ready:
                raise Problem(f"a response or a callback did not arrive within {PATIENCE_SECONDS} s")
            for one in ready:
                message = self._read(one)
                if message.startswith(b"HTTP/1.1 2") and not re.search(rb'"status":[45]', message):
                    responses -= 1
                elif message:
                    self._take_callback(one, message)

    def _take_callback(self, connection: socket.socket, message: bytes) -> None:
        transfer = re.search(rb"[0-9a-f-]{36}", message)
        is_commit = message.startswith(b"PUT") and b"COMMITTED" in message
        if not transfer or not (is_commit or message.startswith(b"POST /transfers ")):
            raise Problem(f"the service sent an unexpected message: {message[:600]!r}")
        call = message[:3], transfer[0]
        self.repeated_callbacks += call in self.callbacks
        self.callbacks.add(call)
        with contextlib.suppress(ConnectionError):
            connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")

    def _read(self, connection: socket.socket) -> bytes:
        """Returns a message once it is complete, and nothing before."""
        if connection is self.banks:
            self._watch(self.banks.accept()[0])
            return b""
        more = b""
        with contextlib.suppress(ConnectionError):
            more = connection.recv(1 << 18)
        if not more:
            if connection in self.callers:
                raise Problem("the service closed a connection")
            self._drop(connection)
            return b""
        self.received[connection] += more
        if not is_complete(self.received[connection]):
            return b""
        message, self.received[connection] = self.received[connection], b""
        return message

    def _readable(self, seconds: float) -> list[socket.socket]:
        return [key.data for key, _ in self.selector.select(seconds)]

    def _watch(self, one: socket.socket) -> socket.socket:
        one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.selector.register(one, selectors.EVENT_READ, one)
        self.received[one] = b""
        return one

    def _drop(self, one: socket.socket) -> None:
        self.selector.unregister(one)
        del self.received[one]
        one.close()
