#ifndef DAYBOOK_BUS_INTERNAL_STATE_TOPIC_CHECK_H_
#define DAYBOOK_BUS_INTERNAL_STATE_TOPIC_CHECK_H_

#include <cstdint>
#include <functional>

#include "absl/status/statusor.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/event_publisher.h"
#include "daybook/store/event_store.h"

namespace daybook::bus::internal {

struct StateTopicCheck {
  const EventRoute* route = nullptr;
  TopicPartition partition;
  Position last;                               // of the partition's last state
  std::function<absl::Status()> may_continue;  // is called often; an error ends the check
};

// Checks that a state topic has the latest state of each aggregate that has not changed since `last`. This tells the
// copy of a compacted topic from a topic that was recreated while states were being published. It reads the whole
// partition, and the log up to `last`.
//
// Returns the number of records in the partition. kDataLoss with reason EVENTS_MISSING names an aggregate.
absl::StatusOr<std::int64_t> CheckStateTopic(Bus& bus, store::EventStore& log, const StateTopicCheck& check);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_STATE_TOPIC_CHECK_H_
