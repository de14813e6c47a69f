"""The HTTP routes of every program, on its API and its admin address: recorded/routes.txt, a line each.

A running program is asked for each path with OPTIONS. It responds with 405 and the path's methods, and executes
nothing. The programs that need Kafka get a broker of their own.

usage: routes.py PROGRAM…   compares the routes of these programs with the recorded ones
"""

import pathlib
import re
import sys
from collections.abc import Container, Iterable, Iterator

from stack import web
from tests import ROOT
from tests.repo.promise import programs, skipping, surface

RECORDED = pathlib.Path(__file__).parent / "recorded" / "routes.txt"
PATH = re.compile(r'"(/[\w{}./:-]*)"')


def methods_of(program: programs.Program, edge: str, path: str) -> set[str]:
    response = web.ask(f"http://{program.address(edge)}{re.sub(r'[{}]', '', path)}", "OPTIONS")
    if response.status == 0:
        raise RuntimeError(f"{program.name}: {response}\n{program.last_words()}")
    return set(response.headers.get("Allow", "").replace(",", " ").split()) - {"HEAD"}


def routes_of(program: programs.Program, paths: Iterable[str]) -> Iterator[str]:
    for edge in (edge for edge in program.edges if edge != "grpc"):
        for path in paths:
            methods = methods_of(program, edge, path)
            if methods and ":" in path:  # an unknown verb counts as part of a parameter
                methods -= methods_of(program, edge, f"{path}-unknown")
            yield from (f"{program.name}:{edge}:{method}:{path}" for method in sorted(methods))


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


def today(binaries: list[str], more_paths: Iterable[str] = ()) -> list[str]:
    """The routes that the programs have among the recorded paths and `more_paths`."""
    paths = sorted({route.split(":", 3)[3] for route in recorded()} | set(more_paths))
    found: list[str] = []
    with programs.broker() as kafka:
        for name, binary in programs.configurations(binaries):
            with programs.running(name, binary, kafka) as program:
                found += routes_of(program, paths)
    return found


def findings(routes: list[str], unbuilt: Container[str] = ()) -> list[str]:
    return [f"{route}: is gone" for route in recorded() if route not in routes and route.split(":")[0] not in unbuilt]


def main(arguments: list[str]) -> int:
    if not arguments or arguments[0].startswith("-"):
        print(__doc__)
        return 0 if "--help" in arguments or "-h" in arguments else 2
    unbuilt = programs.unbuilt(arguments)
    found = findings(today(arguments), unbuilt)
    skipping.skip_if(programs.not_compared(unbuilt) if not found else "")
    return surface.report(found, f"all {len(recorded())} recorded routes exist")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
