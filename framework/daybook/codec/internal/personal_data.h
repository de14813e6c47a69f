#ifndef DAYBOOK_CODEC_INTERNAL_PERSONAL_DATA_H_
#define DAYBOOK_CODEC_INTERNAL_PERSONAL_DATA_H_

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <set>
#include <string>

// Interprets the options of daybook/v1/options.proto. Thread safety: any thread.
namespace daybook::codec::internal {

// Returns whether the type has the option `erases`.
bool IsErasing(const google::protobuf::Descriptor& type);

// Returns whether the type, or a message in it, has a field with the option `personal`.
bool HasPersonalFields(const google::protobuf::Descriptor& type);

// Clears the personal fields of a message and of all messages in it, and drops fields whose numbers are reserved. A
// member of a oneof is emptied, but stays set. Returns whether anything has changed.
bool ErasePersonalFields(google::protobuf::Message& message);

// Returns whether a serialized message of this program has a value that ErasePersonalFields would remove.
bool HasPersonalValues(const std::string& type, const std::string& data);

// Adds a name for everything that ErasePersonalFields removes from messages of this type: "shop.v1.Registered:2" for a
// field, and "shop.v1.Registered:4-6" for reserved numbers.
void ListErasedFields(const google::protobuf::Descriptor& type, std::set<std::string>& fields);

}  // namespace daybook::codec::internal

#endif  // DAYBOOK_CODEC_INTERNAL_PERSONAL_DATA_H_
