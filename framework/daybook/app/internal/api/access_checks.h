#ifndef DAYBOOK_APP_INTERNAL_API_ACCESS_CHECKS_H_
#define DAYBOOK_APP_INTERNAL_API_ACCESS_CHECKS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/edge_settings.h"
#include "daybook/app/internal/service_parts.h"

// Checks a service's access rules before it starts. Thread safety: free functions.
namespace daybook::app::internal {

// kInvalidArgument: a type lacks the owner field, or the settings do not say where callers' rights come from.
absl::Status CheckAccess(const ServiceParts& parts, const EdgeSettings& edges);

// Returns whether the service declares owners, roles or rules by caller.
bool DeclaresRules(const ServiceParts& parts);

// Returns the non-loopback addresses at which every caller may read and write everything.
std::vector<std::string> OpenAddresses(const ServiceParts& parts, const EdgeSettings& edges);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_API_ACCESS_CHECKS_H_
