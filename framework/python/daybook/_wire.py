"""The messages of daybook/v1/subscriptions.proto and google/rpc, built at import.

Generated code would tie the package to a range of protobuf versions. These classes are in a private descriptor pool, so
they cannot conflict with a program's own generated code. A test compares them with the .proto files.
"""

from typing import Any

from google.protobuf import any_pb2, descriptor_pb2, descriptor_pool, duration_pb2, message_factory, timestamp_pb2

FOLLOW_METHOD = "/daybook.v1.Events/Follow"

_POOL = descriptor_pool.DescriptorPool()
for _module in (any_pb2, duration_pb2, timestamp_pb2):
    _POOL.AddSerializedFile(_module.DESCRIPTOR.serialized_pb)


def _define(full_name: str, *declarations: str) -> Any:
    """Returns the class of a message whose fields are declared as in a .proto file."""
    package, _, name = full_name.rpartition(".")
    file = descriptor_pb2.FileDescriptorProto(name=f"{full_name}.proto", package=package, syntax="proto3")
    message = file.message_type.add(name=name)
    for declaration in declarations:
        *repeated, kind, field_name, _, number = declaration.split()
        field = message.field.add(name=field_name, number=int(number))
        field.label = field.LABEL_REPEATED if repeated else field.LABEL_OPTIONAL
        if "." not in kind:
            field.type = getattr(field, f"TYPE_{kind.upper()}")
            continue
        field.type, field.type_name = field.TYPE_MESSAGE, f".{kind}"
        if (dependency := _POOL.FindMessageTypeByName(kind).file.name) not in file.dependency:
            file.dependency.append(dependency)
    _POOL.AddSerializedFile(file.SerializeToString())
    return message_factory.GetMessageClass(_POOL.FindMessageTypeByName(full_name))


FollowRequest = _define(
    "daybook.v1.FollowRequest",
    "string after = 1",
    "repeated string types = 2",
    "repeated string subjects = 3",
    "string slice = 4",
    "string name = 5",
    "repeated string sources = 6",
    "string since = 7",
)
EventAttribute = _define("daybook.v1.EventAttribute", "string name = 1", "string value = 2")
Event = _define(
    "daybook.v1.Event",
    "string id = 1",
    "string source = 2",
    "string type = 3",
    "string subject = 4",
    "google.protobuf.Timestamp time = 5",
    "bytes data = 6",
    "uint32 partition = 7",
    "uint64 sequence = 8",
    "uint64 revision = 9",
    "google.protobuf.Timestamp recorded_time = 10",
    "string command_id = 11",
    "string correlation_id = 12",
    "string causation_id = 13",
    "string actor = 14",
    "string traceparent = 15",
    "string source_change = 16",
    "uint32 event_index = 17",
    "uint32 event_count = 18",
    "bool erases = 19",
    "repeated daybook.v1.EventAttribute attributes = 20",
)
Page = _define(
    "daybook.v1.Page",
    "repeated daybook.v1.Event events = 1",
    "string cursor = 2",
    "bool caught_up = 3",
    "bytes schemas = 4",
    "repeated string types = 5",
)

# Only the fields that this package reads.
Status = _define("google.rpc.Status", "repeated google.protobuf.Any details = 3")
ErrorInfo = _define("google.rpc.ErrorInfo", "string reason = 1")
RetryInfo = _define("google.rpc.RetryInfo", "google.protobuf.Duration retry_delay = 1")
