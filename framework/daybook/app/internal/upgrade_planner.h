#ifndef DAYBOOK_APP_INTERNAL_UPGRADE_PLANNER_H_
#define DAYBOOK_APP_INTERNAL_UPGRADE_PLANNER_H_

#include "absl/status/statusor.h"
#include "daybook/app/internal/finding.h"

namespace daybook::app::internal {

struct ServiceParts;

// An extension that keeps data outside the data directory, and so takes part in --plan_upgrade.
// Thread safety: one thread, after Extension::AdjustSettings and ReadSettings. Configure is not needed.
class UpgradePlanner {
 public:
  virtual ~UpgradePlanner() = default;

  // Returns what a start would do with that data, and changes nothing. Unreachable data gives a warning.
  virtual absl::StatusOr<Findings> PlanUpgrade(const ServiceParts& parts) = 0;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_UPGRADE_PLANNER_H_
