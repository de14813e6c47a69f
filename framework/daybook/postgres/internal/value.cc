#include "daybook/postgres/internal/value.h"

#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include "daybook/app/message_json.h"
#include "daybook/base/strings.h"

namespace daybook::postgres::internal {
namespace {

template <class Float>
std::string ShortestText(Float number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number > 0 ? "Infinity" : "-Infinity";
  std::array<char, 32> digits = {};
  return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr};
}

}  // namespace

void Array::Add(std::optional<std::string_view> element) {
  ++size_;
  if (!is_binary()) return AddText(element);
  constexpr std::uint32_t kNull = 0xffff'ffff;
  AppendBigEndian32(elements_, element ? static_cast<std::uint32_t>(element->size()) : kNull);
  if (element) elements_ += *element;
}

void Array::AddText(std::optional<std::string_view> element) {
  if (size_ > 1) elements_ += ',';
  if (!element) {
    elements_ += "NULL";
    return;
  }
  elements_ += '"';
  for (const char byte : *element) {
    if (byte == '"' || byte == '\\') elements_ += '\\';
    elements_ += byte;
  }
  elements_ += '"';
}

std::string Array::Take() {
  const std::uint32_t size = std::exchange(size_, 0);
  std::string elements = std::exchange(elements_, {});
  if (!is_binary()) return '{' + std::move(elements) + '}';
  // The header has the dimensions, whether there may be NULLs, the element type, the size, and the first index.
  const std::uint32_t type = form_ == Form::kBinaryText ? kTextOid : kByteaOid;
  std::string header;
  for (const std::uint32_t field : {1U, 1U, type, size, 1U}) AppendBigEndian32(header, field);
  return header + std::move(elements);
}

std::string FloatText(float number) { return ShortestText(number); }
std::string FloatText(double number) { return ShortestText(number); }

std::string EnumText(const google::protobuf::EnumDescriptor& type, int number) {
  const auto* const value = type.FindValueByNumber(number);
  return value == nullptr ? std::to_string(number) : std::string(value->name());
}

bool IsTimestamp(const google::protobuf::Descriptor& type) { return type.full_name() == "google.protobuf.Timestamp"; }

std::string MessageText(const google::protobuf::Message& message) {
  std::string json;
  app::AppendJson(message, json);
  if (!IsTimestamp(*message.GetDescriptor())) return json;
  std::erase(json, '"');
  // PostgreSQL would round the nanoseconds, which can change the day, or give the year 10000.
  constexpr std::size_t kMicrosecondsEnd = std::string_view("9999-12-31T23:59:59.999999").size();
  if (json.size() > kMicrosecondsEnd) json.replace(kMicrosecondsEnd, std::string::npos, "Z");
  return json;
}

}  // namespace daybook::postgres::internal
