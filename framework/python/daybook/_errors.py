"""The exceptions of this package."""

import grpc


class Error(Exception):
    """The base class of the exceptions that a subscription raises."""


class RefusedError(Error):
    """The call failed in a way that reconnecting would not fix, such as an unknown type or a missing permission.

    `code` is the gRPC status code. `reason` is Daybook's error reason, such as "BAD_PARAMETER", or empty.
    """

    def __init__(self, message: str, code: grpc.StatusCode = grpc.StatusCode.UNKNOWN, reason: str = "") -> None:
        super().__init__(message)
        self.code = code
        self.reason = reason


class LogReplacedError(RefusedError):
    """The cursor is not from this log: the service was restored or replaced, or the address is another service's.

    If the address is right, discard the subscriber's data and follow from the beginning.
    """


class UnavailableError(Error):
    """Reconnecting did not succeed within `retry_for`."""


class DecodeError(Error):
    """A page, its schemas or an event cannot be decoded. The cursor has not moved past it."""
