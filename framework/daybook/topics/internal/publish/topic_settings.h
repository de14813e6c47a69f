#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_TOPIC_SETTINGS_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_TOPIC_SETTINGS_H_

#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/erasure_rule.h"
#include "daybook/kafka/internal/kafka_bus.h"
#include "daybook/topics/internal/publish/command_role.h"

namespace daybook::topics::internal {

// The settings of the topic stages and their tasks.
struct TopicSettings {
  CommandRoleOptions role;
  bus::KafkaOptions kafka;
  bool recover_from_topics = false;
};

// The caller enables the stages, and sets the timeouts. kInvalidArgument names the setting.
absl::StatusOr<TopicSettings> ReadTopicSettings(ServiceTopics service);

// Returns the retentions of the enabled stages that no setting gives.
std::vector<app::internal::TopicWriter::Retention> UnchosenRetentions(const TopicStagesOptions& stages);

// Runs --recover_from_topics, and prints the result. Returns nullopt if it is not set.
std::optional<absl::Status> RunTopicTask(const TopicSettings& settings, const App& app, const app::Settings& service,
                                         std::ostream& out);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_TOPIC_SETTINGS_H_
