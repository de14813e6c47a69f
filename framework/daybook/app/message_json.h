#ifndef DAYBOOK_APP_MESSAGE_JSON_H_
#define DAYBOOK_APP_MESSAGE_JSON_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/core/decision.h"

namespace boost::json {
class value;
}  // namespace boost::json
namespace google::protobuf {
class FieldDescriptor;
class Message;
}  // namespace google::protobuf

namespace daybook::app {

// Converts between protobuf messages and the JSON of an API. By default, it is protobuf's JSON mapping.
//
//   Register command;
//   std::vector<Violation> malformed;
//   if (!ReadJson(text, command, malformed)) return Refuse(malformed);
//
// Thread safety: these are free functions that use only their arguments.

// Fills `message` from a JSON object in protobuf's JSON mapping. Members have the field names of the .proto file, their
// lowerCamelCase forms or their json_name. Null is treated as absent, except in a google.protobuf.Value. Numbers may be
// strings. Enum values are numbers or names, which are case-insensitive and may omit the type's prefix. Adds the
// violations WRONG_TYPE, UNKNOWN_FIELD and DUPLICATE_FIELD, each with a JSON pointer below `pointer`.
void ReadMessage(const boost::json::value& object, const std::string& pointer, google::protobuf::Message& message,
                 std::vector<Violation>& malformed);

// Like ReadMessage, but parses `text` first: UTF-8, nested at most 32 deep, with no name twice in an object. Returns
// false if there are violations.
bool ReadJson(std::string_view text, google::protobuf::Message& message, std::vector<Violation>& malformed);

// Sets a scalar field from a path or query parameter. Returns false if the text is not a value of the field's type.
bool SetFromText(const google::protobuf::FieldDescriptor& field, std::string_view text,
                 google::protobuf::Message& message);

// Appends the message as JSON, with every field under its name in the .proto file. Absent messages and optional values
// are null, numbers are JSON numbers, enums are names, and bytes are base64. The options daybook.v1.api and
// daybook.v1.plain_json change that.
void AppendJson(const google::protobuf::Message& message, std::string& out);

// Converts a serialized message to JSON, as AppendJson does. Returns nullopt if this program does not know the type, or
// the bytes do not parse.
std::optional<std::string> JsonOfMessage(std::string_view type, std::string_view bytes);

// Appends the value of one field as AppendJson writes it.
void AppendJsonValue(const google::protobuf::Message& message, const google::protobuf::FieldDescriptor& field,
                     std::string& out);

// Returns `text` as a JSON string, in quotes and escaped. Bytes that are not UTF-8 become U+FFFD.
std::string QuotedJson(std::string_view text);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_MESSAGE_JSON_H_
