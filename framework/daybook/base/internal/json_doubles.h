// Boost.JSON 1.81 does not round decimals correctly: it reads 0.9629670050171847 as 0.9629670050171848.
#ifndef DAYBOOK_BASE_INTERNAL_JSON_DOUBLES_H_
#define DAYBOOK_BASE_INTERNAL_JSON_DOUBLES_H_

#include <string_view>

namespace boost::json {
class value;
}  // namespace boost::json

namespace daybook::internal {

// Replaces each double in `value` with the nearest one to its text. A number that is too large becomes infinite.
// Precondition: `value` is null, or was parsed from `text`, in which no object has a name twice.
void CorrectDoubles(std::string_view text, boost::json::value& value);

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_JSON_DOUBLES_H_
