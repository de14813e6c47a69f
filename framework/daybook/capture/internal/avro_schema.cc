#include "daybook/capture/internal/avro_schema.h"

#include <avro.h>

#include <array>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <type_traits>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::capture::internal {
namespace {

namespace json = boost::json;

constexpr int kAvroDepthMax = 32;
constexpr int kAvroTypesMax = 100'000;

// --- Schemas ---------------------------------------------------------------------------------------------------------

// Returns null if there is no such value.
const json::value& At(const json::value& value, const char* pointer) {
  static const json::value kNull;
  boost::system::error_code absent;
  const json::value* const found = value.find_pointer(pointer, absent);
  return found == nullptr ? kNull : *found;
}

// Returns a field's type, without the union that makes it optional.
const json::value& TypeOfField(const json::value& field) {
  const json::value& type = At(field, "/type");
  return type.is_array() ? At(type, At(type, "/0") == "null" ? "/1" : "/0") : type;
}

// Returns the columns of a change event, or nullptr. `after` usually refers to the type that `before` defines.
const json::array* ColumnsOfEnvelope(const json::value& schema) {
  const json::array* const fields = At(schema, "/fields").if_array();
  const json::array* columns = nullptr;
  if (fields == nullptr) return nullptr;
  for (const json::value& field : *fields) {
    if (At(field, "/name") != "before" && At(field, "/name") != "after") continue;
    if (const json::array* const defined = At(TypeOfField(field), "/fields").if_array()) columns = defined;
  }
  return columns;
}

std::string ConnectSchemaOf(const json::array& columns) {
  json::array described;
  for (const json::value& column : columns) {
    const json::value& type = TypeOfField(column);
    json::object one;
    one["field"] = At(column, "/name");
    one["name"] = At(type, "/connect.name");
    one["parameters"].emplace_object()["scale"] = At(type, "/connect.parameters/scale");
    if (At(type, "/logicalType") == "decimal") {
      one["name"] = "org.apache.kafka.connect.data.Decimal";
      one["parameters"].at("scale") = At(type, "/scale").is_null() ? "0" : json::serialize(At(type, "/scale"));
    }
    if (one["name"].is_string()) described.push_back(std::move(one));
  }
  const json::object after = {{"field", "after"}, {"fields", std::move(described)}};
  return json::serialize(json::object{{"fields", json::array(1, after)}});
}

// Decoding needs no defaults, and the library refuses those with \u0000, such as a decimal 0.
void RemoveDefaults(json::value& schema) {
  if (json::array* const elements = schema.if_array()) {
    for (json::value& element : *elements) RemoveDefaults(element);
  } else if (json::object* const members = schema.if_object()) {
    members->erase("default");
    members->erase("connect.default");
    for (json::key_value_pair& member : *members) RemoveDefaults(member.value());
  }
}

// Refuses recursion and types that take no bytes, with which a damaged record could exhaust the stack or the memory.
absl::Status CheckAvroType(avro_schema_t type, int depth, int& count) {
  if (depth > kAvroDepthMax || ++count > kAvroTypesMax)
    return absl::InvalidArgumentError("it is recursive or too large");
  const auto check = [&](avro_schema_t part) { return CheckAvroType(part, depth + 1, count); };
  if (is_avro_link(type)) return check(avro_schema_link_target(type));
  if (is_avro_array(type)) return check(avro_schema_array_items(type));
  if (is_avro_map(type)) return check(avro_schema_map_values(type));
  if (is_avro_union(type)) {
    for (int i = 0; std::cmp_less(i, avro_schema_union_size(type)); ++i) {
      if (!is_avro_null(avro_schema_union_branch(type, i)))
        DAYBOOK_RETURN_IF_ERROR(check(avro_schema_union_branch(type, i)));
    }
  } else if (is_avro_record(type) && avro_schema_record_size(type) > 0) {
    for (int i = 0; std::cmp_less(i, avro_schema_record_size(type)); ++i) {
      DAYBOOK_RETURN_IF_ERROR(check(avro_schema_record_field_get_by_index(type, i)));
    }
  } else if (is_avro_record(type) || is_avro_null(type) || is_avro_enum(type) || is_avro_fixed(type)) {
    return absl::InvalidArgumentError(absl::StrCat("Debezium does not write its type ", avro_schema_type_name(type)));
  }
  return absl::OkStatus();
}

// --- Data ------------------------------------------------------------------------------------------------------------

// Uses Java's notation, such as 2.0 and 1.5E-7, because mappings get a float as the text of its JSON.
template <class Real>
void AppendReal(Real number, std::string& out) {
  if (std::isnan(number)) return absl::StrAppend(&out, R"("NaN")");
  if (std::isinf(number)) return absl::StrAppend(&out, number < 0 ? R"("-Infinity")" : R"("Infinity")");
  const double size = std::abs(static_cast<double>(number));
  const auto format =
      size == 0 || (size >= 1e-3 && size < 1e7) ? std::chars_format::fixed : std::chars_format::scientific;
  std::array<char, 32> buffer = {};
  const std::string text(buffer.data(),
                         std::to_chars(buffer.data(), buffer.data() + buffer.size(), number, format).ptr);
  const std::size_t exponent = text.find('e');
  absl::StrAppend(&out, text.substr(0, exponent), text.find('.') == std::string::npos ? ".0" : "");
  if (exponent == std::string::npos) return;
  if (int power = 0; absl::SimpleAtoi(text.substr(exponent + 1), &power)) absl::StrAppend(&out, "E", power);
}

template <class Number>
bool AppendAvroNumber(const avro_value_t& value, int (*get)(const avro_value_iface_t*, const void*, Number*),
                      std::string& out) {
  Number number = 0;
  if (get(value.iface, value.self, &number) != 0) return false;
  if constexpr (std::is_floating_point_v<Number>) {
    AppendReal(number, out);
  } else {
    absl::StrAppend(&out, number);
  }
  return true;
}

bool AppendAvroText(std::string_view text, std::string& out) {
  if (!IsValidUtf8(text)) return false;
  app::AppendJsonString(text, out);
  return true;
}

bool AppendAvroValue(const avro_value_t& value, std::string& out);

bool AppendAvroChildren(const avro_value_t& value, std::string& out) {
  const bool is_array = avro_value_get_type(&value) == AVRO_ARRAY;
  std::size_t size = 0;
  if (avro_value_get_size(&value, &size) != 0) return false;
  out += is_array ? '[' : '{';
  for (std::size_t i = 0; i < size; ++i) {
    avro_value_t child = {};
    const char* name = "";
    if (avro_value_get_by_index(&value, i, &child, &name) != 0) return false;
    if (i > 0) out += ',';
    if (!is_array) {
      if (!AppendAvroText(name, out)) return false;
      out += ':';
    }
    if (!AppendAvroValue(child, out)) return false;
  }
  out += is_array ? ']' : '}';
  return true;
}

// The library's own JSON wraps each optional value in an object, and does not write bytes in base64.
bool AppendAvroValue(const avro_value_t& value, std::string& out) {
  std::size_t size = 0;
  switch (avro_value_get_type(&value)) {
    case AVRO_NULL:
      out += "null";
      return true;
    case AVRO_BOOLEAN: {
      int flag = 0;
      if (avro_value_get_boolean(&value, &flag) != 0) return false;
      out += flag != 0 ? "true" : "false";
      return true;
    }
    case AVRO_INT32:
      return AppendAvroNumber(value, value.iface->get_int, out);
    case AVRO_INT64:
      return AppendAvroNumber(value, value.iface->get_long, out);
    case AVRO_FLOAT:
      return AppendAvroNumber(value, value.iface->get_float, out);
    case AVRO_DOUBLE:
      return AppendAvroNumber(value, value.iface->get_double, out);
    case AVRO_STRING: {
      const char* text = nullptr;  // the size includes its terminator
      return avro_value_get_string(&value, &text, &size) == 0 && size > 0 && AppendAvroText({text, size - 1}, out);
    }
    case AVRO_BYTES: {
      const void* bytes = nullptr;
      return avro_value_get_bytes(&value, &bytes, &size) == 0 &&
             AppendAvroText(absl::Base64Escape({static_cast<const char*>(bytes), size}), out);
    }
    case AVRO_UNION: {
      avro_value_t branch = {};
      return avro_value_get_current_branch(&value, &branch) == 0 && AppendAvroValue(branch, out);
    }
    default:
      return AppendAvroChildren(value, out);
  }
}

class LibraryAvroSchema final : public AvroSchema {
 public:
  LibraryAvroSchema(avro_value_iface_t* type, const json::array* columns)
      : type_(type, [](avro_value_iface_t* owned) { avro_value_iface_decref(owned); }) {
    if (columns == nullptr) return;
    prefix_ = absl::StrCat(R"({"schema":)", ConnectSchemaOf(*columns), R"(,"payload":)");
    for (const json::value& column : *columns) {
      if (!At(column, "/type").is_array() || At(column, "/default").is_null()) continue;
      if (const json::string* const name = At(column, "/name").if_string()) nullable_defaults_.emplace_back(*name);
    }
  }

  absl::StatusOr<std::string> ToJson(std::string_view datum) const override {
    const std::unique_ptr<avro_reader_t_, decltype(&avro_reader_free)> reader(
        avro_reader_memory(datum.data(), std::ssize(datum)), avro_reader_free);
    avro_value_t value = {};
    if (reader == nullptr || avro_generic_value_new(type_.get(), &value) != 0)
      return absl::InternalError(avro_strerror());
    const std::unique_ptr<avro_value_t, decltype(&avro_value_decref)> owner(&value, avro_value_decref);
    // The library allocates whatever length a string claims, and leaks it if the datum is shorter.
    if (avro_skip_data(reader.get(), avro_value_get_schema(&value)) != 0)
      return absl::InvalidArgumentError("the datum is truncated, or has another schema");
    if (avro_skip(reader.get(), 1) == 0) return absl::InvalidArgumentError("bytes follow the end of the datum");
    avro_reader_reset(reader.get());
    if (avro_value_read(reader.get(), &value) != 0) return absl::InvalidArgumentError(avro_strerror());
    std::string out = prefix_;
    if (!AppendAvroValue(value, out)) return absl::InvalidArgumentError("a string is not UTF-8");
    if (!prefix_.empty()) out += '}';
    return out;
  }

  const std::vector<std::string>& nullable_defaults() const override { return nullable_defaults_; }

 private:
  const std::unique_ptr<avro_value_iface_t, void (*)(avro_value_iface_t*)> type_;
  std::string prefix_;  // empty unless this is a change event
  std::vector<std::string> nullable_defaults_;
};

}  // namespace

absl::Status CheckAvroIsBuilt() { return absl::OkStatus(); }

absl::StatusOr<std::unique_ptr<AvroSchema>> AvroSchema::Parse(std::string_view text) {
  boost::system::error_code malformed;
  const json::value original = json::parse(text, malformed);
  if (malformed) return absl::InvalidArgumentError("its JSON does not parse: " + malformed.message());
  json::value plain = original;
  RemoveDefaults(plain);
  const std::string plain_text = json::serialize(plain);
  avro_schema_t schema = nullptr;
  if (avro_schema_from_json_length(plain_text.data(), plain_text.size(), &schema) != 0) {
    return absl::InvalidArgumentError(avro_strerror());
  }
  const std::unique_ptr<avro_obj_t, decltype(&avro_schema_decref)> owner(schema, avro_schema_decref);
  int count = 0;
  DAYBOOK_RETURN_IF_ERROR(CheckAvroType(schema, 0, count));
  avro_value_iface_t* const type = avro_generic_class_from_schema(schema);
  if (type == nullptr) return absl::InvalidArgumentError(avro_strerror());
  return std::make_unique<LibraryAvroSchema>(type, ColumnsOfEnvelope(original));
}

}  // namespace daybook::capture::internal
