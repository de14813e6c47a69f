#include "mongo_outbox/subject.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/strings.h"
#include "daybook/core/uuid.h"
#include "mongo_outbox/json.h"

namespace mongo_outbox {
namespace {

constexpr std::size_t kAttributeBytesMax = 256;

// Whether a string could be mistaken for a key of another type.
bool NeedsQuotes(std::string_view key) {
  return !IsAttribute(key) || key.find_first_of("\"{#") == 0 || key == "true" || key == "false" || key == "null" ||
         key.find_first_not_of("0123456789", key[0] == '-' ? 1 : 0) == key.npos ||
         (key.size() == 24 && key.find_first_not_of("0123456789abcdef") == key.npos);
}

std::string WithoutSpacing(const std::string& json) {
  std::string compact;
  bool in_string = false;
  for (std::size_t at = 0; at < json.size(); ++at) {
    if (json[at] == '"') in_string = !in_string;
    if (in_string || json[at] != ' ') compact += json[at];
    if (json[at] == '\\') compact += json[++at];
  }
  return compact;
}

std::optional<std::string> PlainText(Value key) {
  const auto& value = key.raw().value;
  std::array<std::uint8_t, daybook::Uuid::kSize> uuid{};
  if (key.is(BSON_TYPE_BINARY) && value.v_binary.subtype == BSON_SUBTYPE_UUID &&
      value.v_binary.data_len == uuid.size()) {
    std::copy_n(value.v_binary.data, uuid.size(), uuid.begin());
    return daybook::Uuid(uuid).ToString();
  }
  // MongoDB treats equal numbers of different types as one key.
  if (key.is(BSON_TYPE_DOUBLE) && std::abs(value.v_double) < 0x1p63 && std::trunc(value.v_double) == value.v_double) {
    return absl::StrCat(static_cast<std::int64_t>(value.v_double));
  }
  if (key.is(BSON_TYPE_DECIMAL128)) {
    std::array<char, BSON_DECIMAL128_STRING> buffer{};
    bson_decimal128_to_string(&value.v_decimal128, buffer.data());
    std::string digits = buffer.data();
    if (const std::size_t dot = digits.find('.'); dot != digits.npos && dot == digits.find_last_not_of('0'))
      digits.resize(dot);
    if (digits.find_first_not_of("-0123456789") == digits.npos) return digits;
  }
  const auto json = ToJson(key, key.is(BSON_TYPE_DOUBLE) ? JsonMode::kCanonical : JsonMode::kRelaxed);
  return json ? std::optional(WithoutSpacing(*json)) : std::nullopt;
}

}  // namespace

bool IsAttribute(std::string_view text) {
  return !text.empty() && text.size() <= kAttributeBytesMax && daybook::IsValidUtf8(text) &&
         std::none_of(text.begin(), text.end(), absl::ascii_iscntrl);
}

std::string KeyText(Value key, SubjectStyle style) {
  if (key.is(BSON_TYPE_OID)) return daybook::ToHex({reinterpret_cast<const char*>(key.raw().value.v_oid.bytes), 12});
  if (key.is(BSON_TYPE_INT32) || key.is(BSON_TYPE_INT64)) return absl::StrCat(key.number());
  if (!NeedsQuotes(key.text())) return std::string(key.text());
  const auto text = style == SubjectStyle::kPlain ? PlainText(key) : ToJson(key, JsonMode::kCanonical);
  if (text && IsAttribute(*text)) return *text;
  const Document wrapped("", key);
  return "#" + daybook::ToHex(
                   daybook::Sha256({reinterpret_cast<const char*>(bson_get_data(wrapped.get())), wrapped.get()->len}));
}

}  // namespace mongo_outbox
