#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_UPGRADE_CHECK_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_UPGRADE_CHECK_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/finding.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/engine/internal/upgrade/placement_guard.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"

namespace daybook::app::internal {

// The comparison of a program with its data, which a start, an import and --plan_upgrade share.
// Thread safety: one thread at a time.
struct UpgradeCheck {
  // Returns what the program would lose in the logs, apart from what CheckSchemas finds. It writes nothing.
  absl::StatusOr<Findings> PlanLogs() const;

  const ServiceParts& parts;
  std::string data_dir;
  std::vector<store::EventStore*> logs;
  store::KeyValue* read_models = nullptr;  // null if the program runs no processes on these logs
  std::vector<std::string> accepted;       // --accept_schema_changes
  PlacementGuard* placement = nullptr;     // null with one partition, and if the streams are about to be moved
  bool has_peers = false;                  // the logs belong to a running cluster
};

// The value of --accept_schema_changes for data that cannot be compared.
inline constexpr char kUncheckedChange[] = "unchecked";

// Returns a refusal that names the way to accept the change, or a warning if `accepted` has its name.
Finding RefusalUnlessAccepted(const std::string& name, const std::string& text,
                              const std::vector<std::string>& accepted);

// Returns all refusals as one kFailedPrecondition. If there are none, it logs the findings.
absl::Status Enforce(const Findings& findings);

// Returns the build id. Without one, each process counts as a new program.
std::string ProgramId();

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_UPGRADE_CHECK_H_
