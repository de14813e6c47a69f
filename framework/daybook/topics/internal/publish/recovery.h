#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_RECOVERY_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_RECOVERY_H_

#include "absl/status/statusor.h"
#include "daybook/app/app.h"
#include "daybook/app/settings.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/topics/kafka.h"

namespace daybook::topics::internal {

// The range of events that RecoverFromTopics has appended.
struct RecoveredEvents {
  Position after;  // the end of the log before the recovery
  Position end;    // the end of the log after it
};

// Appends the events that the service's topics have and its log lacks: after a restore, or to an empty directory. It
// rebuilds their tags and outcomes, so that no command is executed twice. The next start begins a new timeline. It
// changes no topic, and can be interrupted and repeated. It fails like App::Open, like the brokers, and with:
//   TOPIC_OF_ANOTHER_LOG  the topics do not continue this log. Nothing was appended
//   EVENTS_MISSING        the topics have a gap. All commands before it were appended
//   TOPIC_AHEAD_OF_LOG    a state topic is ahead of the event topics
absl::StatusOr<RecoveredEvents> RecoverFromTopics(const App& app, const KafkaTopics& topics,
                                                  const app::Settings& settings, bus::Bus& bus);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_RECOVERY_H_
