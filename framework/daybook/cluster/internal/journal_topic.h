#ifndef DAYBOOK_CLUSTER_INTERNAL_JOURNAL_TOPIC_H_
#define DAYBOOK_CLUSTER_INTERNAL_JOURNAL_TOPIC_H_

#include <cstdint>
#include <string>

#include "absl/time/time.h"
#include "daybook/bus/internal/admin.h"

namespace daybook::cluster {

// The topic of a journal, with the settings without which it can lose what was committed. EnsureTopics makes it, and
// refuses one that has others:
//
//   const bus::TopicSpec journal = JournalTopic("payees.journal", 16, 3);
//   DAYBOOK_RETURN_IF_ERROR(bus::EnsureTopics(bus.admin(), {&journal, 1}, absl::Seconds(30)));
//
// The number of partitions cannot be changed later. With one replica, confirmed commands can be lost with a single
// broker, and with two, writes wait while one is away: both are for tests and development only.
bus::TopicSpec JournalTopic(std::string topic, std::int32_t partitions, std::int16_t replication);
// The same for a journal whose records expire after `retention` (InstanceOptions::retention).
bus::TopicSpec JournalTopic(std::string topic, std::int32_t partitions, std::int16_t replication,
                            absl::Duration retention);

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_JOURNAL_TOPIC_H_
