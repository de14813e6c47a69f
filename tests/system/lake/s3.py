"""An S3 server on loopback, played by moto. It is a separate process, because deltalake can hold the GIL in a call."""

import contextlib
import io
import os
import pathlib
import sys
import threading
from collections.abc import Iterator
from typing import Any
from unittest import mock

import boto3

from stack.base import HOST, accepts, free_ports
from stack.component import Component


class Server(Component):
    name = "moto"

    def __init__(self, directory: pathlib.Path) -> None:
        super().__init__(directory)
        (self._port,) = free_ports(1)
        self.url = f"http://{HOST}:{self._port}"

    def command(self) -> list[str]:
        return [sys.executable, "-m", "tests.system.lake.s3", str(self._port)]

    def is_ready(self) -> bool:
        return accepts(self._port)

    @contextlib.contextmanager
    def bucket(self, name: str) -> Iterator[Any]:
        """Replaces the AWS settings of this process and its children. With an endpoint and static keys, deltalake and
        boto3 look for no other credentials, so nothing asks a cloud's metadata service."""
        url = self.url
        environment = {key: value for key, value in os.environ.items() if not key.upper().startswith("AWS_")} | {
            "AWS_ENDPOINT_URL": url, "AWS_ALLOW_HTTP": "true", "AWS_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": "test",
            "AWS_SECRET_ACCESS_KEY": "test", "AWS_EC2_METADATA_DISABLED": "true", "AWS_METADATA_ENDPOINT": url,
            "AWS_CONFIG_FILE": os.devnull, "AWS_SHARED_CREDENTIALS_FILE": os.devnull, "NO_PROXY": HOST,
            "no_proxy": HOST}
        with mock.patch.dict(os.environ, environment, clear=True):
            self.start()
            session = boto3.Session("test", "test", region_name="us-east-1")
            yield session.resource("s3", endpoint_url=url).create_bucket(Bucket=name)


def serve(port: int) -> None:
    from moto.moto_server.werkzeug_app import create_backend_app
    from werkzeug.serving import make_server

    application, lock = create_backend_app("s3"), threading.Lock()

    def respond(request: dict[str, Any], start: Any) -> list[bytes]:
        request["wsgi.input"] = io.BytesIO(request["wsgi.input"].read(int(request.get("CONTENT_LENGTH") or 0)))
        with lock:  # S3's conditional writes are atomic
            return list(application(request, start))

    make_server(HOST, port, respond, threaded=True).serve_forever()


if __name__ == "__main__":
    serve(int(sys.argv[1]))
