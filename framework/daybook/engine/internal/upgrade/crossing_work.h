#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_CROSSING_WORK_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_CROSSING_WORK_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/internal/finding.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/engine/internal/upgrade/stored_work.h"

// Finds the sagas and timers whose commands would be rejected, because they leave their trigger's client.
//
// Thread safety: a free function.
// Invariants:
//   1. A saga counts with every command that it may still send, including undos and that of OnFailure.
//   2. Finished sagas that reached another client count too, because the next ones would fail.
namespace daybook::app::internal {

// Writes nothing. `accepted` is --accept_schema_changes. Precondition: the process is held.
absl::StatusOr<Findings> PlanCrossingWork(const ServiceParts& parts, const ProcessReach& process,
                                          const StoredWork& work, const std::vector<std::string>& accepted);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_CROSSING_WORK_H_
