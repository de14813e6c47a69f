"""Traces of the stack: what takes them from Daybook's processes, and shows each as a tree with the time of every step.

A collector of OpenTelemetry does more, but it would be one more thing to install. This one keeps the newest traces in
memory: GET / lists them, GET /ID is the tree of one, by its trace id or by the id of its transaction in BOS, and
GET /ID.json has its steps.
"""

import dataclasses
import http.server
import json
import pathlib
import sys
import threading
from collections import OrderedDict
from collections.abc import Iterator
from typing import Any

from stack.base import HOST
from stack.handler import QuietHandler
from stack.python_server import PythonServer

NAME = "traces"
TRACES_MAX = 5000
LISTED = 20


@dataclasses.dataclass(frozen=True)
class Step:
    """A span, with times in milliseconds."""

    id: str
    parent: str
    name: str
    process: str
    start: float
    end: float
    attributes: dict[str, str]
    error: str

    @property
    def title(self) -> str:
        transaction = self.attributes.get("daybook.source.transaction", "")
        named = f"{self.name} {transaction}".rstrip()
        return f"{named}: {self.error}" if self.error else named


def steps_of(message: dict[str, Any]) -> Iterator[tuple[str, Step]]:
    """(trace id, step) of each span in a message of OTLP."""
    for source in message["resourceSpans"]:
        process = _attributes(source["resource"]).get("service.name", "?")
        for scope in source["scopeSpans"]:
            for span in scope["spans"]:
                yield span["traceId"], Step(
                    span["spanId"], span.get("parentSpanId", ""), span["name"], process,
                    int(span["startTimeUnixNano"]) / 1e6, int(span["endTimeUnixNano"]) / 1e6, _attributes(span),
                    span.get("status", {}).get("message", ""))


def _attributes(holder: dict[str, Any]) -> dict[str, str]:
    return {one["key"]: str(next(iter(one["value"].values()))) for one in holder.get("attributes", [])}


def tree(steps: list[Step], shown_at: float = 0) -> str:
    """The steps as a tree, each with when it began and how long it took. shown_at: when a caller saw the change."""
    known = {step.id for step in steps}
    begin = min(step.start for step in steps)
    lines = ["    after      took"]

    def add(parent: Step | None, depth: int) -> None:
        follows = [s for s in steps if (s.parent == parent.id if parent else s.parent not in known)]
        for step in sorted(follows, key=lambda s: (s.start, s.end)):
            title = "  " * depth + step.title
            lines.append(f"{step.start - begin:9.1f} {step.end - step.start:9.1f}  {title:66} {step.process}")
            add(step, depth + 1)

    add(None, 0)
    if shown_at:
        lines.append(f"{shown_at - begin:9.1f}            a caller of the query API sees the change")
    return "\n".join(lines)


class Traces:
    """The newest ones. Thread safety: every method from any thread."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._traces: OrderedDict[str, list[Step]] = OrderedDict()
        self._by_transaction: dict[str, str] = {}

    def take(self, message: dict[str, Any]) -> None:
        with self._lock:
            for trace, step in steps_of(message):
                self._traces.setdefault(trace, []).append(step)
                if transaction := step.attributes.get("daybook.source.transaction"):
                    self._by_transaction[transaction] = trace
            while len(self._traces) > TRACES_MAX:
                _, steps = self._traces.popitem(last=False)
                for step in steps:
                    self._by_transaction.pop(step.attributes.get("daybook.source.transaction", ""), None)

    def find(self, name: str) -> list[Step]:
        """By its id, or by that of its transaction in BOS; [] if there is none."""
        with self._lock:
            return list(self._traces.get(self._by_transaction.get(name, name), []))

    def newest(self) -> str:
        """A line for each: its id, its first step, and how long all of it took."""
        with self._lock:
            traces = list(reversed(self._traces.items()))[:LISTED]
        lines = []
        for trace, steps in traces:
            first = min(steps, key=lambda step: step.start)
            took = max(step.end for step in steps) - first.start
            lines.append(f"{trace} {took:9.1f} ms  {first.title}")
        return "\n".join(lines)


class Handler(QuietHandler):
    protocol_version = "HTTP/1.1"
    traces = Traces()

    def take(self, message: dict[str, Any]) -> None:
        self.traces.take(message)

    def do_POST(self) -> None:
        self.take(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self._answer(200, "{}", "application/json")

    def do_GET(self) -> None:
        name = self.path.strip("/")
        if not name:
            return self._answer(200, self.traces.newest() + "\n")
        steps = self.traces.find(name.removesuffix(".json"))
        if name.endswith(".json"):
            return self._answer(200, json.dumps([dataclasses.asdict(step) for step in steps]), "application/json")
        return self._answer(200, tree(steps) + "\n") if steps else self._answer(404, f"There is no trace {name}.\n")

    def _answer(self, status: int, text: str, content_type: str = "text/plain; charset=utf-8") -> None:
        self.respond(status, text.encode(), {"Content-Type": content_type})


class Receiver(PythonServer):
    """The process that takes the traces."""

    name = NAME
    module = "stack.trace_tree"


def flags(stack_directory: pathlib.Path) -> dict[str, str]:
    """Of a process in a stack: where its traces go, if anything takes them there."""
    port = stack_directory / NAME / "port"
    return {"trace_endpoint": f"http://{HOST}:{port.read_text('ascii')}"} if port.exists() else {}


def main() -> None:
    http.server.ThreadingHTTPServer((HOST, int(sys.argv[1])), Handler).serve_forever()


if __name__ == "__main__":
    main()
