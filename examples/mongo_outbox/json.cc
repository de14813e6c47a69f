#include "mongo_outbox/json.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "daybook/base/strings.h"

namespace mongo_outbox {
namespace {

constexpr std::int64_t kYear10000Ms = 253'402'300'800'000;

// The remaining parts of the paths that reach a value. An empty one names the value itself.
using Paths = std::vector<std::string_view>;

Paths Descend(const Paths& paths, Value parent, std::string_view name) {
  Paths below = parent.is(BSON_TYPE_ARRAY) ? paths : Paths();
  for (const std::string_view path : paths) {
    const std::string_view step = path.starts_with('*') ? "*" : name;
    if (!path.starts_with(step) || (path.size() > step.size() && path[step.size()] != '.')) continue;
    const std::string_view rest = path.substr(std::min(step.size() + 1, path.size()));
    if (std::ranges::count(below, rest) == 0) below.push_back(rest);
  }
  return below;
}

bool NamesValue(const Paths& paths) {
  return std::ranges::any_of(paths, [](auto path) { return path.empty(); });
}
bool HasFields(Value value) { return value.is(BSON_TYPE_DOCUMENT) || value.is(BSON_TYPE_ARRAY); }

// Writes the types that plain JSON has, and leaves the others to libbson. That is slower, cannot omit fields, and
// writes 0.1 as 0.10000000000000000555.
struct JsonWriter {
  void Write(Value value, const Paths& omit, const Paths& only) {
    const bool is_relaxed = mode == JsonMode::kRelaxed;
    if (HasFields(value)) return WriteFields(value, omit, only);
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

  void WriteFields(Value parent, const Paths& omit, const Paths& only) {
    const bool is_array = parent.is(BSON_TYPE_ARRAY);
    out += is_array ? '[' : '{';
    const std::size_t begin = out.size();
    for (const auto& [name, value] : parent.fields()) {
      const Paths omit_below = Descend(omit, parent, name);
      Paths only_below = Descend(only, parent, name);
      const bool is_whole = only.empty() || NamesValue(only_below);
      if (NamesValue(omit_below) || (!is_whole && (only_below.empty() || !HasFields(value)))) continue;
      if (is_whole) only_below.clear();
      if (out.size() > begin) out += ',';
      if (!is_array) {
        WriteString(name);
        out += ':';
      }
      Write(value, omit_below, only_below);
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
  std::string out;
  bool is_valid = true;
};

}  // namespace

std::optional<std::string> ToJson(Value value, JsonMode mode, std::span<const std::string> omit,
                                  std::span<const std::string> only) {
  JsonWriter writer{mode};
  writer.Write(value, Paths(omit.begin(), omit.end()), Paths(only.begin(), only.end()));
  if (!writer.is_valid || !daybook::IsValidUtf8(writer.out)) return std::nullopt;
  return std::move(writer.out);
}

}  // namespace mongo_outbox
