#ifndef BENEFICIARY_MIGRATION_SWITCH_DIAGNOSIS_H_
#define BENEFICIARY_MIGRATION_SWITCH_DIAGNOSIS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "beneficiary/migration/switch/following.h"
#include "daybook/admin/internal/process_watch.h"

namespace beneficiary::switching {

// A kind of process, of which one that is ready is enough.
struct Role {
  std::string name;     // "gateway"
  std::string program;  // "the gateway"
};

// Finds the root cause among all reasons that the processes of a role report. nullopt: one of them is ready.
//
//   if (const auto trouble = Diagnose({"gateway", "the gateway"}, watch->reports(), MonotonicNow())) …
//
// It advises waiting only if every reason is known to pass by itself. Precondition: `reports` is not empty.
std::optional<Trouble> Diagnose(const Role& role, const std::vector<daybook::app::ProcessReport>& reports,
                                absl::Duration now);

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_DIAGNOSIS_H_
