#ifndef DAYBOOK_BUS_INTERNAL_ROUTE_CHECKS_H_
#define DAYBOOK_BUS_INTERNAL_ROUTE_CHECKS_H_

#include <vector>

#include "absl/status/status.h"
#include "daybook/bus/internal/event_publisher.h"

namespace daybook::bus::internal {

// kInvalidArgument: there are no routes, one is incomplete, or they contradict each other.
absl::Status CheckRoutes(const std::vector<EventRoute>& routes);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_ROUTE_CHECKS_H_
