#include "daybook/cdc/internal/column_reader.h"

#include <cstdint>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "daybook/cdc/internal/misread.h"

namespace daybook::cdc::internal {

namespace json = simdjson::ondemand;

namespace {

// The form that the schema's type name stands for.
std::optional<TimeUnit> UnitOf(std::string_view type) {
  if (type == "io.debezium.time.Timestamp" || type == "org.apache.kafka.connect.data.Timestamp") {
    return TimeUnit::kMillis;
  }
  if (type == "io.debezium.time.MicroTimestamp") return TimeUnit::kMicros;
  if (type == "io.debezium.time.NanoTimestamp") return TimeUnit::kNanos;
  return std::nullopt;
}

}  // namespace

absl::StatusOr<ColumnForms> ReadColumnForms(std::string_view raw) {
  ColumnForms out;
  simdjson::dom::parser dom;  // once per schema, so convenience wins
  simdjson::dom::element root;
  DAYBOOK_CDC_JSON("schema", dom.parse(raw.data(), raw.size()).get(root));
  simdjson::dom::array parts;
  if (root["fields"].get(parts) != simdjson::SUCCESS) return out;
  for (const simdjson::dom::element part : parts) {
    simdjson::dom::array columns;
    std::string_view part_name;
    if (part["field"].get(part_name) != simdjson::SUCCESS || part_name != "after") continue;
    if (part["fields"].get(columns) != simdjson::SUCCESS) continue;
    for (const simdjson::dom::element column : columns) {
      std::string_view type;
      std::string_view field;
      std::string_view scale_text;
      int scale = 0;
      if (column["field"].get(field) != simdjson::SUCCESS || column["name"].get(type) != simdjson::SUCCESS) continue;
      if (const auto unit = UnitOf(type)) out[std::string(field)].unit = unit;
      if (type != "org.apache.kafka.connect.data.Decimal") continue;
      if (column["parameters"]["scale"].get(scale_text) != simdjson::SUCCESS) continue;
      if (absl::SimpleAtoi(ToAbsl(scale_text), &scale)) out[std::string(field)].scale = scale;
    }
  }
  return out;
}

// A text is digits with a point, or base64 of the number without one. Of a column with digits after the point the
// former has it, so that "8888" is base64.
std::optional<std::string> ColumnReader::DecimalFromText(std::string_view raw, const Column& column) const {
  const ColumnForm form = FormOf(column);
  const bool is_unpointed = column.scale > 0 && raw.size() % 4 == 0 && raw.find('.') == std::string_view::npos;
  std::optional<std::string> text = ParseDecimalText(raw);
  const bool is_special = text && text->find_first_of("0123456789") == std::string::npos;  // NaN, Infinity
  if (text && !form.scale && (is_special || !is_unpointed)) return text;
  const std::optional<std::string> binary = ParseDecimalBase64(raw, form.scale.value_or(column.scale));
  return binary ? binary : text;
}

ColumnForm ColumnReader::FormOf(const Column& column) const {
  if (forms_ == nullptr) return {};
  const auto found = forms_->find(column.name);
  return found == forms_->end() ? ColumnForm() : found->second;
}

absl::Status ColumnReader::ReadDecimal(json::value value, const Column& column, Value& out, bool& is_left_out) const {
  json::json_type type;
  DAYBOOK_CDC_JSON(column.name, value.type().get(type));
  std::optional<std::string> text;
  if (type == json::json_type::string) {
    std::string_view raw;
    // simdjson's buffer has room for each string once, so a second get_string() can overflow it.
    DAYBOOK_CDC_JSON(column.name, value.get_string().get(raw));
    is_left_out = IsPlaceholder(raw);
    if (is_left_out) return absl::OkStatus();
    text = DecimalFromText(raw, column);
  } else if (type == json::json_type::number) {
    std::string_view token = value.raw_json_token();
    token = token.substr(0, token.find_last_not_of(" \t\r\n") + 1);
    double number = 0;
    DAYBOOK_CDC_JSON(column.name, value.get_double().get(number));  // for its form; the digits are the token's
    text = ParseDecimalNumber(token, column.scale);
  } else if (type == json::json_type::object) {  // numeric without a declared scale: {"scale":…,"value":base64}
    std::int64_t own_scale = 0;
    std::string_view raw;
    json::object object;
    DAYBOOK_CDC_JSON(column.name, value.get_object().get(object));
    DAYBOOK_CDC_JSON(column.name, object["scale"].get_int64().get(own_scale));
    DAYBOOK_CDC_JSON(column.name, object["value"].get_string().get(raw));
    if (own_scale >= 0 && own_scale < 20'000) text = ParseDecimalBase64(raw, static_cast<int>(own_scale));
  }
  if (!text)
    return Misread(column.name, "expected a decimal number. Set the connector's decimal.handling.mode to string");
  out = Decimal{*std::move(text)};
  return absl::OkStatus();
}

absl::Status ColumnReader::ReadTime(json::value value, const Column& column, Value& out) const {
  std::int64_t number = 0;
  if (value.get_int64().get(number) != simdjson::SUCCESS) {
    return Misread(column.name, "expected an integer. Set the connector's time.precision.mode to adaptive");
  }
  const TimeUnit declared = column.type == ColumnType::kTimestampMillis ? TimeUnit::kMillis : TimeUnit::kMicros;
  const std::optional<TimeUnit> unit = FormOf(column).unit;
  if (!unit && !IsPlausibleTime(number, declared)) {
    return Misread(column.name,
                   "a time whose unit differs from the column's. Set the connector's time.precision.mode to adaptive, "
                   "or if the time is correct, its value.converter.schemas.enable to true");
  }
  out = MicrosFromNumber(number, unit.value_or(declared));
  return absl::OkStatus();
}

// The placeholder, or what column.truncate.to.…chars leaves of it.
bool ColumnReader::IsPlaceholder(std::string_view text) {
  constexpr std::size_t kShortest = 10;
  constexpr std::string_view kWhole = "__debezium_unavailable_value";
  return text.size() >= kShortest && kWhole.starts_with(text);
}

absl::Status ColumnReader::Read(json::value value, const Column& column, Value& out, bool& is_left_out) const {
  is_left_out = false;
  bool null = false;
  DAYBOOK_CDC_JSON(column.name, value.is_null().get(null));
  if (null) {
    if (column.nullability == Nullability::kNotNull)
      return Misread(column.name, "null in a column that is not nullable");
    out = std::monostate();
    return absl::OkStatus();
  }
  switch (column.type) {
    case ColumnType::kBool: {
      bool flag = false;
      if (value.get_bool().get(flag) != simdjson::SUCCESS) return Misread(column.name, "expected true or false");
      out = flag;
      return absl::OkStatus();
    }
    case ColumnType::kInt64:
    case ColumnType::kDate: {
      std::int64_t number = 0;
      if (value.get_int64().get(number) != simdjson::SUCCESS) return Misread(column.name, "expected an integer");
      out = column.type == ColumnType::kDate ? DaysFromNumber(number) : number;
      return absl::OkStatus();
    }
    case ColumnType::kTimestampMicros:
    case ColumnType::kTimestampMillis:
      return ReadTime(value, column, out);
    case ColumnType::kDecimal:
      return ReadDecimal(value, column, out, is_left_out);
    case ColumnType::kFloat: {
      std::string_view token = value.raw_json_token();
      token = token.substr(0, token.find_last_not_of(" \t\r\n") + 1);
      double number = 0;
      const bool is_read = token.starts_with('"') ? value.get_string().get(token) == simdjson::SUCCESS
                                                  : value.get_double().get(number) == simdjson::SUCCESS;
      if (!is_read || !absl::SimpleAtod(ToAbsl(token), &number)) return Misread(column.name, "expected a number");
      out = std::string(token);
      return absl::OkStatus();
    }
    case ColumnType::kBytes:
    case ColumnType::kText:
    case ColumnType::kPaddedText:
    case ColumnType::kTimestampTz:
      break;
  }
  return ReadText(value, column, out, is_left_out);
}

absl::Status ColumnReader::ReadText(json::value value, const Column& column, Value& out, bool& is_left_out) const {
  std::string_view text;
  if (const auto error = value.get_string().get(text); error != simdjson::SUCCESS) {
    return error == simdjson::INCORRECT_TYPE ? Misread(column.name, "expected text") : Misread(column.name, error);
  }
  if (column.type == ColumnType::kTimestampTz) {
    const std::optional<std::int64_t> micros = ParseTimestampText(text);
    if (!micros) return Misread(column.name, "expected a time in ISO 8601");
    out = *micros;
    return absl::OkStatus();
  }
  std::string bytes;
  if (column.type == ColumnType::kBytes) {
    if (!absl::Base64Unescape(ToAbsl(text), &bytes)) return Misread(column.name, "expected base64");
    text = bytes;
  }
  is_left_out = IsPlaceholder(text);
  if (column.type == ColumnType::kPaddedText) text = text.substr(0, text.find_last_not_of(' ') + 1);
  out = std::string(text);
  return absl::OkStatus();
}

}  // namespace daybook::cdc::internal
