"""What the command lines of the benchmarks have in common."""

import argparse
import json
import math
import pathlib
import signal
import sys
from collections.abc import Callable
from typing import Any

from stack.base import Problem, say


def positive(kind: type[int] | type[float]) -> Callable[[str], float]:
    """An argparse type for finite numbers above zero."""
    def number(text: str) -> float:
        if not 0 < kind(text) < math.inf:
            raise argparse.ArgumentTypeError(f"{text} is not a positive number")
        return kind(text)

    return number


def write(build: pathlib.Path, name: str, result: dict[str, Any], text: str, page: str) -> None:
    """Prints the table, and leaves NAME.json and the page NAME.html in the build's folder."""
    print(text)
    json_file, html_file = build / f"{name}.json", build / f"{name}.html"
    json_file.write_text(json.dumps(result, indent=1) + "\n", "utf-8")
    html_file.write_text(page, "utf-8")
    say(f"wrote the results to {json_file} and the charts to {html_file}")


def call(run: Callable[[], None]) -> int:
    """Runs it, and returns the exit code."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        run()
    except Problem as problem:
        print(f"\n{problem}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("\nInterrupted. All benchmark processes have stopped.", file=sys.stderr)
        return 130
    return 0
