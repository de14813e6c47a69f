#include "daybook/runtime/internal/command_source.h"

#include <google/protobuf/descriptor.h>

#include "daybook/v1/command_source.pb.h"

namespace daybook::runtime {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

const FieldDescriptor* SourceFieldOf(const Descriptor& command) {
  // Every command comes through here, and most are of the same type as the one before.
  thread_local const Descriptor* last = nullptr;
  thread_local const FieldDescriptor* field = nullptr;
  if (last == &command) return field;
  last = &command;
  field = nullptr;
  for (int i = 0; i < command.field_count(); ++i) {
    const FieldDescriptor* const one = command.field(i);
    if (!one->is_repeated() && one->message_type() == v1::CommandSource::descriptor()) field = one;
  }
  return field;
}

}  // namespace daybook::runtime
