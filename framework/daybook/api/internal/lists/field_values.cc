#include "daybook/api/internal/lists/field_values.h"

#include <bit>
#include <boost/json/value.hpp>
#include <cmath>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/lists/text_folding.h"
#include "daybook/api/internal/reads.h"
#include "daybook/app/internal/json/api_fields.h"
#include "daybook/app/message_json.h"
#include "daybook/base/strings.h"

namespace daybook::app::internal {
namespace {

constexpr std::uint64_t kSignBit = std::uint64_t{1} << 63U;

std::string OrderedUnsigned(std::uint64_t number) {
  std::string bytes;
  AppendBigEndian64(bytes, number);
  return bytes;
}

std::string OrderedSigned(std::int64_t number) {
  return OrderedUnsigned(static_cast<std::uint64_t>(number) ^ kSignBit);
}

// Returns "" for a NaN.
std::string OrderedReal(double number) {
  if (std::isnan(number)) return "";
  const auto bits = std::bit_cast<std::uint64_t>(number);
  return OrderedUnsigned((bits & kSignBit) != 0 ? ~bits : bits | kSignBit);
}

std::string OrderedTime(const Message& time) {
  const google::protobuf::Descriptor& type = *time.GetDescriptor();
  return OrderedSigned(time.GetReflection()->GetInt64(time, type.FindFieldByNumber(1))) +
         OrderedSigned(time.GetReflection()->GetInt32(time, type.FindFieldByNumber(2)));
}

// The terminator keeps a text from being a prefix of a longer one, which would break the descending order.
std::string OrderedText(std::string_view text) {
  std::string bytes;
  for (const char byte : text.substr(0, kSortedTextBytesMax)) {
    bytes.push_back(byte);
    if (byte == '\0') bytes.push_back('\xff');
  }
  return bytes.append(2, '\0');
}

// `index` is ignored for a singular field.
std::string ExactValueAt(const Message& message, const FieldDescriptor& field, int index) {
  using R = google::protobuf::Reflection;
  const R& reflection = *message.GetReflection();
  const auto get = [&](auto one, auto element) {
    return field.is_repeated() ? (reflection.*element)(message, &field, index) : (reflection.*one)(message, &field);
  };
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return OrderedSigned(get(&R::GetInt32, &R::GetRepeatedInt32));
    case FieldDescriptor::CPPTYPE_INT64:
      return OrderedSigned(get(&R::GetInt64, &R::GetRepeatedInt64));
    case FieldDescriptor::CPPTYPE_ENUM:
      return OrderedSigned(get(&R::GetEnumValue, &R::GetRepeatedEnumValue));
    case FieldDescriptor::CPPTYPE_UINT32:
      return OrderedUnsigned(get(&R::GetUInt32, &R::GetRepeatedUInt32));
    case FieldDescriptor::CPPTYPE_UINT64:
      return OrderedUnsigned(get(&R::GetUInt64, &R::GetRepeatedUInt64));
    case FieldDescriptor::CPPTYPE_BOOL:
      return OrderedUnsigned(get(&R::GetBool, &R::GetRepeatedBool) ? 1 : 0);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return OrderedReal(get(&R::GetDouble, &R::GetRepeatedDouble));
    case FieldDescriptor::CPPTYPE_FLOAT:
      return OrderedReal(static_cast<double>(get(&R::GetFloat, &R::GetRepeatedFloat)));
    case FieldDescriptor::CPPTYPE_STRING:
      return get(&R::GetString, &R::GetRepeatedString);
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return OrderedTime(field.is_repeated() ? reflection.GetRepeatedMessage(message, &field, index)
                                             : reflection.GetMessage(message, &field));
  }
  return "";
}

// Returns "" for a value that has no place in the order.
std::string OrderedValue(const FieldDescriptor& field, const std::string& exact) {
  switch (field.type()) {
    case FieldDescriptor::TYPE_STRING:
      return OrderedText(FoldText(exact));
    case FieldDescriptor::TYPE_BYTES:
      return OrderedText(exact);
    case FieldDescriptor::TYPE_DOUBLE:
    case FieldDescriptor::TYPE_FLOAT:
      return exact == OrderedReal(-0.0) ? OrderedReal(0.0) : exact;
    default:
      return exact;
  }
}

}  // namespace

bool TakesParameter(const FieldDescriptor& field) {
  return field.message_type() == nullptr || field.message_type()->full_name() == "google.protobuf.Timestamp";
}

bool TakesRange(const FieldDescriptor& field) {
  return TakesParameter(field) && field.type() != FieldDescriptor::TYPE_BOOL &&
         field.type() != FieldDescriptor::TYPE_ENUM && field.type() != FieldDescriptor::TYPE_BYTES;
}

absl::Status SetFromParameter(const FieldDescriptor& field, std::string_view parameter, std::string_view text,
                              Message& message) {
  if (field.message_type() == nullptr) {
    if (SetFromText(field, text, message)) return absl::OkStatus();
    std::string advice = "the field cannot have this value.";
    for (int i = 0; field.enum_type() != nullptr && i < field.enum_type()->value_count(); ++i) {
      absl::StrAppend(&advice, i == 0 ? " It has the values " : ", ", JsonNameOf(field, *field.enum_type()->value(i)),
                      i + 1 == field.enum_type()->value_count() ? "." : "");
    }
    if (text.contains(',')) advice += " For several values, repeat the parameter.";
    return BadParameter(parameter, advice);
  }
  Message& time = field.is_repeated() ? *message.GetReflection()->AddMessage(&message, &field)
                                      : *message.GetReflection()->MutableMessage(&message, &field);
  std::vector<Violation> malformed;
  ReadMessage(boost::json::value(boost::json::string_view(text.data(), text.size())), "", time, malformed);
  if (malformed.empty()) return absl::OkStatus();
  return BadParameter(parameter, "expected a time such as 2026-11-01T09:30:00Z. In a URL, write + as %2B.");
}

std::vector<std::string> ExactValuesOf(const Message& message, const FieldDescriptor& field) {
  if (field.has_presence() && !message.GetReflection()->HasField(message, &field)) return {};
  const int count = field.is_repeated() ? message.GetReflection()->FieldSize(message, &field) : 1;
  std::vector<std::string> values;
  for (int i = 0; i < count; ++i) values.push_back(ExactValueAt(message, field, i));
  return values;
}

bool HasAnyValue(const Message& message, const FieldDescriptor& field, const std::set<std::string>& exact) {
  if (field.has_presence() && !message.GetReflection()->HasField(message, &field)) return false;
  const int count = field.is_repeated() ? message.GetReflection()->FieldSize(message, &field) : 1;
  for (int i = 0; i < count; ++i) {
    if (exact.contains(ExactValueAt(message, field, i))) return true;
  }
  return false;
}

ExactRow ExactRowOf(const Message& message) {
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  ExactRow row(static_cast<std::size_t>(type.field_count()));
  for (int i = 0; i < type.field_count(); ++i) {
    const google::protobuf::Descriptor* const inner = type.field(i)->message_type();
    if (inner != nullptr && inner->well_known_type() != google::protobuf::Descriptor::WELLKNOWNTYPE_TIMESTAMP) continue;
    row[static_cast<std::size_t>(i)] = ExactValuesOf(message, *type.field(i));
  }
  return row;
}

bool IsEmptyField(const Message& message, const FieldDescriptor& field) {
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  if (field.is_repeated()) return reflection.FieldSize(message, &field) == 0;
  if (field.cpp_type() == FieldDescriptor::CPPTYPE_STRING) return reflection.GetString(message, &field).empty();
  return !reflection.HasField(message, &field);
}

std::string SortKeyOfValue(const std::string& exact, const FieldDescriptor& field, SortDirection direction) {
  std::string ordered = OrderedValue(field, exact);
  if (direction == SortDirection::kDescending) {
    for (char& byte : ordered) byte = static_cast<char>(~byte);
  }
  return ordered.empty() ? kAbsentSortKey : kFirstSortKey + ordered;
}

std::string SortKeyOf(const Message& message, const FieldDescriptor& field, SortDirection direction) {
  const std::vector<std::string> values = ExactValuesOf(message, field);
  return values.empty() ? kAbsentSortKey : SortKeyOfValue(values.front(), field, direction);
}

SearchText SearchTextOf(const Message& message, const std::vector<const FieldDescriptor*>& fields) {
  SearchText searched;
  for (const FieldDescriptor* const field : fields) {
    for (const std::string& text : ExactValuesOf(message, *field)) searched.Append(text);
  }
  return searched;
}

}  // namespace daybook::app::internal
