#include "daybook/cluster/internal/journal_topic.h"

#include <utility>

#include "daybook/bus/internal/retention.h"

namespace daybook::cluster {

bus::TopicSpec JournalTopic(std::string topic, std::int32_t partitions, std::int16_t replication) {
  bus::TopicSpec spec = {.topic = std::move(topic), .partitions = partitions, .replication = replication};
  spec.config = {{"cleanup.policy", "delete"},
                 {"max.message.bytes", "1000000"},  // more than a record of JournalCommitPoint
                 {"message.timestamp.type", "LogAppendTime"},
                 {"min.insync.replicas", replication < 2 ? "1" : "2"},
                 {"retention.bytes", "-1"},
                 {"retention.ms", "-1"},
                 {"unclean.leader.election.enable", "false"}};
  return spec;
}

bus::TopicSpec JournalTopic(std::string topic, std::int32_t partitions, std::int16_t replication,
                            absl::Duration retention) {
  bus::TopicSpec spec = JournalTopic(std::move(topic), partitions, replication);
  for (const auto& [name, value] : bus::internal::RetentionConfig(retention)) spec.config[name] = value;
  return spec;
}

}  // namespace daybook::cluster
