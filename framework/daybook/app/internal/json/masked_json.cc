#include "daybook/app/internal/json/masked_json.h"

#include <boost/json.hpp>
#include <string>

#include "daybook/base/internal/shape.h"

namespace daybook::app {

namespace json = boost::json;

json::value MaskedJson(const json::value& value) {
  if (const json::object* const object = value.if_object()) {
    json::object masked;
    for (const auto& [name, inner] : *object) masked[name] = MaskedJson(inner);
    return masked;
  }
  if (const json::array* const array = value.if_array()) {
    json::array masked;
    for (const json::value& inner : *array) masked.push_back(MaskedJson(inner));
    return masked;
  }
  if (value.is_null() || value.is_bool()) return value;
  return json::value(ShapeOf(value.is_string() ? std::string(value.as_string()) : json::serialize(value)));
}

}  // namespace daybook::app
