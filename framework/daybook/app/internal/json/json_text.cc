#include "daybook/app/internal/json/json_text.h"

#include <boost/json.hpp>
#include <cstdint>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/json_parser.h"
#include "daybook/base/strings.h"

namespace daybook::app {

namespace json = boost::json;

namespace {

// Returns how many leading bytes need no escape. It tests eight at a time: subtracting n from an ASCII byte sets its
// high bit if the byte is less than n.
std::size_t PlainJsonBytes(std::string_view text) {
  constexpr std::uint64_t kEach = 0x0101'0101'0101'0101;
  std::size_t size = 0;
  for (std::uint64_t word = 0; text.size() - size >= sizeof word; size += sizeof word) {
    std::memcpy(&word, text.data() + size, sizeof word);
    const std::uint64_t controls = word - kEach * ' ';
    const std::uint64_t quotes = (word ^ (kEach * '"')) - kEach;
    const std::uint64_t backslashes = (word ^ (kEach * '\\')) - kEach;
    if (((controls | quotes | backslashes) & ~word & (kEach * 0x80)) != 0) break;
  }
  const auto is_plain = [](unsigned char c) { return c >= ' ' && c != '"' && c != '\\'; };
  while (size < text.size() && is_plain(text[size])) ++size;
  return size;
}

// Uses the escapes of RFC 8785, on which stored fingerprints depend.
void AppendJsonEscape(char c, std::string& out) {
  constexpr std::string_view kBytes = "\"\\\b\f\n\r\t";
  constexpr std::string_view kLetters = "\"\\bfnrt";
  const std::size_t index = kBytes.find(c);
  if (index == std::string_view::npos) return absl::StrAppend(&out, "\\u", absl::Hex(c, absl::kZeroPad4));
  out.append({'\\', kLetters[index]});
}

}  // namespace

std::optional<json::value> ParseJson(std::string_view text, std::vector<Violation>& malformed) {
  return ParseJsonIn({}, text, malformed);
}

std::optional<json::value> ParseJsonIn(const json::storage_ptr& storage, std::string_view text,
                                       std::vector<Violation>& malformed) {
  if (text.empty()) {
    malformed.push_back({"", "NOT_JSON", "The body is empty. Send a JSON document."});
    return std::nullopt;
  }
  auto value = daybook::internal::ParseJsonDocument(text, {.storage = storage, .refuses_duplicates = true});
  if (value) return *std::move(value);
  if (const auto& error = value.error(); error.is_duplicate) {
    malformed.push_back({"", "DUPLICATE_FIELD", "An object has a duplicate field."});
  } else {
    malformed.push_back({"", "NOT_JSON", absl::StrCat("Not JSON at byte ", error.offset, ": ", error.cause, ".")});
  }
  return std::nullopt;
}

void AppendJsonString(std::string_view text, std::string& out) {
  out.push_back('"');
  for (std::size_t plain = 0; (plain = PlainJsonBytes(text)) < text.size(); text.remove_prefix(plain + 1)) {
    AppendJsonEscape(text[plain], out.append(text.substr(0, plain)));
  }
  out.append(text).push_back('"');
}

}  // namespace daybook::app
