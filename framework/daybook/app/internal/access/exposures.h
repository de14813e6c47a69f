#ifndef DAYBOOK_APP_INTERNAL_ACCESS_EXPOSURES_H_
#define DAYBOOK_APP_INTERNAL_ACCESS_EXPOSURES_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/extension.h"
#include "daybook/app/internal/access/condition.h"

// Finds the ways around a service's access rules. Thread safety: free functions.
namespace daybook::app::internal {

// An extension that serves the whole log.
class ServesLog {
 public:
  virtual ~ServesLog() = default;
  // Returns nullopt if the settings disable it.
  virtual std::optional<Requirements> RequirementsOfSubscribers() const = 0;
};

// Returns the requirements of each enabled ServesLog.
std::vector<Requirements> SubscriptionsOf(const std::vector<std::shared_ptr<Extension>>& extensions);

// Each names a way around the rules, and the declaration that it needs.
using Exposures = std::vector<std::string>;
Exposures ExposuresOf(const ServiceParts& parts, const std::vector<Requirements>& subscriptions);

// kInvalidArgument lists the missing declarations, or names a wrong one.
absl::Status CheckExposures(const ServiceParts& parts, const std::vector<Requirements>& subscriptions);

// Returns a name such as "POST /wallets/{id}:debit".
std::string NameOfRoute(const CommandPart& route);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ACCESS_EXPOSURES_H_
