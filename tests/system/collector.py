"""A small receiver of OpenTelemetry's protocol, for tests of what the processes send to it."""

import http.server
import json
import threading
from typing import Any

from stack import trace_tree


class Collector:
    """Takes traces over HTTP on a port of its own, as --trace_endpoint=URL sends them.

    with Collector() as collector:
        … start a process with f"--trace_endpoint={collector.url}" …
        steps = collector.traces.find(TRACE_ID)
    """

    def __init__(self) -> None:
        self.traces = trace_tree.Traces()
        self.messages: list[dict[str, Any]] = []
        self.is_asked = threading.Event()
        self.answers = threading.Event()  # clear it to hold back every answer
        self.answers.set()
        collector = self

        class Handler(trace_tree.Handler):
            traces = collector.traces

            def take(self, message: dict[str, Any]) -> None:
                collector.is_asked.set()
                collector.answers.wait()
                collector.messages.append(message)
                super().take(message)

        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self._server.daemon_threads = True  # a process may keep its connection
        self._thread = threading.Thread(target=self._server.serve_forever, kwargs={"poll_interval": 0.02})
        self.url = f"http://127.0.0.1:{self._server.server_port}"

    def __enter__(self) -> Collector:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.answers.set()
        self._server.shutdown()
        self._thread.join()
        self._server.server_close()

    def text(self, without: str = "") -> str:
        """All that came, but for the attribute `without`."""

        def kept(part: Any) -> Any:
            if isinstance(part, list):
                return [kept(one) for one in part if not (isinstance(one, dict) and one.get("key") == without)]
            return {name: kept(value) for name, value in part.items()} if isinstance(part, dict) else part

        return json.dumps(kept(self.messages))
