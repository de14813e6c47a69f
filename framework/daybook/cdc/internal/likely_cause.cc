#include "daybook/cdc/internal/likely_cause.h"

#include <simdjson.h>

#include <algorithm>

#include "absl/strings/escaping.h"

namespace daybook::cdc::internal {
namespace {

constexpr std::string_view kUseJson =
    "Set the connector's key.converter and value.converter to org.apache.kafka.connect.json.JsonConverter";

std::string CauseInObject(const simdjson::dom::object& object) {
  const auto has = [&object](const char* name) { return object[name].error() == simdjson::SUCCESS; };
  simdjson::dom::object payload;
  if (has("schema") && object["payload"].get(payload) == simdjson::SUCCESS) return CauseInObject(payload);
  if (has("specversion")) {
    return "it is a CloudEvent that does not say which operation and table it is about. Set the connector's "
           "value.converter.extension.attributes.enable to true, or its value.converter to "
           "org.apache.kafka.connect.json.JsonConverter";
  }
  if (has("after") || has("before") || has("source")) {
    return "a part of the change event is missing. Remove the connector's transforms (ReplaceField, for example)";
  }
  return "it looks like a row without the change event around it. Remove the transform ExtractNewRecordState from the "
         "connector";
}

}  // namespace

std::string LikelyCause(std::string_view bytes) {
  if (!bytes.empty() && bytes.front() == '\0') {
    return "it was written by a schema registry's serializer. For Avro, set --schema_registry and resend the record. "
           "If that is set, the record is damaged, lacks Confluent's framing, or has a skipped schema";
  }
  simdjson::dom::parser parser;
  simdjson::dom::element root;
  if (parser.parse(bytes.data(), bytes.size()).get(root) != simdjson::SUCCESS) {
    return std::string("it is not JSON. ").append(kUseJson);
  }
  simdjson::dom::object object;
  if (root.get(object) != simdjson::SUCCESS) return std::string("it is not a JSON object. ").append(kUseJson);
  return CauseInObject(object);
}

std::string UnsupportedConnector(std::string_view name) {
  return "Debezium's " + absl::CHexEscape(std::string(name.substr(0, 32))) +
         " connector is not supported. Only records of its PostgreSQL connector are understood";
}

bool HasKeyOf(const Table& table, const Record& record) {
  simdjson::dom::parser parser;
  simdjson::dom::element key;
  simdjson::dom::object columns;
  if (!record.key || parser.parse(record.key->data(), record.key->size()).get(key) != simdjson::SUCCESS) return false;
  if (key["payload"].get(columns) != simdjson::SUCCESS && key.get(columns) != simdjson::SUCCESS) return false;
  return columns.size() == table.primary_key.size() &&
         std::all_of(table.primary_key.begin(), table.primary_key.end(),
                     [&columns](const std::string& name) { return columns[name].error() == simdjson::SUCCESS; });
}

bool HasRowOf(const Table& table, const Record& record) {
  simdjson::dom::parser parser;
  simdjson::dom::element value;
  simdjson::dom::object row;
  if (!record.value || !HasKeyOf(table, record) ||
      parser.parse(record.value->data(), record.value->size()).get(value) != simdjson::SUCCESS) {
    return false;
  }
  if (value["payload"]["after"].get(row) != simdjson::SUCCESS && value["after"].get(row) != simdjson::SUCCESS) {
    return false;
  }
  return std::all_of(table.columns.begin(), table.columns.end(), [&row](const Column& column) {
    return column.presence != Presence::kMandatory || row[column.name].error() == simdjson::SUCCESS;
  });
}

bool HasRelatedName(std::string_view table, std::string_view captured) {
  const std::string_view name = table.substr(table.rfind('.') + 1);
  const std::string_view other = captured.substr(captured.rfind('.') + 1);
  return name == other ||
         (name.size() > other.size() && name.substr(0, other.size()) == other && name[other.size()] == '_');
}

bool LooksLikePartition(std::string_view table, std::string_view captured) {
  if (table.size() <= captured.size() + 1 || table.substr(0, captured.size()) != captured) return false;
  std::string_view suffix = table.substr(captured.size());
  if (suffix.front() != '_') return false;
  suffix.remove_prefix(1);
  if (suffix == "default") return true;
  if (suffix.front() == 'p' || suffix.front() == 'y') suffix.remove_prefix(1);
  return !suffix.empty() && suffix.find_first_not_of("0123456789_pmqwdh") == std::string_view::npos &&
         suffix.find_first_of("0123456789") != std::string_view::npos;
}

}  // namespace daybook::cdc::internal
