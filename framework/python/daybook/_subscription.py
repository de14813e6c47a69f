"""A subscription that outlives its connections."""

import collections
import dataclasses
import os
import threading
import weakref
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, Self

import grpc

from . import _wire
from ._connection import END, Connection, ConnectionOptions
from ._errors import RefusedError
from ._events import Event, Page
from ._retry import Retry
from ._status import TransientError
from ._token import read_token


class _PageSource:
    """Reads pages, and reconnects after the last one that it returned."""

    def __init__(self, request: Any, options: ConnectionOptions, retry: Retry) -> None:
        self.closed = threading.Event()
        self._request = request
        self._options = options
        self._retry = retry
        self._connection: Connection | None = None

    def read_page(self) -> Page | None:
        """Returns None once it is closed."""
        while not self.closed.is_set():
            try:
                return self._read_or_disconnect()
            except (TransientError, RefusedError) as error:
                if not self.closed.is_set():
                    self.closed.wait(self._retry.delay_after(error))
        return None

    def close(self) -> None:
        self.closed.set()
        self._disconnect()

    def _read_or_disconnect(self) -> Page:
        try:
            if (connection := self._connection) is None:
                connection = self._connection = Connection(self._retry.address, self._request, self._options)
                if self.closed.is_set():  # `close` may have missed the new connection
                    connection.close()
            page = connection.read_page()
        except BaseException:  # after KeyboardInterrupt too, the connection may be past events that nobody saw
            self._disconnect()
            raise
        self._request.after = page.cursor
        self._retry.reset()
        return page

    def _disconnect(self) -> None:
        connection, self._connection = self._connection, None
        if connection is not None:
            connection.close()


class Subscription:
    """An iterator over events, which `follow` creates. After an exception, iterating again resumes where it stopped.

    Thread safety: one thread iterates. Any thread may call `close`.
    """

    def __init__(self, source: _PageSource, after: str, *, until_caught_up: bool) -> None:
        self._source = source
        self._cursor = after
        self._until_caught_up = until_caught_up
        self._page: Page | None = None  # received, but not completely returned
        self._unread: collections.deque[Event] = collections.deque()  # of that page
        weakref.finalize(self, source.close)
        if after == END and (first := self._current_page()) is not None:
            self._cursor = first.cursor

    @property
    def cursor(self) -> str:
        """The latest cursor that is not ahead of what was returned. It also moves past filtered events."""
        return self._cursor

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Event:
        while (page := self._current_page()) is not None:
            event = self._unread.popleft() if self._unread else None
            if not self._unread:
                self._finish(page)
            if event is not None:
                return event
        raise StopIteration

    def pages(self) -> Iterator[Page]:
        """Yields pages instead of events. Store each cursor in one transaction with the effects of the page's events,
        and every command is applied once and whole."""
        while (page := self._current_page()) is not None:
            rest = dataclasses.replace(page, events=tuple(self._unread))
            self._finish(page)
            yield rest

    def close(self) -> None:
        """Disconnects, and ends the iteration, even one that is waiting in another thread."""
        self._source.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _current_page(self) -> Page | None:
        if self._page is None and (page := self._source.read_page()) is not None:
            self._page, self._unread = page, collections.deque(page.events)
        return None if self._source.closed.is_set() else self._page

    def _finish(self, page: Page) -> None:
        self._page, self._cursor = None, page.cursor
        if page.caught_up and self._until_caught_up:
            self.close()


def follow(
    address: str | Iterable[str],
    *,
    after: str | None = None,
    types: str | Iterable[str] | None = None,
    subjects: str | Iterable[str] | None = None,
    slice: str = "",
    name: str = "",
    until_caught_up: bool = False,
    credentials: grpc.ChannelCredentials | None = None,
    metadata: Mapping[str, str] | Callable[[], Mapping[str, str]] | None = None,
    retry_for: float | None = None,
    silence_timeout: float = 15.0,
    channel_options: Mapping[str, int | str] | None = None,
    sources: str | Iterable[str] | None = None,
    since: str = "",
    token_file: str | os.PathLike[str] | None = None,
) -> Subscription:
    """Subscribes to a service's events: first the history, then new events as they are committed.

    Args:
        address: The service's gRPC address, or those of a cluster's instances, as a list or separated by commas. They
            are tried in turn.
        after: A cursor, or None or "" for the beginning. With "end", this call waits until it is connected, and the
            subscription has every event that is committed after it returns.
        types: Full message names. A trailing * matches any suffix.
        subjects: Streams, such as "item/desk" or "item/*".
        slice: "2/8" is the second of eight disjoint sets of streams.
        name: Labels the subscriber's lag in the service's metrics.
        until_caught_up: Ends the iteration when the instance has no more events.
        credentials: Enables TLS. See grpc.ssl_channel_credentials.
        metadata: Request headers, or a function that returns them for each connection, such as a fresh token.
        retry_for: The seconds after a failure until reconnecting is given up. By default, it never is.
        silence_timeout: The seconds to wait for a page before reconnecting. The service sends one every five seconds.
        channel_options: gRPC channel arguments.
        sources: The producers whose events an archive sends. A trailing * matches any suffix.
        since: A date or an RFC 3339 time. Events with an earlier time are left out.
        token_file: A file with a bearer token. When the token expires, the subscription reads the file again, and
            continues. Beyond loopback, also pass credentials.

    Raises:
        ValueError: An argument is invalid.
        Error: While iterating, or here with after="end". See its subclasses.
    """
    addresses = [one.strip() for entry in _to_list("address", address) for one in entry.split(",")]
    if not all(addresses):
        raise ValueError("An address is empty. Use HOST:PORT.")
    if url := next((one for one in addresses if one.startswith(("http://", "https://"))), None):
        raise ValueError(f"{url} is a URL. Use the service's gRPC address, as HOST:PORT.")
    if not silence_timeout > 0:
        raise ValueError("silence_timeout must be positive.")
    if retry_for is not None and not retry_for >= 0:
        raise ValueError("retry_for must not be negative.")
    after = (after or "").strip()
    after = END if after.lower() == END else after  # as the service reads it
    request = _wire.FollowRequest(
        after=after,
        types=[] if types is None else _to_list("types", types),
        subjects=[] if subjects is None else _to_list("subjects", subjects),
        slice=slice,
        name=name,
        sources=[] if sources is None else _to_list("sources", sources),
        since=since,
    )
    if token_file:
        read_token(token_file)
    options = ConnectionOptions(credentials, metadata or {}, channel_options or {}, silence_timeout, token_file)
    source = _PageSource(request, options, Retry(addresses, retry_for))
    return Subscription(source, after, until_caught_up=until_caught_up)


def _to_list(name: str, values: str | Iterable[str]) -> list[str]:
    listed = [values] if isinstance(values, str) else list(values)
    if not listed:  # the service would read an empty filter as "all"
        raise ValueError(f"{name} must not be empty.")
    return listed
