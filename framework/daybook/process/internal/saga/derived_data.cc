#include "daybook/process/internal/saga/derived_data.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/reflection.h>
#include <google/protobuf/util/message_differencer.h>

#include <memory>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/codec/internal/personal_data.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/v1/options.pb.h"

namespace daybook::process::internal {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

bool IsMarked(const FieldDescriptor& field) { return field.options().GetExtension(v1::personal); }

std::vector<const FieldDescriptor*> SetFieldsOf(const Message& message) {
  std::vector<const FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  return fields;
}

void VisitMessagesIn(Message& message, const FieldDescriptor& field, absl::FunctionRef<void(Message&)> visit) {
  const Reflection& reflection = *message.GetReflection();
  if (!field.is_repeated()) return visit(*reflection.MutableMessage(&message, &field));
  for (int i = 0; i < reflection.FieldSize(message, &field); ++i) {
    visit(*reflection.MutableRepeatedMessage(&message, &field, i));
  }
}

// Keeps the length, the punctuation and the encoding, so that code that takes the text apart still works.
std::string Altered(std::string text) {
  for (char& c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isdigit(byte)) {
      c = c == '1' ? '2' : '1';
    } else if (absl::ascii_islower(byte)) {
      c = c == 'a' ? 'b' : 'a';
    } else if (absl::ascii_isupper(byte)) {
      c = c == 'A' ? 'B' : 'A';
    } else if ((byte & 0xC0U) == 0x80U) {
      c = static_cast<char>(byte ^ 1U);
    }
  }
  return text;
}

template <class Value, class Alter>
void AlterValues(Message& message, const FieldDescriptor& field,
                 Value (Reflection::*get)(const Message&, const FieldDescriptor*) const,
                 void (Reflection::*set)(Message*, const FieldDescriptor*, Value) const, Alter alter) {
  const Reflection& reflection = *message.GetReflection();
  if (!field.is_repeated()) return (reflection.*set)(&message, &field, alter((reflection.*get)(message, &field)));
  const auto values = reflection.GetMutableRepeatedFieldRef<Value>(&message, &field);
  for (int i = 0; i < values.size(); ++i) values.Set(i, alter(values.Get(i)));
}

void AlterField(Message& message, const FieldDescriptor& field) {
  const auto other = [](auto number) { return static_cast<decltype(number)>(number == 1 ? 2 : 1); };
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      return AlterValues<std::string>(message, field, &Reflection::GetString, &Reflection::SetString, &Altered);
    case FieldDescriptor::CPPTYPE_INT32:
      return AlterValues(message, field, &Reflection::GetInt32, &Reflection::SetInt32, other);
    case FieldDescriptor::CPPTYPE_INT64:
      return AlterValues(message, field, &Reflection::GetInt64, &Reflection::SetInt64, other);
    case FieldDescriptor::CPPTYPE_UINT32:
      return AlterValues(message, field, &Reflection::GetUInt32, &Reflection::SetUInt32, other);
    case FieldDescriptor::CPPTYPE_UINT64:
      return AlterValues(message, field, &Reflection::GetUInt64, &Reflection::SetUInt64, other);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return AlterValues(message, field, &Reflection::GetDouble, &Reflection::SetDouble, other);
    case FieldDescriptor::CPPTYPE_FLOAT:
      return AlterValues(message, field, &Reflection::GetFloat, &Reflection::SetFloat, other);
    default:
      return;  // enums and flags select branches of the user's code, which would look like derived data
  }
}

// Returns whether the message has a personal field. With `is_personal`, all of its fields are.
bool AlterPersonalFields(Message& message, bool is_personal) {  // NOLINT(misc-no-recursion)
  bool has_any = false;
  for (const FieldDescriptor* const field : SetFieldsOf(message)) {
    const bool is_marked = is_personal || IsMarked(*field);
    has_any = has_any || is_marked;
    if (field->message_type() != nullptr) {
      VisitMessagesIn(message, *field,
                      [&](Message& part) { has_any = AlterPersonalFields(part, is_marked) || has_any; });
    } else if (is_marked && !(message.GetDescriptor()->options().map_entry() && field->number() == 1)) {
      AlterField(message, *field);
    }
  }
  return has_any;
}

// NOLINTNEXTLINE(misc-no-recursion)
void AddDifferences(const Message& real, const Message& other, const std::string& prefix,
                    std::set<std::string>& paths) {
  const Reflection& reflection = *real.GetReflection();
  for (const FieldDescriptor* const field : SetFieldsOf(real)) {
    const std::vector<const FieldDescriptor*> only = {field};
    if (IsMarked(*field) || google::protobuf::util::MessageDifferencer().CompareWithFields(real, other, only, only)) {
      continue;
    }
    const std::string path = absl::StrCat(prefix, field->number());
    const bool has_parts = field->message_type() != nullptr && !field->is_map();
    if (has_parts && !field->is_repeated()) {
      AddDifferences(reflection.GetMessage(real, field), reflection.GetMessage(other, field), path + ".", paths);
    } else if (has_parts && reflection.FieldSize(real, field) == reflection.FieldSize(other, field)) {
      for (int i = 0; i < reflection.FieldSize(real, field); ++i) {
        AddDifferences(reflection.GetRepeatedMessage(real, field, i), reflection.GetRepeatedMessage(other, field, i),
                       path + ".", paths);
      }
    } else {
      paths.insert(path);
    }
  }
}

// NOLINTNEXTLINE(misc-no-recursion)
bool ClearPaths(Message& message, const std::string& prefix, const std::set<std::string>& paths) {
  bool has_changed = false;
  for (const FieldDescriptor* const field : SetFieldsOf(message)) {
    const std::string path = absl::StrCat(prefix, field->number());
    if (paths.contains(path)) {
      message.GetReflection()->ClearField(&message, field);
      has_changed = true;
    } else if (field->message_type() != nullptr && !field->is_map()) {
      VisitMessagesIn(message, *field,
                      [&](Message& part) { has_changed = ClearPaths(part, path + ".", paths) || has_changed; });
    }
  }
  return has_changed;
}

std::unique_ptr<Message> CopyOf(const Message& message) {
  std::unique_ptr<Message> copy(message.New());
  copy->CopyFrom(message);
  return copy;
}

}  // namespace

std::set<std::string> ReadAndFindDerivedFields(const Message& event, Message& data, EventReader read) {
  const std::unique_ptr<Message> altered = CopyOf(event);
  std::unique_ptr<Message> other;
  if (AlterPersonalFields(*altered, /*is_personal=*/false)) {
    other = CopyOf(data);
    if (!runtime::internal::GuardUserCode("a saga", [&] { read(*altered, *other); }).ok()) other = nullptr;
  }
  read(event, data);
  std::set<std::string> paths;
  if (other != nullptr) AddDifferences(data, *other, "", paths);
  return paths;
}

bool EraseData(Message& data, const std::set<std::string>& derived_fields) {
  const bool had_marked_values = codec::internal::ErasePersonalFields(data);
  return ClearPaths(data, "", derived_fields) || had_marked_values;
}

}  // namespace daybook::process::internal
