#include "daybook/topics/internal/publish/stage_work.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "absl/synchronization/mutex.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/dead_letter.h"

namespace daybook::topics::internal {
namespace {

using runtime::internal::WorkProgress;

constexpr absl::Duration kTopicProbeTimeout = absl::Seconds(2);

// Asks the leader of each topic partition for its offsets. Thread safety: any thread.
class TopicProbe {
 public:
  TopicProbe(bus::Bus& bus, std::vector<std::string> topics) : bus_(bus), topics_(std::move(topics)) {}

  absl::Status Run() {
    const absl::MutexLock lock(&mu_);
    if (consumer_ == nullptr) {
      DAYBOOK_ASSIGN_OR_RETURN(consumer_, bus_.NewConsumer({.name = "probe"}));
    }
    for (const std::string& topic : topics_) {
      DAYBOOK_ASSIGN_OR_RETURN(const std::int32_t count, consumer_->PartitionCount(topic, kTopicProbeTimeout));
      for (std::int32_t i = 0; i < count; ++i) {
        DAYBOOK_RETURN_IF_ERROR(consumer_->Offsets({topic, bus::BusPartition(i)}, kTopicProbeTimeout).status());
      }
    }
    return absl::OkStatus();
  }

 private:
  bus::Bus& bus_;
  const std::vector<std::string> topics_;
  absl::Mutex mu_;
  std::unique_ptr<bus::Consumer> consumer_ ABSL_GUARDED_BY(mu_);
};

// Returns whether a stage waits for an operator or for another partition.
bool AwaitsOthers(const absl::Status& readiness) {
  return absl::IsFailedPrecondition(readiness) || absl::IsNotFound(readiness) ||
         ReasonOf(readiness) == "PARTITION_UNAVAILABLE";
}

// Thread safety: any thread.
class PublishingProgress {
 public:
  explicit PublishingProgress(const Publishing& publishing) : publishing_(publishing) {}

  WorkProgress Of(PartitionId partition) {
    const bus::EventPublisher& publisher = publishing_.publisher(partition.value());
    const bus::EventPublisherStats stats = publisher.stats();
    const absl::MutexLock lock(&mu_);
    Position& highest = highest_[partition];  // rereading events after a failure does not count as progress
    highest = std::max(highest, stats.published);
    return {highest.value() + stats.events + stats.states,
            stats.published < stats.durable && !AwaitsOthers(publisher.Readiness())};
  }

 private:
  const Publishing& publishing_;
  absl::Mutex mu_;
  std::map<PartitionId, Position> highest_ ABSL_GUARDED_BY(mu_);
};

// A starting consumer is unready until the other leaders have caught up. That does not count as its failure.
absl::Status FaultOfConsumer(const bus::CommandConsumer& consumer) {
  const bus::CommandConsumerStats stats = consumer.stats();
  return !stats.has_caught_up && stats.lag_records > 0 ? absl::OkStatus() : consumer.Readiness();
}

}  // namespace

runtime::internal::LeaderWork PublishingWork(const Publishing& publishing, const std::vector<bus::EventRoute>& routes,
                                             bus::Bus& bus) {
  std::vector<std::string> topics;
  for (const bus::EventRoute& route : routes) {
    topics.push_back(route.events_topic);
    if (!route.state_topic.empty()) topics.push_back(route.state_topic);
  }
  const auto probe = [&publishing, brokers = std::make_shared<TopicProbe>(bus, std::move(topics))] {
    const absl::Status own = publishing.Readiness();
    // Other errors end with the term, which the cluster would take for a repair.
    return absl::IsFailedPrecondition(own) ? own : brokers->Run();
  };
  return {"--publish_events",
          std::bind_front(&PublishingProgress::Of, std::make_shared<PublishingProgress>(publishing)), probe};
}

runtime::internal::LeaderWork ConsumingWork(const Consuming& consuming, const std::vector<std::string>& topics,
                                            bus::Bus& bus) {
  const bus::CommandConsumer& consumer = consuming.consumer();
  const auto progress = [&consuming, &consumer, done = std::make_shared<std::atomic<std::uint64_t>>()](PartitionId) {
    const bus::CommandConsumerStats stats = consumer.stats();
    const bool is_failing = !FaultOfConsumer(consumer).ok();
    // A failing consumer may reread the same records, or serve only some of its partitions.
    if (!is_failing || !stats.has_caught_up) *done = consuming.records_read() + stats.answered + stats.dead_letters;
    const bool has_unread = stats.lag_records > 0 && !stats.awaited;
    return WorkProgress{*done, (is_failing || has_unread) && !AwaitsOthers(consumer.Readiness())};
  };
  std::vector<std::string> needed = topics;
  for (const std::string& topic : topics) needed.push_back(bus::DeadLetterTopic(topic));
  const auto probe = [&consumer, brokers = std::make_shared<TopicProbe>(bus, std::move(needed))] {
    const absl::Status own = FaultOfConsumer(consumer);  // a follower reads the topics too
    return own.ok() ? brokers->Run() : own;
  };
  return {"--consume_commands", progress, probe};
}

}  // namespace daybook::topics::internal
