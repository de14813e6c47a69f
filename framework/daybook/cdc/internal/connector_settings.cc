#include "daybook/cdc/internal/connector_settings.h"

#include <simdjson.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <regex>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "daybook/base/strings.h"
#include "daybook/cdc/internal/likely_cause.h"

namespace daybook::cdc {
namespace {

namespace dom = simdjson::dom;

constexpr std::string_view kJsonConverter = "org.apache.kafka.connect.json.JsonConverter";
constexpr std::string_view kConfluentAvro = "io.confluent.connect.avro.AvroConverter";
constexpr std::string_view kApicurioAvro = "io.apicurio.registry.utils.converter.AvroConverter";
constexpr std::string_view kKeyConverter = "key.converter";
constexpr std::string_view kValueConverter = "value.converter";
constexpr std::string_view kDecimalMode = "decimal.handling.mode";
constexpr std::string_view kTimeMode = "time.precision.mode";
constexpr std::string_view kHeartbeatInterval = "heartbeat.interval.ms";
constexpr std::string_view kHeartbeatQuery = "heartbeat.action.query";
constexpr std::string_view kResumeType = "transforms.resume.type";
constexpr std::string_view kRetention = "topic.creation.default.retention.ms";

constexpr std::array kSettings = {
    ConnectorSetting{"connector.class", "io.debezium.connector.postgresql.PostgresConnector",
                     "its records are not understood, and all are dead-lettered", ""},
    ConnectorSetting{kKeyConverter, kJsonConverter, "keys cannot be read, and deletes are dead-lettered", ""},
    ConnectorSetting{kValueConverter, kJsonConverter, "no change can be read, and all are dead-lettered", ""},
    ConnectorSetting{"value.converter.replace.null.with.default", "false",
                     "NULL in a column that has a default arrives as that default", "true"},
    ConnectorSetting{"transforms", "resume",
                     "without Daybook's plugin for Kafka Connect, a restart can lose changes; other transformations "
                     "change what the gateway reads. Install the plugin as the manual describes",
                     ""},
    ConnectorSetting{kResumeType, "daybook.ResumeAtCommit", "a restart can lose changes", ""},
    ConnectorSetting{"converters", "", "values arrive in another form than the column's type has", ""},
    ConnectorSetting{"topic.delimiter", ".", "records arrive in topics that the gateway does not read", "."},
    ConnectorSetting{"topic.naming.strategy", "io.debezium.schema.SchemaTopicNamingStrategy",
                     "records arrive in topics that the gateway does not read",
                     "io.debezium.schema.SchemaTopicNamingStrategy"},
    ConnectorSetting{"snapshot.mode", "initial,always,when_needed",
                     "rows that are older than the connector are missing, or changes after its snapshot are",
                     "initial"},
    ConnectorSetting{"snapshot.include.collection.list", "", "rows that are older than the connector are missing", ""},
    ConnectorSetting{"snapshot.select.statement.overrides", "", "rows are missing from the snapshot", ""},
    ConnectorSetting{"skipped.operations", "none",
                     "the skipped operations are lost, so rows are missing, outdated or left over", "t"},
    ConnectorSetting{"provide.transaction.metadata", "true", "a command may show half of a transaction", "false"},
    ConnectorSetting{kDecimalMode, "string",
                     "decimals lose digits, or their point moves when the column's scale changes", "precise"},
    ConnectorSetting{kTimeMode, "adaptive,adaptive_time_microseconds",
                     "times are in a unit that the record does not name", "adaptive"},
    ConnectorSetting{"unavailable.value.placeholder", "__debezium_unavailable_value",
                     "the placeholder for a value that an update omits is stored as the value",
                     "__debezium_unavailable_value"},
    ConnectorSetting{"tombstones.on.delete", "true", "a compacted topic forgets that a row was deleted", "true"},
    ConnectorSetting{"message.key.columns", "",
                     "the records of one row are spread over partitions, and arrive out of order", ""},
    ConnectorSetting{"event.processing.failure.handling.mode", "fail", "changes are lost silently", "fail"},
    ConnectorSetting{"errors.tolerance", "none", "changes are lost silently", "none"},
    ConnectorSetting{"slot.drop.on.stop", "false", "changes made while the connector is stopped are lost", "false"},
    ConnectorSetting{kHeartbeatInterval, "10000",
                     "a dead connector looks like a quiet database, and the replication slot does not advance", "0"},
    ConnectorSetting{kHeartbeatQuery, "SELECT pg_logical_emit_message(false, 'daybook-heartbeat', '')",
                     "the database keeps all of its log while the captured tables are quiet, and its disk fills", ""},
    ConnectorSetting{kRetention, "-1",
                     "topics expire, and a new gateway cannot start from them. Topics that exist need "
                     "retention.ms=-1, too",
                     ""},
};

// Families of settings that change the values of columns: "column.mask.hash.SHA-256.with.salt.x".
constexpr std::array<std::string_view, 2> kChangesValues = {"column.mask.", "column.truncate."};

SettingProblem ProblemWith(std::string_view name) {
  const auto setting =
      std::find_if(kSettings.begin(), kSettings.end(), [name](const ConnectorSetting& s) { return s.name == name; });
  const std::string values = absl::StrReplaceAll(ToAbsl(setting->needed), {{", ", ", "}, {",", " or "}});
  const std::string remedy = values.empty() ? "Remove the setting" : absl::StrCat("Set it to ", values);
  return {std::string(name), absl::StrCat(ToAbsl(setting->otherwise), ". ", remedy)};
}

bool HasNullableDefault(const dom::element& schema) {
  dom::array parts;
  if (schema["fields"].get(parts) != simdjson::SUCCESS) return false;
  for (const dom::element part : parts) {
    std::string_view name;
    dom::array columns;
    if (part["field"].get(name) != simdjson::SUCCESS || name != "after") continue;
    if (part["fields"].get(columns) != simdjson::SUCCESS) continue;
    for (const dom::element column : columns) {
      bool optional = false;
      dom::element preset;
      if (column["default"].get(preset) != simdjson::SUCCESS || preset.is_null()) continue;
      if (column["optional"].get(optional) == simdjson::SUCCESS && optional) return true;
    }
  }
  return false;
}

// A number, or binary digits whose scale no schema tells.
bool HasInexactDecimal(const Table& table, const dom::element& row, bool has_schema) {
  return std::any_of(table.columns.begin(), table.columns.end(), [&](const Column& column) {
    dom::element value;
    std::string_view text;
    if (column.type != ColumnType::kDecimal || row[column.name].get(value) != simdjson::SUCCESS) return false;
    if (value.is_number()) return true;
    return !has_schema && column.scale > 0 && value.get(text) == simdjson::SUCCESS &&
           text.find('.') == std::string_view::npos && !absl::EqualsIgnoreCase(ToAbsl(text), "nan");
  });
}

bool IsAsNeeded(const ConnectorSetting& setting, std::string_view value) {
  const std::vector<absl::string_view> accepted = absl::StrSplit(ToAbsl(setting.needed), ',');
  return std::any_of(accepted.begin(), accepted.end(),
                     [value](absl::string_view one) { return absl::EqualsIgnoreCase(ToAbsl(value), one); });
}

// A converter that the connector does not name is the worker's, with its settings.
bool IsOfTheWorker(std::string_view name, const ConnectorConfiguration& configuration) {
  if (name == kKeyConverter) return true;
  return absl::StartsWith(ToAbsl(name), ToAbsl(kValueConverter)) &&
         !configuration.contains(std::string(kValueConverter));
}

bool WritesAvro(std::string_view converter, const ConnectorConfiguration& configuration) {
  const auto found = configuration.find(std::string(converter));
  return found != configuration.end() && (found->second == kConfluentAvro || found->second == kApicurioAvro);
}

// A schema in each record names the scale of binary decimals, and the unit of times.
bool IsToldBySchemas(std::string_view name, std::string_view value, const ConnectorConfiguration& configuration) {
  const bool is_told = (name == kTimeMode && value != "isostring") || (name == kDecimalMode && value == "precise");
  if (!is_told) return false;
  if (WritesAvro(kValueConverter, configuration)) {
    const auto names_types = configuration.find("value.converter.connect.meta.data");
    return names_types == configuration.end() || absl::EqualsIgnoreCase(names_types->second, "true");
  }
  const auto enabled = configuration.find("value.converter.schemas.enable");
  return configuration.contains(std::string(kValueConverter)) &&
         (enabled == configuration.end() || absl::EqualsIgnoreCase(enabled->second, "true"));
}

std::string ValueIn(const ConnectorConfiguration& configuration, const std::string& name) {
  const auto found = configuration.find(name);
  return found == configuration.end() ? "" : absl::AsciiStrToLower(absl::StripAsciiWhitespace(found->second));
}

// Whether the topics of a topic creation group keep their records. True also if Kafka Connect creates no topics.
bool KeepsTopics(const ConnectorConfiguration& configuration, absl::string_view group) {
  const std::string prefix = absl::StrCat("topic.creation.", group);
  const std::string retention = ValueIn(configuration, prefix + ".retention.ms");
  return retention == "-1" || ValueIn(configuration, prefix + ".cleanup.policy") == "compact" ||
         (retention.empty() && !configuration.contains("topic.creation.default.partitions"));
}

// Whether another value than the listed one, or another setting, has the same effect.
bool IsMetOtherwise(std::string_view name, std::string_view value, const ConnectorConfiguration& configuration) {
  if (name == kKeyConverter) return WritesAvro(kKeyConverter, configuration);
  if (name.starts_with(kValueConverter)) return WritesAvro(kValueConverter, configuration);
  std::int64_t interval = 0;
  if (name == kHeartbeatInterval) return absl::SimpleAtoi(ToAbsl(value), &interval) && interval > 0;
  if (name == kHeartbeatQuery) {
    return !value.empty() || ValueIn(configuration, "lsn.flush.mode") == "connector_and_driver";
  }
  if (name == kResumeType) return ValueIn(configuration, "transforms") != "resume";  // that setting is reported
  return name == kRetention && KeepsTopics(configuration, "default");
}

// Like ProblemWith, but it names an unsupported connector, converter or transform.
SettingProblem ProblemWithValue(std::string_view name, std::string_view value,
                                const ConnectorConfiguration& configuration) {
  std::vector<std::string> unsupported;
  if (name == "transforms") {
    for (const absl::string_view alias : absl::StrSplit(ToAbsl(value), absl::ByAnyChar(", "), absl::SkipEmpty())) {
      const auto type = configuration.find(absl::StrCat("transforms.", alias, ".type"));
      if (type != configuration.end() && type->second != "daybook.ResumeAtCommit") unsupported.push_back(type->second);
    }
  } else if (!value.empty() && (name == "connector.class" || name == kKeyConverter || name == kValueConverter)) {
    unsupported.emplace_back(value);
  }
  SettingProblem problem = ProblemWith(name);
  if (unsupported.empty()) return problem;
  absl::StrAppend(&problem.what, ". The gateway does not support ", absl::StrJoin(unsupported, " or "),
                  ". If other consumers need that, give the gateway its own connector, slot and topic prefix");
  return problem;
}

void CheckAvroNulls(const ConnectorConfiguration& configuration, std::vector<SettingProblem>& problems) {
  const std::string setting = "value.converter.ignore.default.for.nullables";
  if (!absl::EqualsIgnoreCase(ValueIn(configuration, std::string(kValueConverter)), ToAbsl(kConfluentAvro))) return;
  if (ValueIn(configuration, setting) == "true") return;
  problems.push_back({setting, "NULL in a column that has a default arrives as that default. Set it to true"});
}

// `list`: patterns of columns, "public.owner.name". True also if it cannot be told.
bool NamesCapturedTable(const Catalog& catalog, std::string_view list) {
  const std::string plain = absl::StrReplaceAll(ToAbsl(list), {{"\\.", "."}});
  if (plain.find_first_of("*+?[(|^\\") != std::string::npos) return true;
  return std::any_of(catalog.tables().begin(), catalog.tables().end(), [&plain](const Table& table) {
    return absl::StrContains(absl::StrCat(",", plain), absl::StrCat(",", table.name, "."));
  });
}

// One of Debezium's lists of names and regular expressions, which ignore case.
class NameList {
 public:
  // nullopt: the list is not set, or needs Java's regular expressions.
  static std::optional<NameList> Of(const ConnectorConfiguration& configuration, const std::string& setting) {
    const auto found = configuration.find(setting);
    if (found == configuration.end() || absl::StripAsciiWhitespace(found->second).empty()) return std::nullopt;
    if (absl::StrContains(found->second, "\\Q") || absl::StrContains(found->second, "\\p")) return std::nullopt;
    NameList list;
    for (const absl::string_view part : absl::StrSplit(found->second, ',')) {
      const std::string pattern(absl::StripAsciiWhitespace(part));
      const std::string plain = absl::StrReplaceAll(pattern, {{"\\.", "."}});
      if (plain.find_first_of("*+?[(|^$\\") == std::string::npos) {
        list.names_.insert(absl::AsciiStrToLower(plain));
        continue;
      }
      try {
        list.patterns_.emplace_back(pattern, std::regex::icase);
      } catch (const std::regex_error&) {
        return std::nullopt;
      }
    }
    return list;
  }

  bool Matches(const std::string& name) const {
    return names_.contains(absl::AsciiStrToLower(name)) ||
           std::ranges::any_of(patterns_, [&](const std::regex& one) { return std::regex_match(name, one); });
  }

 private:
  std::set<std::string> names_;
  std::vector<std::regex> patterns_;
};

void CheckTableFilters(const Catalog& catalog, const ConnectorConfiguration& configuration,
                       std::vector<SettingProblem>& problems) {
  for (const std::string setting :
       {"schema.include.list", "schema.exclude.list", "table.include.list", "table.exclude.list"}) {
    const std::optional<NameList> list = NameList::Of(configuration, setting);
    if (!list) continue;
    const bool includes = absl::StrContains(setting, "include");
    std::set<std::string> left_out;
    for (const Table& table : catalog.tables()) {
      const std::string name = setting.starts_with("schema") ? table.name.substr(0, table.name.find('.')) : table.name;
      if (list->Matches(name) != includes) left_out.insert(name);
    }
    if (left_out.empty()) continue;
    problems.push_back({setting, absl::StrCat("changes of captured tables never arrive. ",
                                              includes ? "Add " : "Remove ", absl::StrJoin(left_out, ", "))});
  }
}

// Hexadecimal digits are valid base64, so no record reveals this setting.
bool MisencodesBytes(const Catalog& catalog, const ConnectorConfiguration& configuration) {
  const std::string mode = ValueIn(configuration, "binary.handling.mode");
  return !mode.empty() && mode != "bytes" && mode != "base64" &&
         std::ranges::any_of(catalog.tables(), [](const Table& table) {
           return std::ranges::count(table.columns, ColumnType::kBytes, &Column::type) > 0;
         });
}

std::optional<std::pair<int, int>> MajorAndMinor(std::string_view version) {
  const std::vector<absl::string_view> parts = absl::StrSplit(ToAbsl(version), absl::MaxSplits('.', 2));
  std::pair<int, int> numbers;
  if (parts.size() < 2 || !absl::SimpleAtoi(parts[0], &numbers.first) || !absl::SimpleAtoi(parts[1], &numbers.second)) {
    return std::nullopt;
  }
  return numbers;
}

}  // namespace

std::span<const ConnectorSetting> ConnectorSettings() { return kSettings; }

std::vector<SettingProblem> CheckRecord(const Catalog& catalog, const Record& record) {
  std::vector<SettingProblem> problems;
  dom::parser parser;
  dom::element root;
  if (!record.value || parser.parse(record.value->data(), record.value->size()).get(root) != simdjson::SUCCESS) {
    return problems;  // a dead letter says why
  }
  dom::element schema;
  const bool has_schema = root["schema"].get(schema) == simdjson::SUCCESS && schema.is_object();
  dom::element envelope = root;
  if (dom::element payload; root["payload"].get(payload) == simdjson::SUCCESS) envelope = payload;
  std::string_view schema_name;
  std::string_view table_name;
  std::string_view operation;
  if (envelope["source"]["schema"].get(schema_name) != simdjson::SUCCESS ||
      envelope["source"]["table"].get(table_name) != simdjson::SUCCESS ||
      envelope["op"].get(operation) != simdjson::SUCCESS) {
    return problems;
  }
  const int index = catalog.FindTable(absl::StrCat(ToAbsl(schema_name), ".", ToAbsl(table_name)));
  if (index < 0) return problems;
  const Table& table = catalog.tables()[static_cast<std::size_t>(index)];
  if (has_schema && HasNullableDefault(schema)) {
    problems.push_back(ProblemWith("value.converter.replace.null.with.default"));
  }
  dom::element transaction;
  if (operation != "r" && (envelope["transaction"].get(transaction) != simdjson::SUCCESS || transaction.is_null())) {
    problems.push_back(ProblemWith("provide.transaction.metadata"));
  }
  dom::element row;
  if (envelope["after"].get(row) == simdjson::SUCCESS && row.is_object() && HasInexactDecimal(table, row, has_schema)) {
    problems.push_back(ProblemWith(kDecimalMode));
  }
  if (operation != "t" && !internal::HasKeyOf(table, record)) {
    const bool is_json = record.key && !record.key->empty() && record.key->front() == '{';
    problems.push_back(ProblemWith(is_json || !record.key ? "message.key.columns" : kKeyConverter));
  }
  return problems;
}

bool CanLoseChanges(std::string_view connector_version) {
  const auto version = MajorAndMinor(connector_version);
  return version && version < MajorAndMinor(kFirstSafeConnectorVersion);
}

absl::Status CheckConnectorVersion(std::string_view connector_version, std::vector<std::string> acceptances) {
  const auto version = MajorAndMinor(connector_version);
  if (!version || !CanLoseChanges(connector_version)) return absl::OkStatus();
  const std::string acceptance = absl::StrCat("debezium-", version->first, ".", version->second);
  if (std::ranges::contains(acceptances, acceptance)) return absl::OkStatus();
  acceptances.push_back(acceptance);
  return absl::FailedPreconditionError(absl::StrCat(
      "Debezium ", ToAbsl(connector_version), " wrote this record, and may have skipped changes when it restarted. ",
      "Upgrade it to ", ToAbsl(kFirstSafeConnectorVersion), " or later, and take a snapshot once capture has caught ",
      "up. To read the records from before the upgrade, or to keep this version at your own risk, restart with ",
      "--accept_connector_settings=", absl::StrJoin(acceptances, ",")));
}

std::vector<std::string> LeftToTheWorker(const ConnectorConfiguration& configuration) {
  std::vector<std::string> left;
  for (const std::string_view name : {kKeyConverter, kValueConverter}) {
    if (!configuration.contains(std::string(name))) left.emplace_back(name);
  }
  return left;
}

std::vector<SettingProblem> CheckConfiguration(const Catalog& catalog, const ConnectorConfiguration& configuration) {
  std::vector<SettingProblem> problems;
  for (const ConnectorSetting& setting : kSettings) {
    const auto found = configuration.find(std::string(setting.name));
    if (found == configuration.end() && IsOfTheWorker(setting.name, configuration)) continue;
    const std::string_view value = found == configuration.end() ? setting.preset : std::string_view(found->second);
    if (IsAsNeeded(setting, value) || IsToldBySchemas(setting.name, value, configuration)) continue;
    if (IsMetOtherwise(setting.name, value, configuration)) continue;
    problems.push_back(ProblemWithValue(setting.name, value, configuration));
  }
  CheckAvroNulls(configuration, problems);
  if (MisencodesBytes(catalog, configuration)) {
    problems.push_back({"binary.handling.mode", "bytea values are decoded to other bytes. Set it to bytes"});
  }
  if (const auto groups = configuration.find("topic.creation.groups"); groups != configuration.end()) {
    for (const absl::string_view group : absl::StrSplit(groups->second, absl::ByAnyChar(", "), absl::SkipEmpty())) {
      if (group == "default" || KeepsTopics(configuration, group)) continue;
      problems.push_back({absl::StrCat("topic.creation.", group, ".retention.ms"), ProblemWith(kRetention).what});
    }
  }
  for (const auto& [name, value] : configuration) {
    const bool changes =
        std::any_of(kChangesValues.begin(), kChangesValues.end(),
                    [&name = name](std::string_view family) { return absl::StartsWith(name, ToAbsl(family)); });
    if (changes && NamesCapturedTable(catalog, value)) {
      problems.push_back({name,
                          "columns arrive changed, and so does the placeholder for an omitted value. Remove the "
                          "captured columns from it"});
    }
  }
  CheckTableFilters(catalog, configuration, problems);
  return problems;
}

}  // namespace daybook::cdc
