"""Decides whether a failed call is retried."""

from typing import Any

import grpc
from google.protobuf import message

from . import _wire
from ._errors import LogReplacedError, RefusedError

_Code = grpc.StatusCode
_RETRIED_CODES = (_Code.UNAVAILABLE, _Code.CANCELLED, _Code.DEADLINE_EXCEEDED, _Code.RESOURCE_EXHAUSTED)
# gRPC tells these cases apart only by their text.
_TOO_LARGE = ("larger than max", "metadata size exceeds")
_BROKEN_STREAM = ("Stream removed", "RST_STREAM")

_HINTS = {
    _Code.UNIMPLEMENTED: " Check that this is the gRPC address, and that the service has enabled subscriptions.",
    _Code.RESOURCE_EXHAUSTED: " Check the size limits of the client and of any proxy.",
}


class TransientError(Exception):
    """A failure after which the subscription reconnects. The service asked it to wait `retry_after` seconds."""

    def __init__(self, description: str, retry_after: float = 0.0) -> None:
        super().__init__(description)
        self.retry_after = retry_after


def classify(error: Any, address: str, *, renews_token: bool = False) -> TransientError | RefusedError:
    """Converts a grpc.RpcError."""
    code, text = error.code(), error.details() or ""
    reason, retry_after = _read_details(error)
    description = f"{address}: {reason or code.name}: {text.rstrip('.')}."
    # A token can also be invalid for a few seconds, while the service fetches its new key. It then gives a delay.
    if _is_transient(code, text) or (renews_token and (reason == "TOKEN_EXPIRED" or retry_after > 0)):
        return TransientError(description, retry_after)
    kind = LogReplacedError if reason == "LOG_REPLACED" else RefusedError
    return kind(description + _HINTS.get(code, ""), code, reason)


def _is_transient(code: grpc.StatusCode, text: str) -> bool:
    if code in (_Code.UNKNOWN, _Code.INTERNAL):
        return any(part in text for part in _BROKEN_STREAM)
    if code == _Code.RESOURCE_EXHAUSTED and any(part in text for part in _TOO_LARGE):
        return False
    return code in _RETRIED_CODES


def _read_details(error: Any) -> tuple[str, float]:
    """Returns the reason and the retry delay in seconds, or "" and 0."""
    serialized = dict(error.trailing_metadata() or ()).get("grpc-status-details-bin", b"")
    try:
        details = {one.type_url.rpartition("/")[2]: one.value for one in _wire.Status.FromString(serialized).details}
        reason = _wire.ErrorInfo.FromString(details.get("google.rpc.ErrorInfo", b"")).reason
        delay = _wire.RetryInfo.FromString(details.get("google.rpc.RetryInfo", b"")).retry_delay
    except message.DecodeError:
        return "", 0.0  # the code and the text still describe the failure
    return reason, delay.seconds + delay.nanos / 1e9
