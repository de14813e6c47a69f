#ifndef DAYBOOK_CDC_INTERNAL_CONNECTOR_SETTINGS_H_
#define DAYBOOK_CDC_INTERNAL_CONNECTOR_SETTINGS_H_

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "daybook/cdc/internal/record.h"
#include "daybook/cdc/table_schema.h"

namespace daybook::cdc {

// A setting of Debezium's PostgreSQL connector that a gateway relies on. docs/guides/change-data-capture.md lists the
// same ones.
struct ConnectorSetting {
  std::string_view name;
  std::string_view needed;     // its value, or several with commas between them; "" = it must not be set
  std::string_view otherwise;  // what goes wrong with another value
  std::string_view preset;     // the value that counts if it is not set
};

std::span<const ConnectorSetting> ConnectorSettings();

struct SettingProblem {
  std::string setting;
  std::string what;  // what goes wrong, and the value to set

  friend bool operator==(const SettingProblem&, const SettingProblem&) = default;
};

// What one change record shows of settings that are not as needed. Most settings leave no trace in a record, and a
// snapshot's record shows fewer than a later one.
//
//   for (const SettingProblem& problem : CheckRecord(catalog, first_of_topic)) Warn(problem.setting, problem.what);
//
// Thread safety: pure functions. Parses the record once more: for the first records of a topic, not for all.
std::vector<SettingProblem> CheckRecord(const Catalog& catalog, const Record& record);

// The first release of Debezium that resumes at a commit without losing changes. Earlier ones can skip the beginning of
// a transaction that was open when they stopped. They count only what they send, so no record shows the loss. Later
// ones still lose changes when they resume inside a transaction; the plugin in packaging/connector prevents that.
inline constexpr std::string_view kFirstSafeConnectorVersion = "3.7.0";

// Whether a version such as "3.2.3.Final" is earlier than that. False if it is not a version.
bool CanLoseChanges(std::string_view connector_version);

// kFailedPrecondition, with the next steps, if that version can lose changes and is not among the operator's
// `acceptances`, as in "debezium-3.2".
absl::Status CheckConnectorVersion(std::string_view connector_version, std::vector<std::string> acceptances);

// A connector's settings by name, as Kafka Connect's GET /connectors/NAME/config shows them.
using ConnectorConfiguration = std::map<std::string, std::string>;

// The same for a connector's whole configuration: every setting, and whether every table of the catalog is captured.
std::vector<SettingProblem> CheckConfiguration(const Catalog& catalog, const ConnectorConfiguration& configuration);

// The converters that a connector does not name. They are the worker's, and Kafka Connect does not show the worker's
// settings, so CheckConfiguration cannot check them.
std::vector<std::string> LeftToTheWorker(const ConnectorConfiguration& configuration);

}  // namespace daybook::cdc

#endif  // DAYBOOK_CDC_INTERNAL_CONNECTOR_SETTINGS_H_
