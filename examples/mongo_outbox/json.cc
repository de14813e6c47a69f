#include "mongo_outbox/json.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "daybook/base/strings.h"

namespace mongo_outbox {
namespace {

constexpr std::int64_t kYear10000Ms = 253'402'300'800'000;

// Writes the types that plain JSON has, and leaves the others to libbson. That is slower, cannot omit fields, and
// writes 0.1 as 0.10000000000000000555.
struct JsonWriter {
  void Write(Value value, const std::string& prefix) {
    const bool is_relaxed = mode == JsonMode::kRelaxed;
    if (value.is(BSON_TYPE_DOCUMENT) || value.is(BSON_TYPE_ARRAY)) return WriteFields(value, prefix);
    if (value.is(BSON_TYPE_UTF8)) return WriteString(value.text());
    if (value.is(BSON_TYPE_BOOL)) return absl::StrAppend(&out, value.is_true() ? "true" : "false");
    if (is_relaxed && (value.is(BSON_TYPE_INT32) || value.is(BSON_TYPE_INT64)))
      return absl::StrAppend(&out, value.number());
    if (is_relaxed && value.is(BSON_TYPE_DOUBLE) && std::isfinite(value.raw().value.v_double))
      return WriteDouble(value.raw().value.v_double);
    // libbson 1.23 would write a five-digit year, which Extended JSON does not allow.
    const bool is_far = value.is(BSON_TYPE_DATE_TIME) && value.raw().value.v_datetime >= kYear10000Ms;
    const auto convert = is_relaxed && !is_far ? bson_as_relaxed_extended_json : bson_as_canonical_extended_json;
    std::size_t size = 0;
    const std::unique_ptr<char, decltype(&bson_free)> json(convert(Document("", value).get(), &size), bson_free);
    is_valid = is_valid && json && size > 9;
    if (is_valid) out.append(json.get() + 7, size - 9);  // { "" : VALUE }
  }

  void WriteFields(Value parent, const std::string& prefix) {
    const bool is_array = parent.is(BSON_TYPE_ARRAY);
    out += is_array ? '[' : '{';
    const std::size_t begin = out.size();
    for (const auto& [name, value] : parent.fields()) {
      const std::string path = is_array || omit.empty() ? "" : prefix + std::string(name);
      if (std::binary_search(omit.begin(), omit.end(), path)) continue;
      if (out.size() > begin) out += ',';
      if (!is_array) {
        WriteString(name);
        out += ':';
      }
      Write(value, is_array ? prefix : path + ".");
    }
    out += is_array ? ']' : '}';
  }

  void WriteString(std::string_view text) {
    out += '"';
    for (const char c : text) {
      if (c == '"' || c == '\\') out += '\\';
      if (static_cast<unsigned char>(c) < 0x20) {
        absl::StrAppendFormat(&out, "\\u%04x", c);
      } else {
        out += c;
      }
    }
    out += '"';
  }

  void WriteDouble(double number) {
    std::array<char, 32> buffer{};
    const std::string_view text(buffer.begin(), std::to_chars(buffer.begin(), buffer.end(), number).ptr);
    out += text;
    if (text.find_first_of(".e") == text.npos) out += ".0";  // it would read back as an integer
  }

  JsonMode mode;
  std::span<const std::string> omit;
  std::string out;
  bool is_valid = true;
};

}  // namespace

std::optional<std::string> ToJson(Value value, JsonMode mode, std::span<const std::string> omit) {
  JsonWriter writer{mode, omit};
  writer.Write(value, "");
  if (!writer.is_valid || !daybook::IsValidUtf8(writer.out)) return std::nullopt;
  return std::move(writer.out);
}

}  // namespace mongo_outbox
