#ifndef DAYBOOK_CONSOLIDATION_CONNECTOR_H_
#define DAYBOOK_CONSOLIDATION_CONNECTOR_H_

#include <iosfwd>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "consolidation/postgres.h"
#include "tables/v1/plan.pb.h"

namespace tables {

// Names the plan's tables whose changes logical replication would not report correctly.
absl::Status CheckReplication(postgres::Connection& source, const v1::Plan& plan);

// Returns the SQL that prepares a source. It can be executed again after the plan has changed.
std::string SetupSql(const v1::Plan& plan);

// Returns the name of the replication slot that a source's connector creates.
std::string SlotName(const std::string& topic_prefix);

// Returns the connector settings that the plan's values depend on, as capture::Database::value_settings.
std::map<std::string, std::vector<std::string>> ValueSettings(const v1::Plan& plan);

// Checks that a source matches the plan and is prepared, and returns its Debezium connector's settings as JSON.
absl::StatusOr<std::string> ConnectorJson(postgres::Connection& source, const v1::Plan& plan,
                                          const std::string& topic_prefix, std::ostream& warnings);

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_CONNECTOR_H_
