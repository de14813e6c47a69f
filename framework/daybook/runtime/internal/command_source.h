#ifndef DAYBOOK_RUNTIME_INTERNAL_COMMAND_SOURCE_H_
#define DAYBOOK_RUNTIME_INTERNAL_COMMAND_SOURCE_H_

namespace google::protobuf {
class Descriptor;
class FieldDescriptor;
}  // namespace google::protobuf

namespace daybook::runtime {

// The field in which a command is told where it comes from (proto/daybook/v1/command_source.proto); nullptr: it has
// none. What it says is not a part of the command, and may differ when the command is sent again.
//
// Thread safety: from any thread.
const google::protobuf::FieldDescriptor* SourceFieldOf(const google::protobuf::Descriptor& command);

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_INTERNAL_COMMAND_SOURCE_H_
