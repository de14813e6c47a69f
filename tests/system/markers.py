"""Looks for a marker, which a test has planted in personal data, in the responses of a service and on its topics."""

import base64
import pathlib
import re
import subprocess

from tests.system.service import Service

MARKER = "zq7wxk2lmp9v"
# The marker as text, and in base64 at each alignment.
TRACES = re.compile("|".join([MARKER, *(re.escape(base64.b64encode(b"." * n + MARKER.encode()).decode()[4:16])
                                        for n in range(3))]), re.IGNORECASE)
ROUTES = pathlib.Path(__file__).resolve().parents[1] / "repo/promise/recorded/routes.txt"


def recorded_routes(program: str) -> list[tuple[str, ...]]:
    """Returns the edge, method and path of each route, except for operators' actions."""
    routes = [line.replace(":http:", ":rest:").split(":", 3) for line in ROUTES.read_text("utf-8").split()]
    return [(edge, method, path) for name, edge, method, path in routes
            if name == program and (method == "GET" or edge != "admin")]


def grpc_response(service: Service, method: str, metadata: dict[str, str], *fields: str) -> str:
    """Returns the headers, trailers and bytes of a response. The request has short texts in its first fields."""
    message = b"".join(bytes([number << 3 | 2, len(text)]) + text.encode() for number, text in enumerate(fields, 1))
    headers = metadata | {"content-type": "application/grpc", "te": "trailers"}
    return subprocess.run(
        ["curl", "-si", "--noproxy", "*", "--http2-prior-knowledge", "--data-binary", "@-",
         *(f"-H{name}: {value}" for name, value in headers.items()),
         f"http://127.0.0.1:{service.ports['grpc']}/{method}"],
        input=len(message).to_bytes(5, "big") + message, capture_output=True, timeout=90,
        check=False).stdout.decode(errors="replace")


def records_of(brokers: str, topic: str) -> str:
    """Returns the keys, headers and values of a topic's records."""
    return subprocess.run(["kcat", "-Cqe", "-b", brokers, "-X", "broker.address.family=v4", "-t", topic,
                           "-f", r"%k %h %s\n"], capture_output=True, timeout=90,
                          check=False).stdout.decode(errors="replace")
