#ifndef DAYBOOK_APP_INTERNAL_ACCESS_ACCESS_CHECKS_H_
#define DAYBOOK_APP_INTERNAL_ACCESS_ACCESS_CHECKS_H_

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/extension.h"
#include "daybook/app/internal/edge_settings.h"
#include "daybook/app/internal/service_parts.h"

// Checks a service's access rules before it starts. Thread safety: free functions.
namespace daybook::app::internal {

// kInvalidArgument: a type lacks the owner field, or the settings do not say where callers' rights come from.
absl::Status CheckAccess(const ServiceParts& parts, const EdgeSettings& edges);

// kInvalidArgument: the authentication assumes tenants by default, but the service has none.
absl::Status CheckHasTenants(const ServiceParts& parts, const std::vector<std::shared_ptr<Extension>>& extensions,
                             const EdgeSettings& edges);

// Calls CheckApiPorts with the advice that fits the service. `edges` must have its enabled authentication.
absl::Status CheckPorts(const ServiceParts& parts, const std::vector<std::shared_ptr<Extension>>& extensions,
                        const EdgeSettings& edges);

// Returns whether the service declares owners, roles or rules by caller.
bool DeclaresRules(const ServiceParts& parts);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ACCESS_ACCESS_CHECKS_H_
