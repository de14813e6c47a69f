#ifndef DAYBOOK_APP_INTERNAL_JSON_FLAT_JSON_H_
#define DAYBOOK_APP_INTERNAL_JSON_FLAT_JSON_H_

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <string_view>

// Reads the most common kind of command without building a document first.
//
// Thread safety: any thread.
namespace daybook::app::internal {

// Returns the field with this proto name, json_name, camel-case name or rest_name, in that order, or null. An extension
// is named [package.name].
const google::protobuf::FieldDescriptor* FindJsonField(const google::protobuf::Descriptor& type, std::string_view name);

// Reads an object whose members are all booleans, integers, or strings without escapes, for singular fields of those
// types. For any other text, valid or not, it returns false and leaves `message` unchanged.
bool TryReadFlatJson(std::string_view text, google::protobuf::Message& message);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_JSON_FLAT_JSON_H_
