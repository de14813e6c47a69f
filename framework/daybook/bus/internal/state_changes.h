#ifndef DAYBOOK_BUS_INTERNAL_STATE_CHANGES_H_
#define DAYBOOK_BUS_INTERNAL_STATE_CHANGES_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/bus/internal/event_publisher.h"
#include "daybook/bus/internal/state_fold.h"

namespace daybook::bus::internal {

// Turns a route's events into the changes for its state topic. Thread safety: one thread at a time.
class StateChanges {
 public:
  // The route has a state topic, and outlives this object.
  explicit StateChanges(const EventRoute& route) : route_(&route), fold_(route.state->NewWith(route.upcasters)) {}

  // Returns the change that the event completes. There is none within a command, or if upcasters have dropped all of
  // the command's events. The change refers to the event. Errors as StateFold::Apply.
  absl::StatusOr<std::optional<StateChange>> Apply(const store::EventView& event, store::EventStore& log);

  // Precondition: the last call of Apply has returned `change`.
  StateValue ValueOf(const StateChange& change) { return fold_->ValueOf(change); }

 private:
  const EventRoute* route_;
  std::unique_ptr<StateFold> fold_;
  std::vector<std::string> types_;  // of the command that is being read
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_STATE_CHANGES_H_
