"""Chooses where and when to reconnect."""

import logging
import random
import time
from collections.abc import Sequence

from ._errors import RefusedError, UnavailableError
from ._status import TransientError

_DELAY_FIRST = 0.1
_DELAY_MAX = 5.0

_log = logging.getLogger("daybook")
_random = random.SystemRandom()  # a program's seed or a fork must not synchronise the retries


class Retry:
    """Tries the addresses in turn. It waits briefly within a round, and backs off exponentially between rounds."""

    def __init__(self, addresses: Sequence[str], retry_for: float | None) -> None:
        self._addresses = addresses
        self._retry_for = retry_for
        self._index = 0
        # Since the last page:
        self._failures = 0
        self._failing_since = 0.0
        self._backoff = _DELAY_FIRST
        self._without_log: set[str] = set()

    @property
    def address(self) -> str:
        return self._addresses[self._index]

    def reset(self) -> None:
        if self._failures:
            _log.info("Reconnected to %s.", self.address)
        self._failures = 0
        self._backoff = _DELAY_FIRST
        self._without_log.clear()

    def delay_after(self, error: TransientError | RefusedError) -> float:
        """Moves to the next address, and returns the seconds to wait. Raises if the subscription must give up."""
        if isinstance(error, RefusedError):
            if error.reason != "LOG_NOT_HERE":  # the only refusal that depends on the instance
                raise error
            self._without_log.add(self.address)
            if self._without_log.issuperset(self._addresses):
                raise error
        if self._failures == 0:
            self._failing_since = time.monotonic()
        self._failures += 1
        self._index = (self._index + 1) % len(self._addresses)
        delay = self._next_delay(error.retry_after if isinstance(error, TransientError) else 0.0)
        if self._retry_for is not None:
            remaining = self._failing_since + self._retry_for - time.monotonic()
            if remaining <= 0:
                self._failures = 0
                raise UnavailableError(f"{error} Gave up reconnecting after {self._retry_for:g} s.") from None
            delay = min(delay, remaining)
        _log.warning("%s Reconnecting to %s in %.1f s.", error, self.address, delay)
        return delay

    def _next_delay(self, retry_after: float) -> float:
        if self._failures % len(self._addresses) != 0:
            return _random.uniform(0, _DELAY_FIRST)
        delay = retry_after + _random.uniform(self._backoff / 2, self._backoff)
        self._backoff = min(2 * self._backoff, _DELAY_MAX)
        return delay
