#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_PUBLISHING_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_PUBLISHING_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/bus/internal/admin.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/event_publisher.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/runtime/partition.h"
#include "daybook/topics/internal/publish/topic_retention.h"

namespace daybook::app {
class Engine;
}  // namespace daybook::app

namespace daybook::topics::internal {

struct PublishingOptions {
  std::string name = "publisher";  // for metrics and logs
  std::vector<bus::EventRoute> routes = {};
  // Engine::aggregates(). They supply the public events, and the upcasters of routes that have none.
  std::vector<app::internal::AggregatePart> aggregates = {};
  // The cluster's journal, or "" if the log is not shared. Partition N has the transactional id JOURNAL.publisher.N.
  std::string journal = {};
  std::function<void(const bus::PublishedRecord&)> on_published = {};  // may be empty; called from several threads
  // Like EventPublisherOptions::on_compared, for all partitions together. It gets a conflict at once, and otherwise the
  // worst result once every partition has one. In a cluster, it gets only conflicts. One call at a time. May be empty.
  std::function<void(const absl::Status&)> on_compared = {};
  absl::Duration watch_interval = absl::Seconds(1);  // up to five times as long with several partitions
  absl::Duration stall_timeout = absl::Seconds(30);  // see Publishing::OtherLeaders
  std::uint64_t checkpoint_events = 10'000;          // a restart or failover rereads about this many events at most
  bool topics_expire = false;                        // the event topics may have a retention
  app::Engine* engine = nullptr;                     // knows what is erased; null = nothing is
};

// Returns the event topics, their dead-letter topics and the state topics of a log with so many partitions.
std::vector<bus::TopicSpec> PublishedTopics(const std::vector<bus::EventRoute>& routes, std::size_t partitions,
                                            int replication, const TopicRetention& retention = {});

// kInvalidArgument: an aggregate has no route, or a route names a process manager.
absl::Status CheckEveryAggregateHasRoute(const std::vector<bus::EventRoute>& routes,
                                         const std::vector<app::internal::AggregatePart>& aggregates);

// For readers that need the stored events. kFailedPrecondition (reason PUBLIC_EVENTS_ONLY): an aggregate has public
// events.
absl::Status CheckTopicsHaveStoredEvents(const std::vector<app::internal::AggregatePart>& aggregates);

// Returns OK if a cluster's replica has all that the topics hold of its partition. kFailedPrecondition: it does not.
// kUnavailable (reason TOPICS_NOT_COMPARED): try again.
absl::Status CompareReplicaWithTopics(const std::vector<bus::EventRoute>& routes, bus::Bus& bus, PartitionId partition,
                                      std::size_t partitions, store::EventStore& replica,
                                      const std::function<absl::Status()>& catch_up);

// Publishes all partitions of a log. In a cluster, it publishes those that this instance leads.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto publishing, Publishing::Start(options, bus, engine.partitions()));
//
// Thread safety: every method from any thread. The bus and the partitions outlive it.
class Publishing {
 public:
  // Does not wait for the brokers. kInvalidArgument: the routes contradict each other, or a state topic would reveal
  // the state of an aggregate with public events.
  static absl::StatusOr<std::unique_ptr<Publishing>> Start(PublishingOptions options, bus::Bus& bus,
                                                           std::vector<runtime::Partition*> partitions);
  // Calls Stop without a grace period.
  ~Publishing();

  // Publishes the durable events for up to `grace`, and stops. Call it after the last command. Idempotent.
  void Stop(absl::Duration grace);

  // Returns the worst readiness of the partitions that this instance publishes.
  absl::Status Readiness() const;
  // kUnavailable (reason PARTITION_NOT_PUBLISHED): another leader has left events unpublished for `stall_timeout`. This
  // is a warning, because this instance still works.
  absl::Status OtherLeaders() const;
  // Returns the sums over all partitions. With kAll, another leader's backlog counts until its topics have first caught
  // up, and whenever it has stalled.
  enum class Backlog : std::uint8_t { kAll, kOwn };
  bus::EventPublisherStats stats(Backlog backlog = Backlog::kAll) const;
  // Returns whether the topics are known to have all events up to this one. If another instance leads the partition,
  // the call starts a look at the topics, so only a later call sees the result.
  bool HasPublished(LogPlace place) const;
  const bus::EventPublisher& publisher(std::size_t partition) const;

 private:
  struct Impl;
  explicit Publishing(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_PUBLISHING_H_
