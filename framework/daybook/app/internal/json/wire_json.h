#ifndef DAYBOOK_APP_INTERNAL_JSON_WIRE_JSON_H_
#define DAYBOOK_APP_INTERNAL_JSON_WIRE_JSON_H_

#include <google/protobuf/descriptor.h>

#include <string>
#include <string_view>

namespace daybook::app::internal {

// Appends what AppendJson would for the message with these bytes, without building that message. This is several times
// faster for strings, enums, booleans, varints, Timestamps and nested messages in the order of their declaration. For
// any other bytes, valid or not, it returns false and leaves `out` unchanged.
//
// Thread safety: any thread.
bool TryAppendWireJson(const google::protobuf::Descriptor& type, std::string_view wire, std::string& out);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_JSON_WIRE_JSON_H_
