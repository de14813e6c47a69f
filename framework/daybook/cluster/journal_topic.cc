#include "daybook/cluster/journal_topic.h"

#include <utility>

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

}  // namespace daybook::cluster
