"""One call of Follow, on a channel of its own.

Invariants:
  1. A message is read only while the program waits for a page. HTTP/2 flow control bounds what arrives meanwhile.
  2. Only that waiting counts as silence.
  3. A page is returned only with its cursor. The events of an incomplete command are dropped with the connection.
"""

import dataclasses
import os
import threading
import time
from collections.abc import Callable, Mapping
from typing import Any

import grpc
from google.protobuf import message

from . import _wire
from ._decoder import Decoder
from ._errors import DecodeError
from ._events import Event, Page
from ._status import TransientError, classify
from ._token import read_token

END = "end"

_CHANNEL_OPTIONS = {
    "grpc.max_receive_message_length": 64 << 20,
    # Otherwise a new channel could reuse a silent TCP connection, or inherit gRPC's own backoff of up to two minutes.
    "grpc.use_local_subchannel_pool": 1,
    # A fixed flow-control window.
    "grpc.http2.bdp_probe": 0,
    "grpc.http2.lookahead_bytes": 2 << 20,
}


@dataclasses.dataclass(frozen=True)
class ConnectionOptions:
    credentials: grpc.ChannelCredentials | None
    metadata: Mapping[str, str] | Callable[[], Mapping[str, str]]
    channel_options: Mapping[str, int | str]
    silence_timeout: float
    token_file: str | os.PathLike[str] | None = None


class _Watchdog:
    """Cancels a call at a deadline, because gRPC has no timeout for a single read."""

    def __init__(self, call: Any) -> None:
        self.has_fired = False
        self._call = call
        self._changed = threading.Condition()
        self._deadline: float | None = None
        self._is_stopped = False
        threading.Thread(target=self._run, name="daybook-watchdog", daemon=True).start()

    def set_deadline(self, deadline: float | None) -> None:
        with self._changed:
            self._deadline = deadline
            self._changed.notify()

    def stop(self) -> None:
        with self._changed:
            self._is_stopped = True
            self._changed.notify()

    def _run(self) -> None:
        with self._changed:
            while not self._is_stopped and not self.has_fired:
                if self._deadline is None:
                    self._changed.wait()
                elif (remaining := self._deadline - time.monotonic()) > 0:
                    self._changed.wait(min(remaining, threading.TIMEOUT_MAX))
                else:
                    self.has_fired = True
        self._call.cancel()


class Connection:
    """Thread safety: one thread reads, and any thread may close."""

    def __init__(self, address: str, request: Any, options: ConnectionOptions) -> None:
        self._address = address
        self._cursor: str = request.after
        self._silence_timeout = options.silence_timeout
        self._decoder: Decoder | None = None
        self._page_bytes = 0
        metadata = options.metadata() if callable(options.metadata) else options.metadata
        self._renews_token = bool(options.token_file) or callable(options.metadata)
        if options.token_file:
            try:
                metadata = {**metadata, "authorization": f"Bearer {read_token(options.token_file)}"}
            except ValueError as error:  # it may be in the middle of a renewal
                raise TransientError(str(error)) from error
        arguments = list({**_CHANNEL_OPTIONS, **options.channel_options}.items())
        if options.credentials is None:
            self._channel = grpc.insecure_channel(address, arguments)
        else:
            self._channel = grpc.secure_channel(address, options.credentials, arguments)
        self._call = self._channel.unary_stream(_wire.FOLLOW_METHOD)(
            request.SerializeToString(), metadata=[(key.lower(), value) for key, value in metadata.items()]
        )
        self._watchdog = _Watchdog(self._call)

    def read_page(self) -> Page:
        """Returns the next page. After any exception, close the connection."""
        events: list[Event] = []
        self._page_bytes = 0
        while True:
            part = self._read_progress()
            assert self._decoder is not None
            # "end" is not a position, so the subscription starts at the first cursor that it receives.
            if self._cursor != END:
                events += (self._decoder.decode(event, self._cursor) for event in part.events)
            if part.cursor:
                break
        self._cursor = part.cursor
        if events:
            events[-1].cursor = part.cursor
        return Page(tuple(events), part.cursor, part.caught_up, self._decoder.types, self._page_bytes)

    def close(self) -> None:
        self._watchdog.stop()
        self._channel.close()

    def _read_progress(self) -> Any:
        """Skips the heartbeats of an instance that is behind the cursor, so that they count as silence."""
        deadline = time.monotonic() + self._silence_timeout
        problem = "sent nothing"
        while (part := self._read_message(deadline)) is not None:
            if self._decoder is None:
                self._decoder = Decoder(part.schemas, part.types)
            if part.events or part.caught_up or part.cursor != self._cursor:
                return part
            problem = "has been behind the cursor"
        raise TransientError(f"{self._address} {problem} for {self._silence_timeout:g} s.")

    def _read_message(self, deadline: float) -> Any:
        """Returns None after the deadline."""
        self._watchdog.set_deadline(deadline)
        try:
            received = next(self._call)
            self._page_bytes += len(received)
            return _wire.Page.FromString(received)
        except StopIteration:
            raise TransientError(f"{self._address} ended the stream.") from None
        except grpc.RpcError as error:
            if self._watchdog.has_fired:
                return None
            raise classify(error, self._address, renews_token=self._renews_token) from None
        except message.DecodeError as error:
            raise DecodeError(f"{self._address} sent a malformed page. Check the address.") from error
        finally:
            self._watchdog.set_deadline(None)
