#include "daybook/bus/kept_topic.h"

#include <string>

#include "daybook/base/status.h"
#include "daybook/bus/internal/topic_setup.h"

namespace daybook::bus {

absl::Status EnsureKeptTopic(Admin& admin, std::string_view topic, absl::Duration timeout) {
  const TopicSpec spec = {
      .topic = std::string(topic), .partitions = 1, .replication = 0, .config = {{"retention.ms", "-1"}}};
  return Annotate(internal::CreateMissingTopics(admin, {&spec, 1}, timeout), topic);
}

}  // namespace daybook::bus
