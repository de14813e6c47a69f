#include "daybook/app/internal/json/json_text.h"

#include <array>
#include <boost/json.hpp>
#include <cstdint>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/json_doubles.h"
#include "daybook/base/strings.h"

namespace daybook::app {

namespace json = boost::json;

namespace {

constexpr std::size_t kParserStackBytes = 1024;

// Returns the closing quote of a string in valid JSON. An odd number of backslashes escapes a quote.
std::size_t ClosingQuote(std::string_view text, std::size_t opening) {
  for (std::size_t quote = text.find('"', opening + 1);; quote = text.find('"', quote + 1)) {
    if (text[quote - 1] != '\\' || (quote - text.find_last_not_of('\\', quote - 1)) % 2 == 1) return quote;
  }
}

// Counts the members of all objects in valid JSON: each has one colon outside of strings.
std::size_t MembersWritten(std::string_view text) {
  std::size_t members = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == ':') ++members;
    if (text[i] == '"') i = ClosingQuote(text, i);
  }
  return members;
}

// What a parsed document holds.
struct JsonCensus {
  void Add(const json::value& value) {
    if (const json::object* object = value.if_object()) {
      members += object->size();
      for (const json::key_value_pair& member : *object) {
        if (!member.value().is_string()) Add(member.value());
      }
    } else if (const json::array* array = value.if_array()) {
      for (const json::value& element : *array) Add(element);
    } else {
      has_doubles |= value.is_double();
    }
  }

  std::size_t members = 0;
  bool has_doubles = false;
};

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
  alignas(json::value) std::array<unsigned char, kParserStackBytes> stack;
  json::parser parser({}, {}, stack.data(), stack.size());
  parser.reset(storage);
  boost::system::error_code error;
  // write_some tells how far it came; whatever follows the document but blanks is an error too.
  const std::size_t read = parser.write_some(text.data(), text.size(), error);
  if (!error && text.find_first_not_of(" \t\r\n", read) != std::string_view::npos) error = json::error::extra_data;
  if (error) {
    malformed.push_back({"", "NOT_JSON", absl::StrCat("Not JSON at byte ", read, ": ", error.message(), ".")});
    return std::nullopt;
  }
  json::value value = parser.release();
  JsonCensus census;
  census.Add(value);
  // The parser keeps the last of several members of one name; which one was meant, nobody knows.
  if (MembersWritten(text) != census.members) {
    malformed.push_back({"", "DUPLICATE_FIELD", "An object has a duplicate field."});
    return std::nullopt;
  }
  if (census.has_doubles) daybook::internal::CorrectDoubles(text, value);
  return value;
}

void AppendJsonString(std::string_view text, std::string& out) {
  out.push_back('"');
  for (std::size_t plain = 0; (plain = PlainJsonBytes(text)) < text.size(); text.remove_prefix(plain + 1)) {
    AppendJsonEscape(text[plain], out.append(text.substr(0, plain)));
  }
  out.append(text).push_back('"');
}

std::string QuotedJson(std::string_view text) {
  std::string out;
  AppendJsonString(ReplaceInvalidUtf8(text), out);
  return out;
}

}  // namespace daybook::app
