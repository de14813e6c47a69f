"""A mock service whose schemas a test writes, for changes that would need several releases of a real one."""

import hashlib
import subprocess
from typing import Any

import deltalake
from daybook import _wire
from daybook._decoder import Decoder
from google.protobuf import descriptor_pb2, message_factory, text_format

from tests import ROOT
from tests.system.lake.case import LakeCase
from tests.system.subscriptions.mock_service import MockService

HEADER = """syntax = "proto3"; package shop; import "daybook/v1/options.proto";
            import "google/protobuf/struct.proto"; import "google/protobuf/timestamp.proto";"""


def cursor_at(position: int) -> str:
    return f"0:{position}:{hashlib.sha256(bytes(position)).hexdigest()[:32]}"


class ScriptedCase(LakeCase):
    position = 0

    def release(self, messages: str, header: str = HEADER) -> None:
        """Every top-level message is an event type."""
        (self.folder / "shop.proto").write_text(header + messages.replace("PERSONAL", "[(daybook.v1.personal) = true]"))
        subprocess.run(["protoc", "-I.", f"-I{ROOT}/proto", "--include_imports", "-oshop.binpb", "shop.proto"],
                       cwd=self.folder, check=True, capture_output=True)
        self.schemas = (self.folder / "shop.binpb").read_bytes()
        file = descriptor_pb2.FileDescriptorSet.FromString(self.schemas).file[-1]
        self.package = file.package
        self.types = Decoder(self.schemas, [f"{file.package}.{one.name}" for one in file.message_type]).types

    def event(self, name: str, text: str = "", subject: str = "user/1", day: int = 0, **envelope: Any) -> Any:
        self.position += 1
        data = text_format.Parse(text, message_factory.GetMessageClass(self.types[f"{self.package}.{name}"])())
        return _wire.Event(type=data.DESCRIPTOR.full_name, data=data.SerializeToString(), subject=subject,
                           sequence=self.position, recorded_time={"seconds": day * 86400, "nanos": 1_500_000},
                           **envelope)

    def page(self, *events: Any, caught_up: bool = True) -> Any:
        return _wire.Page(events=events, cursor=cursor_at(self.position), caught_up=caught_up, schemas=self.schemas,
                          types=list(self.types))

    def serve(self, *scripts: Any, **options: Any) -> MockService:
        """The lake makes an extra call before it creates a table."""
        probe = [] if deltalake.DeltaTable.is_deltatable(self.table) else [[self.page()]]
        service = MockService(*probe, *scripts, **options)
        self.addCleanup(service.close)
        return service

    def deliver(self, *events: Any, flags: tuple[str, ...] = ()) -> Any:
        return self.copy(self.serve([self.page(*events)]).address, *flags)
