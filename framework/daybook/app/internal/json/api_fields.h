#ifndef DAYBOOK_APP_INTERNAL_JSON_API_FIELDS_H_
#define DAYBOOK_APP_INTERNAL_JSON_API_FIELDS_H_

#include <google/protobuf/descriptor.h>

#include <string>
#include <string_view>

#include "absl/strings/ascii.h"
#include "daybook/v1/options.pb.h"

// Reads the options daybook.v1.api and daybook.v1.plain_json. Thread safety: free functions.
namespace daybook::app::internal {

inline const v1::FieldApi& ApiOf(const google::protobuf::FieldDescriptor& field) {
  return field.options().GetExtension(v1::api);
}

inline bool HasPlainJson(const google::protobuf::FieldDescriptor& field) {
  return field.file()->options().GetExtension(v1::plain_json);
}

// Returns whether JSON has null for the field's default value, although the field has no presence.
inline bool IsNullIfEmpty(const google::protobuf::FieldDescriptor& field) {
  const bool has_empty_value =
      field.cpp_type() == google::protobuf::FieldDescriptor::CPPTYPE_STRING || field.enum_type() != nullptr;
  return has_empty_value && !field.is_repeated() && !field.has_presence() && HasPlainJson(field) &&
         !ApiOf(field).not_null();
}

// With plain JSON, a PATCH cannot choose an enum's zero value, although a response may have null for it.
inline bool PatchRefusesNull(const google::protobuf::FieldDescriptor& field) {
  return ApiOf(field).not_null() || (field.enum_type() != nullptr && IsNullIfEmpty(field));
}

inline std::string RestNameOf(const google::protobuf::FieldDescriptor& field) {
  const std::string& own = ApiOf(field).rest_name();
  return own.empty() ? std::string(field.name()) : own;
}

// Returns the field that has this name in REST, or null.
inline const google::protobuf::FieldDescriptor* FindRestField(const google::protobuf::Descriptor& type,
                                                              std::string_view name) {
  const google::protobuf::FieldDescriptor* const field = type.FindFieldByName(std::string(name));
  if (field != nullptr && ApiOf(*field).rest_name().empty()) return ApiOf(*field).grpc_only() ? nullptr : field;
  for (int i = 0; i < type.field_count() && !name.empty(); ++i) {
    if (ApiOf(*type.field(i)).rest_name() == name) return type.field(i);
  }
  return nullptr;
}

// Returns the singular field with this name if it is grpc_only, and otherwise null.
inline const google::protobuf::FieldDescriptor* FindGrpcField(const google::protobuf::Descriptor& type,
                                                              const char* name) {
  const google::protobuf::FieldDescriptor* const field = type.FindFieldByName(name);
  return field != nullptr && !field->is_repeated() && ApiOf(*field).grpc_only() ? field : nullptr;
}

// Returns "ENTITY_TYPE_" for the type EntityType.
inline std::string ValuePrefixOf(const google::protobuf::EnumDescriptor& type) {
  std::string prefix;
  bool after_small = false;
  for (const char c : type.name()) {
    if (absl::ascii_isupper(c) && after_small) prefix.push_back('_');
    after_small = !absl::ascii_isupper(c);
    prefix.push_back(absl::ascii_toupper(c));
  }
  return prefix + '_';
}

// Returns the JSON name of one of the field's enum values.
inline std::string JsonNameOf(const google::protobuf::FieldDescriptor& field,
                              const google::protobuf::EnumValueDescriptor& value) {
  std::string name(value.name());
  if (!HasPlainJson(field)) return name;
  if (const std::string prefix = ValuePrefixOf(*value.type()); name.starts_with(prefix)) name.erase(0, prefix.size());
  return absl::AsciiStrToLower(name);
}

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_JSON_API_FIELDS_H_
