#ifndef DAYBOOK_ERASURE_INTERNAL_EXPOSURES_H_
#define DAYBOOK_ERASURE_INTERNAL_EXPOSURES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/stream_id.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/store/event_store.h"

namespace daybook::erasure::internal {

// What one stream has passed to one process instance.
struct Exposure {
  // Adds more inputs from the same stream.
  void Add(const Exposure& more);

  const AggregatePart* process = nullptr;
  LogPlace last_input = {};
  bool ends_with_erasure = false;   // the last input is an erasing event
  bool has_personal_input = false;  // an input's type erases, or has personal fields
};
using Exposures = std::map<StreamId, Exposure>;  // by instance

// Logs an error of ExposureFinder, if there is one. The sweep meets it again, and reports the erasure as blocked.
void WarnIfUnrouted(std::string_view stream, const absl::Status& routed);

// Finds the process instances that got a stream's events, by routing them again. Thread safety: one thread at a time.
class ExposureFinder {
 public:
  // The logs are by partition. They and the rules outlive it.
  ExposureFinder(const Rules& rules, std::vector<store::EventStore*> logs);

  // Adds the stream's events up to the revision `last`. It skips those that cannot be routed, and returns their error.
  absl::Status AddStream(const StreamId& stream, PartitionId partition, Revision last, Exposures& exposures);
  // Adds the stream's next event.
  absl::Status AddEvent(const store::EventView& event, PartitionId partition, Exposures& exposures);

 private:
  struct Input {
    const AggregatePart* process;
    std::unique_ptr<process::internal::InputSlot> slot;
  };

  absl::Status RouteEvent(const AggregatePart& aggregate, const store::EventView& event, PartitionId partition,
                          Exposures& exposures);

  const Rules& rules_;
  const std::vector<store::EventStore*> logs_;
  StringMap<std::vector<Input>> inputs_;  // by event type
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_EXPOSURES_H_
