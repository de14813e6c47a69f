"""Asking over HTTP. Any status is an answer: what it means is for the caller to say. Only silence is not."""

import dataclasses
import http.client
import json
import re
import urllib.parse
from typing import Any


@dataclasses.dataclass(frozen=True)
class Answer:
    """status is 0 if nobody answered; `silence` then says why."""

    status: int
    body: bytes = b""
    headers: http.client.HTTPMessage = dataclasses.field(default_factory=http.client.HTTPMessage)
    silence: str = ""

    def __str__(self) -> str:
        """For people: the status with the beginning of the body, or why there is no answer."""
        return f"{self.status} {self.body[:300].decode('utf-8', 'replace')}".strip() if self.status else self.silence


def ask(url: str, method: str = "GET", document: Any = None, seconds: float = 30,
        headers: dict[str, str] | None = None) -> Answer:
    """document: sent as JSON. seconds: how long the other side may stay silent. No proxy is used."""
    parts = urllib.parse.urlsplit(url)
    target = urllib.parse.urlunsplit(("", "", parts.path or "/", parts.query, ""))
    body = None if document is None else json.dumps(document).encode()
    connection = http.client.HTTPConnection(parts.netloc, timeout=seconds)
    try:
        content = {} if body is None else {"Content-Type": "application/json"}
        connection.request(method, target, body, content | (headers or {}))
        reply = connection.getresponse()
        return Answer(reply.status, reply.read(), reply.headers)
    except TimeoutError:
        return Answer(0, silence=f"no response within {seconds:g} s")
    except (OSError, http.client.HTTPException) as error:
        return Answer(0, silence=f"no response: {error or type(error).__name__}")
    finally:
        connection.close()


def metric_values(page: bytes, series: str) -> list[float]:
    """The values of a series on a Prometheus page. A name without labels matches all of its series."""
    return [float(value) for value in re.findall(rf"^{re.escape(series)}(?:{{.*}})? (\S+)$", page.decode(), re.M)]
