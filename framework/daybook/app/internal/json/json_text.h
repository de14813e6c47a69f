#ifndef DAYBOOK_APP_INTERNAL_JSON_JSON_TEXT_H_
#define DAYBOOK_APP_INTERNAL_JSON_JSON_TEXT_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/core/decision.h"

namespace boost::json {
class storage_ptr;
class value;
}  // namespace boost::json

namespace daybook::app {

// Reads one JSON document (RFC 8259: UTF-8, nesting up to 32, no name twice in an object). Otherwise nullopt and a
// finding that says at which byte.
std::optional<boost::json::value> ParseJson(std::string_view text, std::vector<Violation>& malformed);
// The same, but the value is allocated from `storage`, such as an arena that outlives it.
std::optional<boost::json::value> ParseJsonIn(const boost::json::storage_ptr& storage, std::string_view text,
                                              std::vector<Violation>& malformed);

// Appends `text` in quotes, escaped; it must be UTF-8.
void AppendJsonString(std::string_view text, std::string& out);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_JSON_JSON_TEXT_H_
