#include "daybook/base/internal/json_parser.h"

#include <algorithm>
#include <array>
#include <boost/json/parse.hpp>
#include <boost/json/parser.hpp>
#include <boost/json/serialize.hpp>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "daybook/base/strings.h"

namespace daybook::internal {
namespace {

namespace json = boost::json;

constexpr std::size_t kParserStackBytes = 1024;

// JSON's grammar allows half of a surrogate pair, and JavaScript writes it, but Boost refuses it. The result is `text`,
// or else is in `copy`.
std::string_view ReplaceLoneSurrogates(std::string_view text, std::string& copy) {
  const auto is_surrogate = [text](std::size_t at, std::string_view second_digits) {
    return at + 6 <= text.size() && text.substr(at, 2) == "\\u" && absl::ascii_tolower(text[at + 2]) == 'd' &&
           second_digits.contains(absl::ascii_tolower(text[at + 3])) && absl::ascii_isxdigit(text[at + 4]) &&
           absl::ascii_isxdigit(text[at + 5]);
  };
  for (std::size_t at = text.find('\\'); at != std::string_view::npos; at = text.find('\\', at + 2)) {
    if (is_surrogate(at, "89ab") && is_surrogate(at + 6, "cdef")) {
      at += 6;
    } else if (is_surrogate(at, "89abcdef")) {
      if (copy.empty()) copy = text;
      copy.replace(at + 2, 4, "fffd");
    }
  }
  return copy.empty() ? text : copy;
}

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

// Precondition: `text` is valid JSON, and has a duplicate.
JsonError FindDuplicate(std::string_view text, const json::parse_options& syntax) {
  std::vector<std::set<std::string>> objects;
  std::size_t opening = 0;
  for (std::size_t i = 0;; ++i) {
    if (text[i] == '{') {
      objects.emplace_back();
    } else if (text[i] == '}') {
      objects.pop_back();
    } else if (text[i] == '"') {
      opening = i;
      i = ClosingQuote(text, opening);
    } else if (text[i] == ':') {
      const std::string name = json::serialize(json::parse(text.substr(opening, i - opening), {}, syntax));
      if (!objects.back().insert(name).second) return {opening, name + " appears twice", /*is_duplicate=*/true};
    }
  }
}

// Removes everything up to the end of the next number outside of strings, and returns that number.
std::string_view ConsumeJsonNumber(std::string_view& text) {
  std::size_t begin = 0;
  for (bool in_string = false; begin < text.size(); ++begin) {
    const char letter = text[begin];
    if (!in_string && (letter == '-' || (letter >= '0' && letter <= '9'))) break;
    if (letter == '"') in_string = !in_string;
    if (letter == '\\') ++begin;
  }
  text.remove_prefix(std::min(begin, text.size()));
  const std::string_view number = text.substr(0, text.find_first_not_of("0123456789+-.eE"));
  text.remove_prefix(number.size());
  return number;
}

// Boost.JSON 1.81 does not round decimals correctly: it reads 0.9629670050171847 as 0.9629670050171848.
// Objects keep the order of their members, so the numbers come in the order of the text.
void CorrectNextDoubles(std::string_view& text, json::value& value) {
  if (json::array* array = value.if_array()) {
    for (json::value& element : *array) CorrectNextDoubles(text, element);
  } else if (json::object* object = value.if_object()) {
    for (json::key_value_pair& member : *object) CorrectNextDoubles(text, member.value());
  } else if (value.is_number()) {
    const std::string_view number = ConsumeJsonNumber(text);
    double nearest = 0;
    if (value.is_double() && absl::SimpleAtod(ToAbsl(number), &nearest)) value.get_double() = nearest;
  }
}

}  // namespace

std::expected<json::value, JsonError> ParseJsonDocument(std::string_view text, const JsonOptions& options) {
  std::string repaired;
  if (options.allows_lone_surrogates) text = ReplaceLoneSurrogates(text, repaired);
  json::parse_options syntax;
  syntax.max_depth = options.depth_max;
  syntax.allow_invalid_utf8 = options.allows_invalid_utf8;
  alignas(json::value) std::array<unsigned char, kParserStackBytes> stack;
  json::parser parser({}, syntax, stack.data(), stack.size());
  parser.reset(options.storage);
  boost::system::error_code error;
  const std::size_t read = parser.write(text.data(), text.size(), error);
  if (error) return std::unexpected(JsonError{std::min(read, text.size()), error.message()});
  json::value value = parser.release();
  JsonCensus census;
  census.Add(value);
  if (!options.refuses_duplicates && !census.has_doubles) return value;
  if (MembersWritten(text) != census.members) {
    if (options.refuses_duplicates) return std::unexpected(FindDuplicate(text, syntax));
  } else if (census.has_doubles) {
    CorrectNextDoubles(text, value);
  }
  return value;
}

}  // namespace daybook::internal
