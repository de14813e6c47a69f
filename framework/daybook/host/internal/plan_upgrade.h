#ifndef DAYBOOK_HOST_INTERNAL_PLAN_UPGRADE_H_
#define DAYBOOK_HOST_INTERNAL_PLAN_UPGRADE_H_

#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/extension.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/app/settings.h"

namespace daybook::app::internal {

// Prints what a start on the backup `settings.plan_upgrade` would rebuild or refuse. It works on a temporary copy.
// kFailedPrecondition: that start would be refused. Thread safety: free functions.
absl::Status PrintUpgradePlan(const ServiceParts& parts, const std::vector<std::shared_ptr<Extension>>& extensions,
                              const Settings& settings, std::ostream& out);

// Fails if a start on these events would, apart from their placement. The caller has locked the directory.
// Returns the path of the erasure register that the data requires, or "".
absl::StatusOr<std::string> CheckBeforeImport(const ServiceParts& parts, const std::string& directory,
                                              const std::vector<std::string>& accepted);

// Makes an imported log require that register too.
absl::Status RequireRegister(const std::string& path, store::EventStore& log);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_HOST_INTERNAL_PLAN_UPGRADE_H_
