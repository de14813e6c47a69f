#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_TOPIC_RETENTION_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_TOPIC_RETENTION_H_

#include "absl/time/time.h"

namespace daybook::topics::internal {

// The shortest retention that a service's topics may have, and the one with which it creates them.
struct TopicRetention {
  absl::Duration events = absl::InfiniteDuration();  // also limits the compaction lag of the state topics
  absl::Duration dead_letters = absl::InfiniteDuration();
};

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_TOPIC_RETENTION_H_
