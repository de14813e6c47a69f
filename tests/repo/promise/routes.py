#!/usr/bin/env python3
"""The HTTP routes of every program, on its API and its admin address: recorded/routes.txt, a line each.

A running program is asked for each path with OPTIONS. It responds with 405 and the path's methods, and executes
nothing. The programs that need Kafka get a broker of their own.

usage: routes.py PROGRAM…   compares the routes of these programs with the recorded ones
"""

from __future__ import annotations

import contextlib
import pathlib
import re
import sys
import tempfile
from collections.abc import Iterable, Iterator

import corrections

sys.path.insert(0, next(str(p) for p in pathlib.Path(__file__).resolve().parents if (p / "dev").is_file()))
from stack import web
from stack.daybook import Service
from stack.kafka import Broker
from tests import ROOT
from tests.system.upstream import Upstream

RECORDED = pathlib.Path(__file__).parent / "recorded" / "routes.txt"
ALL_EDGES = ("http", "grpc", "admin")
# Each program with its edges, and with the settings that turn on all of its routes.
PROGRAMS = {
    "beneficiary": (ALL_EDGES, {"kafka_brokers": "{kafka}", "bos": "uk:bos", "write_back_address": "{upstream}",
                                "write_back_instance": "uk"}),
    "beneficiary+cluster": (ALL_EDGES, {"kafka_brokers": "{kafka}", "cluster": "journal", "cluster_replication": "1"}),
    "beneficiary-command": (("admin",), {"kafka_brokers": "{kafka}"}),
    "beneficiary-gateway": (("admin",), {"kafka_brokers": "{kafka}", "bos": "uk:bos"}),
    "beneficiary-query": (ALL_EDGES, {"kafka_brokers": "{kafka}"}),
    "beneficiary-switch": (("http", "admin"), {"bos_address": "{upstream}", "daybook_address": "{upstream}"}),
    "payee": (ALL_EDGES, {}),
    "transfers": (ALL_EDGES, {}),
}
PATH = re.compile(r'"(/[\w{}./:-]*)"')


class Program(Service):
    def is_ready(self) -> bool:
        """Its routes are complete long before /readyz says so."""
        return '"message":"serving"' in self.said()

    def methods(self, edge: str, path: str) -> set[str]:
        response = web.ask(f"http://{self.address(edge)}{re.sub(r'[{}]', '', path)}", "OPTIONS")
        if response.status == 0:
            raise RuntimeError(f"{self.name}: {response}\n{self.last_words()}")
        return set(response.headers.get("Allow", "").replace(",", " ").split()) - {"HEAD"}

    def routes(self, paths: Iterable[str]) -> Iterator[str]:
        for edge in (edge for edge in self.edges if edge != "grpc"):
            for path in paths:
                methods = self.methods(edge, path)
                if methods and ":" in path:  # an unknown verb counts as part of a parameter
                    methods -= self.methods(edge, f"{path}-unknown")
                yield from (f"{self.name}:{edge}:{method}:{path}" for method in sorted(methods))


@contextlib.contextmanager
def running(name: str, binary: str, kafka: str = "") -> Iterator[Program]:
    edges, flags = PROGRAMS[name]
    with tempfile.TemporaryDirectory(prefix="daybook-routes-") as folder, Upstream() as upstream:
        given = {flag: value.format(kafka=kafka, upstream=upstream.address) for flag, value in flags.items()}
        program = Program(folder, name, binary, lambda: given, edges)
        try:
            yield program.start()
        finally:
            program.stop(clean=False)


def paths_in_sources() -> set[str]:
    """Every string that may be a route. One that ends in a colon gets each word of its file as a verb."""
    paths = set()
    for file in (*ROOT.glob("framework/**/*.cc"), *ROOT.glob("framework/**/*.h"), *ROOT.glob("examples/**/*.cc")):
        if not {"tests", "testing", "tool", "domain"} & set(file.relative_to(ROOT).parts):
            text = re.sub(r"(^|\s)//.*", "", file.read_text("utf-8"), flags=re.MULTILINE)
            for path in PATH.findall(text):
                verbs = re.findall(r'"([a-z-]+)"', text) if path.endswith(":") else [""]
                paths |= {path + verb for verb in verbs}
    return paths


def recorded() -> list[str]:
    return RECORDED.read_text("utf-8").split()


def today(programs: list[str], more_paths: Iterable[str] = ()) -> list[str]:
    """The routes that the programs have among the recorded paths and `more_paths`."""
    binaries = {pathlib.Path(program).name: program for program in programs}
    paths = sorted({route.split(":", 3)[3] for route in recorded()} | set(more_paths))
    found: list[str] = []
    with tempfile.TemporaryDirectory(prefix="daybook-routes-") as folder:
        broker = Broker(folder)
        try:
            for name, (_, flags) in PROGRAMS.items():
                if binary := binaries.get(name.partition("+")[0]):
                    with running(name, binary, broker.start().bootstrap if "kafka_brokers" in flags else "") as program:
                        found += program.routes(paths)
        finally:
            broker.stop(clean=False)
    return found


def findings(routes: list[str]) -> list[str]:
    return corrections.broken("PATHS", [(route, "is gone") for route in recorded() if route not in routes])


def main(arguments: list[str]) -> int:
    if not arguments or arguments[0].startswith("-"):
        print(__doc__)
        return 0 if "--help" in arguments or "-h" in arguments else 2
    return corrections.report(findings(today(arguments)), f"all {len(recorded())} recorded routes exist")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
