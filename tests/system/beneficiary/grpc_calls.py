"""Calls the gRPC API of the Beneficiary service with curl, for tests that need only the status."""

import os
import re
import subprocess

from tests.system.service import Service


def field(number: int, value: str | bytes) -> bytes:
    """A protobuf field of fewer than 128 bytes."""
    data = value.encode() if isinstance(value, str) else value
    return bytes([number << 3 | 2, len(data)]) + data


def grpc_status(service: Service, method: str, message: bytes, metadata: dict[str, str] | None = None) -> int:
    headers = (metadata or {}) | {"content-type": "application/grpc", "te": "trailers"}
    done = subprocess.run(
        ["curl", "-s", "--noproxy", "*", "--http2-prior-knowledge", "-D-", "-o", os.devnull, "--data-binary", "@-",
         *(f"-H{name}: {value}" for name, value in headers.items()),
         f"http://127.0.0.1:{service.ports['grpc']}/beneficiary.api.v1.{method}"],
        input=len(message).to_bytes(5, "big") + message, capture_output=True, timeout=90, check=False)
    return int(re.findall(rb"grpc-status: (\d+)", done.stdout)[0])
