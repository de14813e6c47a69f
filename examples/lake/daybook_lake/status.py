"""Reports progress in the log, and as Prometheus metrics."""

import http.server
import math
import threading
import time

from . import LakeError, log
from .table import State

_REPORT_SECONDS = 10


class Status:
    """Thread safety: the writer assigns the attributes, and the metrics server reads them."""

    def __init__(self) -> None:
        self.state = State()
        self.current_at = -math.inf  # the table has the events up to this time
        self.is_standby = False
        self.activity = ""
        self._reported_at = -math.inf
        self._reported_rows = 0

    def report(self) -> None:
        has_news = self.activity or self.state.rows != self._reported_rows
        if has_news and time.monotonic() - self._reported_at >= _REPORT_SECONDS and self.current_at > 0:
            self._reported_at, self._reported_rows = time.monotonic(), self.state.rows
            log.info("The table has %s events, and is %.0f s behind%s.", f"{self.state.rows:,}",
                     time.time() - self.current_at, self.activity and f"; {self.activity}")

    def metrics(self) -> str:
        gauges = [
            ("lag_seconds", "How far the committed rows are behind the service.", time.time() - self.current_at),
            ("rows", "The events in the table.", self.state.rows),
            ("erasures_pending", "Erasures that are not vacuumed.", self.state.erasures - self.state.erasures_vacuumed),
            ("maintained_timestamp_seconds", "When erasure last finished.", self.state.maintained_at_ms / 1000),
            ("standby", "1 while another writer commits.", int(self.is_standby)),
        ]
        return "".join(f"# HELP lake_{name} {about}\n# TYPE lake_{name} gauge\n"
                       f"lake_{name} {'+Inf' if value == math.inf else value}\n" for name, about, value in gauges)

    def serve(self, address: str) -> None:
        metrics = self.metrics

        class Handler(http.server.BaseHTTPRequestHandler):
            timeout = 10

            def do_GET(self) -> None:
                if self.path.partition("?")[0] != "/metrics":
                    return self.send_error(404, "Use /metrics")
                self.send_response(200)
                self.send_header("Content-Type", "text/plain; version=0.0.4")
                self.end_headers()
                self.wfile.write(metrics().encode())

            def log_message(self, *_: object) -> None:
                pass

        host, _, port = address.rpartition(":")
        try:
            server = http.server.ThreadingHTTPServer((host or "127.0.0.1", int(port)), Handler)
        except (OSError, OverflowError, ValueError) as error:
            raise LakeError(f"Cannot listen on {address}: {error}. Give --admin_address a free HOST:PORT.") from error
        threading.Thread(target=server.serve_forever, daemon=True).start()
