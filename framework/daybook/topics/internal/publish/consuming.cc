#include "daybook/topics/internal/publish/consuming.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/retention.h"

namespace daybook::topics::internal {

std::vector<bus::TopicSpec> ConsumedTopics(const std::vector<std::string>& command_topics, int replication,
                                           const TopicRetention& retention) {
  const auto replicas = static_cast<std::int16_t>(replication);
  std::vector<bus::TopicSpec> topics;
  for (const std::string& topic : command_topics) {
    topics.push_back({.topic = topic, .partitions = 1, .replication = replicas, .config = {}});
    topics.push_back({.topic = bus::DeadLetterTopic(topic),
                      .partitions = 1,
                      .replication = replicas,
                      .config = bus::internal::RetentionConfig(retention.dead_letters)});
  }
  return topics;
}

absl::StatusOr<std::unique_ptr<Consuming>> Consuming::Start(bus::CommandConsumerOptions options, bus::Bus& bus,
                                                            runtime::Partition& partition,
                                                            const bus::CommandRouter& router) {
  options.isolation = kCommandTopicIsolation;
  std::unique_ptr<Consuming> self(new Consuming());
  options.decode = [&read = self->records_read_, decode = std::move(options.decode)](const bus::Record& record) {
    read.fetch_add(1, std::memory_order_relaxed);
    return decode(record);
  };
  DAYBOOK_ASSIGN_OR_RETURN(self->consumer_, bus::CommandConsumer::Start(std::move(options), bus, partition, router));
  return self;
}

absl::Status Consuming::CheckLag(absl::Duration now) {
  const bus::CommandConsumerStats stats = consumer_->stats();
  absl::Status lag = lag_.Check(stats.offsets_reached, stats.offsets_end, now);
  // A busy topic could hide a stalled partition in the sums.
  if (!stats.awaited || now - stats.awaited->since <= observe::LagWatch::kPatience) return lag;
  return WithReason(absl::UnavailableError(
                        absl::StrCat("has been behind for ", absl::ToInt64Seconds(now - stats.awaited->since),
                                     " s: ", stats.lag_records, " commands are waiting", stats.awaited->Explain())),
                    "FALLEN_BEHIND");
}

absl::Status Consuming::CheckFirstLoad(app::FirstLoad& first_load, absl::Duration now) const {
  const bus::CommandConsumerStats stats = consumer_->stats();
  const std::uint64_t left = stats.offsets_end - stats.offsets_reached;
  // Unknown ends look like empty topics, which would complete the first load.
  if (!stats.has_caught_up) return first_load.Check(0, std::max<std::uint64_t>(left, 1), now);
  return first_load.Check(stats.offsets_reached, stats.offsets_end, now);
}

}  // namespace daybook::topics::internal
