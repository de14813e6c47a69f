#ifndef DAYBOOK_APP_INTERNAL_JSON_CANONICAL_JSON_H_
#define DAYBOOK_APP_INTERNAL_JSON_CANONICAL_JSON_H_

#include <string>

namespace boost::json {
class value;
}  // namespace boost::json

namespace daybook::app {

// One spelling for each JSON value, after RFC 8785: no blanks, members sorted by their UTF-16 code units, the shortest
// escapes. Integers keep all their digits (the RFC would round them to a double); other numbers are the shortest
// decimal that reads back the same.
std::string CanonicalJson(const boost::json::value& value);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_JSON_CANONICAL_JSON_H_
