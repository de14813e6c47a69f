#include "daybook/bus/internal/route_checks.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"

namespace daybook::bus::internal {

absl::Status CheckRoutes(const std::vector<EventRoute>& routes) {
  if (routes.empty()) return absl::InvalidArgumentError("EventPublisherOptions: no routes");
  StringMap<bool> seen;
  for (const EventRoute& route : routes) {
    if (route.category.empty() || route.events_topic.empty()) {
      return absl::InvalidArgumentError("EventRoute: category and events_topic must be given");
    }
    if (route.state_topic.empty() != (route.state == nullptr)) {
      return absl::InvalidArgumentError(absl::StrCat(route.category, ": state_topic and state must be set together"));
    }
    for (const std::string& name : {"category " + route.category, route.events_topic, route.state_topic}) {
      if (!name.empty() && !seen.emplace(name, true).second) {
        return absl::InvalidArgumentError(absl::StrCat("EventRoute: ", name, " is given twice"));
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace daybook::bus::internal
