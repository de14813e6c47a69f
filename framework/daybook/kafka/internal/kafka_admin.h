#ifndef DAYBOOK_KAFKA_INTERNAL_KAFKA_ADMIN_H_
#define DAYBOOK_KAFKA_INTERNAL_KAFKA_ADMIN_H_

#include <functional>
#include <memory>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/bus/internal/admin.h"
#include "daybook/kafka/internal/client.h"
#include "daybook/kafka/internal/handles.h"
#include "daybook/kafka/internal/kafka_bus.h"

namespace daybook::bus::internal {

class KafkaAdmin : public Admin {
 public:
  static absl::StatusOr<std::unique_ptr<KafkaAdmin>> Make(const BusOptions& kafka);

  absl::Status CreateTopic(const TopicSpec& given, absl::Duration timeout) override;
  absl::StatusOr<TopicSpec> DescribeTopic(std::string_view topic, absl::Duration timeout) override;
  absl::StatusOr<std::vector<std::string>> ListTopics(absl::Duration timeout) override;
  absl::Status AddPartitions(std::string_view topic, std::int32_t partitions, absl::Duration timeout) override;
  absl::Status DeleteRecords(const TopicPartition& partition, Offset before, absl::Duration timeout) override;
  absl::Status DeleteTopic(std::string_view topic, absl::Duration timeout) override;
  absl::StatusOr<std::vector<std::string>> ListMembers(std::string_view group, absl::Duration timeout) override;

  // Whether the topic may lose records that later ones of their key replace, by its own or the cluster's setting.
  absl::StatusOr<bool> IsCompacted(std::string_view topic, absl::Duration timeout);

 private:
  explicit KafkaAdmin(std::unique_ptr<Client> client) : client_(std::move(client)) {}

  // Calls `ask` with options and a queue, and waits for the one event that it answers with.
  using Ask = std::function<void(rd_kafka_AdminOptions_t* options, rd_kafka_queue_t* queue)>;
  absl::StatusOr<EventHandle> Call(rd_kafka_admin_op_t operation, const Ask& ask, std::string_view what,
                                   absl::Duration timeout);
  void AwaitController(absl::Duration timeout);
  absl::Status CreateTopic(const TopicSpec& spec, int replication, absl::Duration timeout);
  absl::StatusOr<MetadataHandle> Metadata(std::string_view topic, absl::Duration timeout);
  // Fills in `config` and `inherited`. For a broker, `spec.topic` is its id.
  absl::Status AskConfig(TopicSpec& spec, absl::Duration timeout,
                         rd_kafka_ResourceType_t type = RD_KAFKA_RESOURCE_TOPIC);
  // Returns whether the brokers' default limit is known to refuse some of our records.
  bool HasLowDefaultLimit(absl::Duration timeout);
  absl::Status AwaitPartitions(std::string_view topic, std::int32_t partitions, absl::Duration timeout);

  const std::unique_ptr<Client> client_;
  absl::Mutex groups_mu_;
  // For ListMembers. A client keeps asking brokers that were removed, so this one is replaced after an error.
  std::unique_ptr<KafkaAdmin> groups_ ABSL_GUARDED_BY(groups_mu_);
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_KAFKA_ADMIN_H_
