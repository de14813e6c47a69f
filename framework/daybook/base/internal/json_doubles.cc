#include "daybook/base/internal/json_doubles.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <cstddef>

#include "absl/strings/numbers.h"
#include "daybook/base/strings.h"

namespace daybook::internal {
namespace {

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

// Objects keep the order of their members, so the numbers come in the order of the text.
void CorrectNextDoubles(std::string_view& text, boost::json::value& value) {
  if (boost::json::array* array = value.if_array()) {
    for (boost::json::value& element : *array) CorrectNextDoubles(text, element);
  } else if (boost::json::object* object = value.if_object()) {
    for (boost::json::key_value_pair& member : *object) CorrectNextDoubles(text, member.value());
  } else if (value.is_number()) {
    const std::string_view number = ConsumeJsonNumber(text);
    double nearest = 0;
    if (value.is_double() && absl::SimpleAtod(ToAbsl(number), &nearest)) value.get_double() = nearest;
  }
}

}  // namespace

void CorrectDoubles(std::string_view text, boost::json::value& value) { CorrectNextDoubles(text, value); }

}  // namespace daybook::internal
