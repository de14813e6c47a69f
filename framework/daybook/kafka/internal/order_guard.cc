#include "daybook/kafka/internal/order_guard.h"

#include "daybook/kafka/internal/handles.h"

namespace daybook::bus::internal {
namespace {

constexpr absl::Duration kProducerKnownFor = absl::Seconds(10);  // producer.id.expiration.ms is a day by default
constexpr int kCountPartitionsMs = 1000;

}  // namespace

bool OrderGuard::NeedsProbe(const OutgoingRecord& record, absl::Duration now) const {
  if (!record.partition && !record.key) return false;  // such records have no order
  const auto found = topics_.find(record.topic);
  if (found == topics_.end()) return true;
  const Topic& topic = found->second;
  if (!record.partition && topic.partitions == 0) return true;
  const auto stored =
      topic.stored_at.find(record.partition ? *record.partition : PartitionOf(*record.key, topic.partitions));
  return stored == topic.stored_at.end() || now - stored->second > kProducerKnownFor;
}

OrderGuard::Topic& OrderGuard::Find(std::string_view topic) {
  const auto found = topics_.find(topic);
  return found != topics_.end() ? found->second : topics_[std::string(topic)];
}

void OrderGuard::NoteStored(std::string_view topic, BusPartition partition, absl::Duration now) {
  Find(topic).stored_at[partition] = now;
}

void OrderGuard::NotePartitions(std::string_view topic, std::int32_t partitions) {
  Find(topic).partitions = partitions;
}

std::int32_t CountPartitions(rd_kafka_t* client, const rd_kafka_message_t& delivered) {
  const rd_kafka_metadata_t* raw = nullptr;
  if (rd_kafka_metadata(client, 0, delivered.rkt, &raw, kCountPartitionsMs) != RD_KAFKA_RESP_ERR_NO_ERROR) return 0;
  const MetadataHandle metadata(raw);
  return metadata->topic_cnt == 1 ? metadata->topics[0].partition_cnt : 0;
}

}  // namespace daybook::bus::internal
