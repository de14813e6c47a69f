"""An HTTP server from this package, as a component."""

import sys

from stack import web
from stack.base import HOST, ROOT, free_ports
from stack.component import Component


class PythonServer(Component):
    """Runs `python -m MODULE PORT` on a port that survives restarts. It is ready once GET / returns 200."""

    module = ""
    working_directory = ROOT

    def prepare(self) -> None:
        port = self.directory / "port"
        if not port.exists():
            port.write_text(str(free_ports(1)[0]), "ascii")

    def command(self) -> list[str]:
        return [sys.executable, "-m", self.module, (self.directory / "port").read_text("ascii")]

    def is_ready(self) -> bool:
        return web.ask(self.about()["url"]).status == 200

    def about(self) -> dict[str, str]:
        return {"url": f"http://{HOST}:{(self.directory / 'port').read_text('ascii')}"}
