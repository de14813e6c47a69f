#ifndef DAYBOOK_BUS_INTERNAL_LOG_RECOVERY_H_
#define DAYBOOK_BUS_INTERNAL_LOG_RECOVERY_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/bus/internal/event_publisher.h"
#include "daybook/runtime/internal/stored_tags.h"
#include "daybook/runtime/internal/trial_partition.h"
#include "daybook/store/event_store.h"

namespace daybook::bus::internal {

struct LogRecoveryOptions {
  std::vector<EventRoute> routes;
  std::vector<std::string> command_topics;
  Isolation command_isolation = Isolation::kReadCommitted;  // that of the service's consumer
  std::vector<runtime::TaggedCategory> tagged;
  WriterEpoch epoch;  // from TagStoredEvents
  // The service's aggregates on a trial partition of the log.
  runtime::internal::TrialPartition* trial = nullptr;
  const CommandRouter* trial_router = nullptr;
  // Called once, before the first event is appended. An error ends the recovery.
  std::function<absl::Status()> before_writing;
};

// Appends the events that the event topics have and `log` lacks, with their tags, outcomes and timelines. It moves the
// positions of the command topics as decided_commands.h describes, logs its progress, and writes to no topic. It can be
// interrupted and repeated. Nothing else may write to the log meanwhile.
//
//   TOPIC_OF_ANOTHER_LOG  the topics do not continue the log, or hold events of two logs. Nothing was appended
//   EVENTS_MISSING        the topics have a gap. All commands before it were appended
//   TOPIC_AHEAD_OF_LOG    a state topic is ahead of the event topics
//   PARTITION_COUNT_MISMATCH, PUBLIC_EVENTS_ONLY, TOPICS_INCOMPLETE
//                         the topics hold several partitions, or not the stored events. Nothing was appended
absl::Status RecoverLog(const LogRecoveryOptions& options, Bus& bus, store::EventStore& log);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_LOG_RECOVERY_H_
