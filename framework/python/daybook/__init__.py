"""Follows the events of a Daybook service over gRPC.

    import daybook

    for event in daybook.follow("127.0.0.1:9090"):
        print(event.type, event.data, event.cursor)

Reconnections and their causes are warnings of the logger "daybook".
"""

from ._errors import DecodeError, Error, LogReplacedError, RefusedError, UnavailableError
from ._events import Event, Page
from ._json import to_json_value
from ._subscription import Subscription, follow

__all__ = [
    "DecodeError",
    "Error",
    "Event",
    "LogReplacedError",
    "Page",
    "RefusedError",
    "Subscription",
    "UnavailableError",
    "follow",
    "to_json_value",
]
