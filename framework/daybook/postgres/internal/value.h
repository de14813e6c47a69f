#ifndef DAYBOOK_POSTGRES_INTERNAL_VALUE_H_
#define DAYBOOK_POSTGRES_INTERNAL_VALUE_H_

#include <google/protobuf/generated_enum_reflection.h>
#include <google/protobuf/message.h>

#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "daybook/base/clock.h"
#include "daybook/core/timestamp.h"

// Converts C++ values to PostgreSQL's text form. Thread safety: value types and free functions.
namespace daybook::postgres::internal {

using Value = std::optional<std::string>;  // nullopt is NULL

inline constexpr std::uint32_t kByteaOid = 17;
inline constexpr std::uint32_t kTextOid = 25;

struct Statement {
  std::string sql;
  std::vector<Value> parameters = {};
  std::vector<int> formats = {};  // by parameter: 0 is text, and 1 binary; empty if all are text
};

// Builds a one-dimensional array.
class Array {
 public:
  // The binary forms need no escapes, so both sides handle them faster.
  enum class Form : std::uint8_t { kText, kBinaryText, kBinaryBytea };

  explicit Array(Form form = Form::kText) : form_(form) {}

  bool is_binary() const { return form_ != Form::kText; }
  void Add(std::optional<std::string_view> element);
  // Leaves the array empty.
  std::string Take();

 private:
  void AddText(std::optional<std::string_view> element);

  Form form_;
  std::uint32_t size_ = 0;
  std::string elements_;
};

std::string FloatText(float number);
std::string FloatText(double number);
std::string EnumText(const google::protobuf::EnumDescriptor& type, int number);
// A google.protobuf.Timestamp becomes a time, and any other message JSON.
std::string MessageText(const google::protobuf::Message& message);
bool IsTimestamp(const google::protobuf::Descriptor& type);

template <class T>
Value ValueOf(const T& value) {
  if constexpr (std::same_as<T, std::nullopt_t> || std::is_null_pointer_v<T>) {
    return std::nullopt;
  } else if constexpr (std::is_convertible_v<const T&, std::string_view>) {
    return std::string(std::string_view(value));
  } else if constexpr (std::same_as<T, bool>) {
    return value ? "true" : "false";
  } else if constexpr (std::integral<T>) {
    return std::to_string(value);
  } else if constexpr (std::floating_point<T>) {
    return FloatText(value);
  } else if constexpr (google::protobuf::is_proto_enum<T>::value) {
    return EnumText(*google::protobuf::GetEnumDescriptor<T>(), value);
  } else if constexpr (std::same_as<T, Timestamp>) {
    return FormatTimestamp(value);
  } else if constexpr (std::derived_from<T, google::protobuf::Message>) {
    return MessageText(value);
  } else if constexpr (requires { value.has_value(); }) {
    return value.has_value() ? ValueOf(*value) : std::nullopt;
  } else if constexpr (requires { value.begin(); }) {
    Array array;
    for (const auto& element : value) array.Add(ValueOf(element));
    return array.Take();
  } else {
    static_assert(sizeof(T) == 0, "this type cannot be an SQL parameter: pass its value() or its text");
  }
}

template <class... Ts>
std::vector<Value> ValuesOf(const Ts&... values) {
  std::vector<Value> all;
  all.reserve(sizeof...(values));
  (all.push_back(ValueOf(values)), ...);
  return all;
}

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_VALUE_H_
