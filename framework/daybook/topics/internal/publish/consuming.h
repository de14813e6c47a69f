#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_CONSUMING_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_CONSUMING_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/admin/internal/first_load.h"
#include "daybook/bus/internal/admin.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/command_consumer.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/observe/lag_watch.h"
#include "daybook/runtime/partition.h"
#include "daybook/topics/internal/publish/topic_retention.h"

namespace daybook::topics::internal {

// Gateways use transactions only as a fence (docs/internals/design/capture.md).
inline constexpr bus::Isolation kCommandTopicIsolation = bus::Isolation::kReadUncommitted;

// Returns the command topics and their dead-letter topics. They do not depend on the partitions of the log.
std::vector<bus::TopicSpec> ConsumedTopics(const std::vector<std::string>& command_topics, int replication,
                                           const TopicRetention& retention = {});

// Executes the command topics. In a cluster, it executes the commands of the partitions that this instance leads, and
// its checks cover all partitions that it replicates.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto consuming, Consuming::Start(options, bus, engine.partition(), engine.router()));
//
// Thread safety: every method from any thread. The bus, the partition and the router outlive it.
class Consuming {
 public:
  // Like CommandConsumer::Start, but always reads with kCommandTopicIsolation.
  static absl::StatusOr<std::unique_ptr<Consuming>> Start(bus::CommandConsumerOptions options, bus::Bus& bus,
                                                          runtime::Partition& partition,
                                                          const bus::CommandRouter& router);

  // Finishes the commands in flight. Call it before the engine stops. Idempotent.
  void Stop(absl::Duration grace) { consumer_->Stop(grace); }

  // For its readiness and statistics.
  const bus::CommandConsumer& consumer() const { return *consumer_; }
  // Includes the records of other leaders' partitions.
  std::uint64_t records_read() const { return records_read_; }
  // kUnavailable (reason FALLEN_BEHIND): a command has waited for too long. Call it regularly with the monotonic time.
  absl::Status CheckLag(absl::Duration now);
  // Returns OK once the commands of the gateways' first load have been executed.
  absl::Status CheckFirstLoad(app::FirstLoad& first_load, absl::Duration now) const;

 private:
  Consuming() = default;

  std::atomic<std::uint64_t> records_read_ = 0;
  std::unique_ptr<bus::CommandConsumer> consumer_;  // constant after Start
  observe::LagWatch lag_{"commands"};
};

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_CONSUMING_H_
