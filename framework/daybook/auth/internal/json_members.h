#ifndef DAYBOOK_AUTH_INTERNAL_JSON_MEMBERS_H_
#define DAYBOOK_AUTH_INTERNAL_JSON_MEMBERS_H_

#include <boost/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "daybook/base/strings.h"

namespace daybook::auth::internal {

// Returns nullopt unless the text is a JSON object.
inline std::optional<boost::json::object> ParseObject(const std::string& text) {
  boost::system::error_code error;
  boost::json::value value = boost::json::parse(text, error);
  if (!value.is_object()) return std::nullopt;
  return std::move(value.get_object());
}

// Returns "" unless the value is a string.
inline std::string TextOf(const boost::json::value* value) {
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : "";
}
inline std::string TextOf(const boost::json::object& object, const char* member) {
  return TextOf(object.if_contains(member));
}

// Returns "" if the text is not base64url.
inline std::string FromBase64Url(std::string_view text) {
  std::string bytes;
  return absl::WebSafeBase64Unescape(ToAbsl(text), &bytes) ? bytes : "";
}

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_JSON_MEMBERS_H_
