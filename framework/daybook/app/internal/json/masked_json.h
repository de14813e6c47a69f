#ifndef DAYBOOK_APP_INTERNAL_JSON_MASKED_JSON_H_
#define DAYBOOK_APP_INTERNAL_JSON_MASKED_JSON_H_

namespace boost::json {
class value;
}  // namespace boost::json

namespace daybook::app {

// Masks every string and number in a JSON value with its shape (base/internal/shape.h): "Acme-7" becomes "Xxxx-9".
// Member names, true, false and null are kept. Operators can then see the structure of a value without seeing personal
// data.
// Thread safety: a free function.
boost::json::value MaskedJson(const boost::json::value& value);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_JSON_MASKED_JSON_H_
