"""A scripted daybook.v1.Events, for faults that a real service does not produce on demand."""

import concurrent.futures
import dataclasses
import threading
from collections.abc import Iterable
from typing import Any

import grpc
from daybook import _wire
from google.protobuf import descriptor_pb2

SILENCE = object()  # a step that sends nothing until the client disconnects


@dataclasses.dataclass
class Failure:
    """A step that ends the call."""

    code: grpc.StatusCode
    text: str = "scripted"
    reason: str = ""
    retry_after_ms: int = 0

    def abort(self, context: Any) -> None:
        retry = _wire.RetryInfo()
        retry.retry_delay.nanos = self.retry_after_ms * 1_000_000
        status = _wire.Status()
        for detail in (_wire.ErrorInfo(reason=self.reason), retry):
            status.details.add(type_url=f"type.googleapis.com/{detail.DESCRIPTOR.full_name}",
                               value=detail.SerializeToString())
        context.set_trailing_metadata([("grpc-status-details-bin", status.SerializeToString())])
        context.abort(self.code, self.text)


def schemas(field: str = "text") -> bytes:
    """Defines test.Noted with one string field. Like the service's, the files are not in dependency order."""
    files = descriptor_pb2.FileDescriptorSet()
    file = files.file.add(name="a.proto", package="test", syntax="proto3", dependency=["b.proto"])
    file.message_type.add(name="Noted").field.add(name=field, number=1, type="TYPE_STRING", label="LABEL_OPTIONAL")
    files.file.add(name="b.proto", package="test", syntax="proto3")
    return files.SerializeToString()


def page(sequences: Iterable[int], cursor: str, *, caught_up: bool = False, data: bytes = b"\n\x02hi") -> Any:
    events = [_wire.Event(type="test.Noted", sequence=sequence, data=data) for sequence in sequences]
    return _wire.Page(events=events, cursor=cursor, caught_up=caught_up)


class MockService:
    """Each call plays the next script, which is a sequence of pages, failures and SILENCE."""

    def __init__(self, *scripts: Iterable[Any], credentials: grpc.ServerCredentials | None = None) -> None:
        self.requests: list[Any] = []
        self.metadata: list[dict[str, str]] = []
        self.disconnected = threading.Event()
        self._scripts = iter(scripts)
        handler = grpc.unary_stream_rpc_method_handler(self._follow, _wire.FollowRequest.FromString)
        handlers = [grpc.method_handlers_generic_handler("daybook.v1.Events", {"Follow": handler})]
        self._server = grpc.server(concurrent.futures.ThreadPoolExecutor(4), handlers)
        if credentials is None:
            port = self._server.add_insecure_port("127.0.0.1:0")
        else:
            port = self._server.add_secure_port("127.0.0.1:0", credentials)
        self.address = f"127.0.0.1:{port}"
        self._server.start()

    @property
    def cursors(self) -> list[str]:
        return [request.after for request in self.requests]

    def close(self) -> None:
        self._server.stop(None).wait()

    def _follow(self, request: Any, context: Any) -> Iterable[bytes]:
        self.requests.append(request)
        self.metadata.append(dict(context.invocation_metadata()))
        ended = threading.Event()
        if not context.add_callback(ended.set):
            return
        context.add_callback(self.disconnected.set)
        for index, step in enumerate(next(self._scripts, [Failure(grpc.StatusCode.ABORTED, "no script is left")])):
            if step is SILENCE:
                ended.wait()
            elif isinstance(step, Failure):
                step.abort(context)
            else:
                if index == 0 and not step.schemas:
                    step.schemas = schemas()
                yield step.SerializeToString()
