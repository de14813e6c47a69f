#ifndef DAYBOOK_BASE_INTERNAL_JSON_PARSER_H_
#define DAYBOOK_BASE_INTERNAL_JSON_PARSER_H_

#include <boost/json/storage_ptr.hpp>
#include <boost/json/value.hpp>
#include <cstddef>
#include <expected>
#include <string>
#include <string_view>

namespace daybook::internal {

struct JsonOptions {
  boost::json::storage_ptr storage = {};  // for the value, such as an arena that outlives it
  std::size_t depth_max = 32;
  bool refuses_duplicates = false;  // otherwise the last member of a name applies
  bool allows_invalid_utf8 = false;
  bool allows_lone_surrogates = false;  // each becomes U+FFFD
};

struct JsonError {
  std::size_t offset = 0;
  std::string cause;
  bool is_duplicate = false;
};

// Parses one JSON document (RFC 8259). Each double is the nearest one to its text, unless the document has duplicates.
// A number that is too large becomes infinite.
std::expected<boost::json::value, JsonError> ParseJsonDocument(std::string_view text, const JsonOptions& options = {});

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_JSON_PARSER_H_
