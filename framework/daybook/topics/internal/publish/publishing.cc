#include "daybook/topics/internal/publish/publishing.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/bus/internal/fixed_input.h"
#include "daybook/bus/internal/publisher_role.h"
#include "daybook/bus/internal/retention.h"
#include "daybook/bus/internal/topic_tail.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/erasure/internal/start.h"
#include "daybook/subscriptions/internal/conversion.h"

namespace daybook::topics::internal {
namespace {

using EventCatalog = subscriptions::internal::Catalog;

constexpr std::size_t kWatchSlowdownMax = 5;
constexpr std::size_t kStallTailRecords = 16;
constexpr absl::Duration kStallReadTimeout = absl::Seconds(2);  // short, because a shutdown waits for it
constexpr absl::Duration kComparisonTimeout = absl::Seconds(5);

bool IsProcessAggregate(const app::internal::AggregatePart& part) {
  return !part.events.empty() && EventCatalog::IsProcessEvent(part.events.front().type->GetTypeName());
}

// An expired topic ranks below one that could not be compared, because only the latter may be ahead of the log.
int ComparisonRank(const absl::Status& result) {
  if (result.ok()) return 0;
  if (ReasonOf(result) == "TOPIC_EXPIRED" || ReasonOf(result) == "EVENTS_MISSING") return 1;
  if (absl::IsNotFound(result)) return 2;
  return bus::internal::IsTopicConflict(result) ? 4 : 3;
}

// A topic has exactly one record for each position.
absl::Status CheckOneRecordPerEvent(const app::internal::AggregatePart& part) {
  for (const std::string& old : part.upcasters.OldTypes()) {
    if (part.public_types.empty() || part.upcasters.CurrentTypes(old).size() <= 1) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        part.category, " splits ", old, ", but a topic can carry only one public event for each stored event. ",
        "Keep the type in Event instead of splitting it, or serve the public events by subscription only"));
  }
  return absl::OkStatus();
}

absl::Status CompleteRoutes(PublishingOptions& options) {
  for (bus::EventRoute& route : options.routes) {
    for (const app::internal::AggregatePart& part : options.aggregates) {
      if (part.category != route.category) continue;
      DAYBOOK_RETURN_IF_ERROR(CheckOneRecordPerEvent(part));
      if (route.upcasters.empty()) route.upcasters = part.upcasters;
      if (part.public_types.empty() || route.state_topic.empty() || route.state_is_public) continue;
      return absl::InvalidArgumentError(
          absl::StrCat(route.category, " has public events, but ", route.state_topic, " would reveal its whole state. ",
                       "Remove the state topic from the route, or set EventRoute::state_is_public"));
    }
  }
  return absl::OkStatus();
}

// A process manager that is turned off, and has never run on this log, has stored nothing.
bool HasProcessEvents(const PublishingOptions& options) {
  if (options.engine == nullptr) return std::ranges::any_of(options.aggregates, IsProcessAggregate);
  return !options.engine->processes().Names().empty() ||
         !app::internal::EngineCore::Of(*options.engine).disabled_processes().empty();
}

}  // namespace

std::vector<bus::TopicSpec> PublishedTopics(const std::vector<bus::EventRoute>& routes, std::size_t partitions,
                                            int replication, const TopicRetention& retention) {
  const auto count = static_cast<std::int32_t>(partitions);
  const auto replicas = static_cast<std::int16_t>(replication);
  std::vector<bus::TopicSpec> topics;
  for (const bus::EventRoute& route : routes) {
    topics.push_back({route.events_topic, count, replicas, bus::internal::RetentionConfig(retention.events)});
    topics.push_back({bus::DeadLetterTopic(route.events_topic), 1, replicas,
                      bus::internal::RetentionConfig(retention.dead_letters)});
  }
  for (const bus::EventRoute& route : routes) {
    if (route.state_topic.empty()) continue;
    topics.push_back({route.state_topic, count, replicas, {{"cleanup.policy", "compact"}}});
    if (retention.events == absl::InfiniteDuration()) continue;
    topics.back().config["max.compaction.lag.ms"] = absl::StrCat(absl::ToInt64Milliseconds(retention.events));
  }
  return topics;
}

absl::Status CheckEveryAggregateHasRoute(const std::vector<bus::EventRoute>& routes,
                                         const std::vector<app::internal::AggregatePart>& aggregates) {
  for (const app::internal::AggregatePart& part : aggregates) {
    const bool has_route =
        std::any_of(routes.begin(), routes.end(), [&](const auto& route) { return route.category == part.category; });
    if (has_route != IsProcessAggregate(part)) continue;
    return absl::InvalidArgumentError(
        has_route ? part.category + " is a process manager, whose events are never published. Remove its route"
                  : "the aggregate " + part.category + " has no event topic. Add a route for it");
  }
  return absl::OkStatus();
}

absl::Status CheckTopicsHaveStoredEvents(const std::vector<app::internal::AggregatePart>& aggregates) {
  for (const app::internal::AggregatePart& part : aggregates) {
    if (!part.public_types.empty()) return bus::internal::PublicEventsOnly("the aggregate " + part.category);
  }
  return absl::OkStatus();
}

absl::Status CompareReplicaWithTopics(const std::vector<bus::EventRoute>& routes, bus::Bus& bus, PartitionId partition,
                                      std::size_t partitions, store::EventStore& replica,
                                      const std::function<absl::Status()>& catch_up) {
  using bus::internal::TopicKind;
  for (const TopicKind kind : {TopicKind::kEvents, TopicKind::kStates}) {
    for (const bus::EventRoute& route : routes) {
      const std::string& name = kind == TopicKind::kEvents ? route.events_topic : route.state_topic;
      if (name.empty()) continue;
      const bus::internal::LogTopic topic = {
          .partition = {name, bus::BusPartition(static_cast<std::int32_t>(partition.value()))},
          .kind = kind,
          .partitions = static_cast<std::uint32_t>(partitions),
          .is_recoverable = false};
      // One topic at a time, because the error of a missing topic would hide that of an unreadable one.
      const absl::Status result =
          bus::internal::CompareTopics(bus, {topic}, replica, kComparisonTimeout, catch_up).status();
      if (bus::internal::IsTopicConflict(result)) return result;
      if (ComparisonRank(result) <= ComparisonRank(absl::NotFoundError(""))) continue;
      return WithReason(
          absl::UnavailableError(
              absl::StrCat("commands wait until the event topics have been compared with the log: ", result.message())),
          "TOPICS_NOT_COMPARED");
    }
  }
  return absl::OkStatus();
}

struct Publishing::Impl {
  // The state of a partition that another instance leads, as of the last check.
  struct Followed {
    Position durable;
    Position published;
    bool has_stalled = false;
  };
  // The topics may be new, or recreated. A partition counts as unpublished until they are seen to have caught up.
  struct Backfill {
    bool IsSettled() const { return is_done && published >= awaited; }

    Position target;
    Position published;
    bool is_done = false;
    Position awaited = {};  // by HasPublished
  };

  Impl(PublishingOptions given, bus::Bus& bus, std::vector<runtime::Partition*> all)
      : options(std::move(given)),
        bus(bus),
        partitions(std::move(all)),
        catalog(options.aggregates),
        offsets(std::make_shared<bus::internal::OffsetReader>(bus)),
        comparisons(partitions.size()),
        followed(partitions.size()) {
    for (runtime::Partition* const partition : partitions) {
      backfills.push_back({.target = partition->store().DurableWatermark(), .published = Position()});
    }
  }

  bool IsFollower(std::size_t number) const { return !options.journal.empty() && partitions[number]->term() == 0; }
  bus::internal::PublisherRole RoleOf(std::size_t number);
  absl::Status StartPublisher(std::size_t number);
  void OnCompared(std::size_t number, const absl::Status& result);
  absl::StatusOr<Position> ReadPublished(std::size_t number) const;
  void CheckOtherLeaders();
  void CheckBackfills();
  Position PublishedByOtherLeader(std::size_t number, Position durable) const;

  const PublishingOptions options;
  bus::Bus& bus;
  const std::vector<runtime::Partition*> partitions;
  const EventCatalog catalog;
  const std::shared_ptr<bus::internal::OffsetReader> offsets;
  subscriptions::internal::StateCache states{
      options.engine != nullptr ? &app::internal::EngineCore::Of(*options.engine).rewrites() : nullptr};
  std::atomic<bool> is_stopping = false;

  absl::Mutex comparisons_mu;
  std::vector<std::optional<absl::Status>> comparisons ABSL_GUARDED_BY(comparisons_mu);
  mutable absl::Mutex mu;
  std::vector<Followed> followed ABSL_GUARDED_BY(mu);
  std::vector<Backfill> backfills ABSL_GUARDED_BY(mu);

  std::vector<std::unique_ptr<bus::EventPublisher>> publishers;  // constant after Start
  absl::Mutex stop_mu;
  std::optional<daybook::internal::PeriodicTask> stall_check ABSL_GUARDED_BY(stop_mu);
  std::optional<daybook::internal::PeriodicTask> backfill_check ABSL_GUARDED_BY(stop_mu);
};

bus::internal::PublisherRole Publishing::Impl::RoleOf(std::size_t number) {
  runtime::Partition* const partition = partitions[number];
  bus::internal::PublisherRole role;
  role.partitions = static_cast<std::uint32_t>(partitions.size());
  role.offsets = offsets;
  role.is_internal = EventCatalog::IsProcessEvent;
  for (const app::internal::AggregatePart& part : options.aggregates) {
    if (!part.public_types.empty()) role.public_categories.push_back(part.category);
  }
  role.is_recoverable =
      partitions.size() == 1 && options.journal.empty() && role.public_categories.empty() && !HasProcessEvents(options);
  if (options.engine != nullptr) {
    const PartitionId id(static_cast<std::uint32_t>(number));
    role.filter = erasure::internal::NewPublisherFilter(*options.engine, options.aggregates, id);
  }
  role.to_public = [this, partition, filter = role.filter](const store::EventView& event, std::string& type,
                                                           std::string& data) {
    const EventCatalog::StoredType* const stored = catalog.Find(event);
    if (stored == nullptr) {
      return WithReason(absl::UnavailableError(absl::StrCat("this release does not know the event type ",
                                                            ToAbsl(event.type), ". Upgrade this instance")),
                        "UNKNOWN_EVENT_TYPE");
    }
    store::EventStore& log = filter != nullptr ? filter->LogOf(event) : partition->store();
    auto converted = subscriptions::internal::ConvertEvent(event, *stored->aggregate, states, log);
    if (!converted.ok()) return converted.status();
    converted->resize(1);  // CheckOneRecordPerEvent allows no more; an empty type means that it is private
    type = std::move(converted->front().type);
    data = std::move(converted->front().data);
    return absl::OkStatus();
  };
  role.checkpoint_events = options.checkpoint_events;
  if (options.topics_expire) role.receipt_interval = options.watch_interval;
  role.store_checkpoint = [partition](store::InputPosition input) {
    // If this write fails, the next start only rereads more of the log.
    bus::internal::StoreInputLater(*partition, std::move(input));
  };
  if (options.journal.empty()) return role;
  role.transactional_id = absl::StrCat(options.journal, ".publisher.", number);
  role.term = [partition] { return partition->term(); };
  role.ask_for_all = [partition] { return partition->RequestBarrier(); };
  role.has_arrived = [partition](std::uint64_t asked) { return partition->HasReachedBarrier(asked); };
  return role;
}

absl::Status Publishing::Impl::StartPublisher(std::size_t number) {
  bus::EventPublisherOptions one;
  one.name = partitions.size() == 1 ? options.name : absl::StrCat(options.name, "-", number);
  one.partition = PartitionId(static_cast<std::uint32_t>(number));
  one.routes = options.routes;
  one.on_published = options.on_published;
  one.watch_interval = options.watch_interval * static_cast<int>(std::min(partitions.size(), kWatchSlowdownMax));
  if (options.on_compared) one.on_compared = [this, number](const absl::Status& result) { OnCompared(number, result); };
  DAYBOOK_ASSIGN_OR_RETURN(
      auto started, bus::EventPublisher::StartAs(RoleOf(number), std::move(one), bus, partitions[number]->store()));
  publishers.push_back(std::move(started));
  return absl::OkStatus();
}

void Publishing::Impl::OnCompared(std::size_t number, const absl::Status& result) {
  const absl::MutexLock lock(&comparisons_mu);
  comparisons[number] = result;
  if (bus::internal::IsTopicConflict(result)) return options.on_compared(result);
  if (!options.journal.empty()) return;
  absl::Status worst;
  for (const std::optional<absl::Status>& one : comparisons) {
    if (!one) return;
    if (ComparisonRank(*one) > ComparisonRank(worst)) worst = *one;
  }
  options.on_compared(worst);
}

absl::StatusOr<Position> Publishing::Impl::ReadPublished(std::size_t number) const {
  Position published;
  for (const bus::EventRoute& route : options.routes) {
    const bus::TopicPartition partition = {route.events_topic, bus::BusPartition(static_cast<std::int32_t>(number))};
    DAYBOOK_ASSIGN_OR_RETURN(const auto tail, bus::ReadTail(bus, partition, kStallTailRecords, kStallReadTimeout));
    for (const bus::Record& record : tail.records()) {
      if (const auto event = bus::DecodeEvent(record); event.ok()) published = std::max(published, event->position);
    }
    if (!options.topics_expire || !tail.empty()) continue;
    const bus::internal::LogTopic topic = {.partition = partition,
                                           .partitions = static_cast<std::uint32_t>(partitions.size())};
    DAYBOOK_ASSIGN_OR_RETURN(const bus::OffsetRange range, offsets->Read(partition, kStallReadTimeout));
    DAYBOOK_ASSIGN_OR_RETURN(const auto last,
                             bus::internal::LastExpiredEvent(partitions[number]->store(), topic, range));
    if (range.begin > bus::Offset()) published = std::max(published, last.value_or(Position()));
  }
  return published;
}

void Publishing::Impl::CheckOtherLeaders() {
  for (std::size_t number = 0; number < partitions.size() && !is_stopping; ++number) {
    Followed before;
    {
      const absl::MutexLock lock(&mu);
      before = followed[number];
    }
    Followed now = {partitions[number]->store().DurableWatermark(), before.published};
    if (IsFollower(number) && now.durable > now.published) {
      const absl::StatusOr<Position> published = ReadPublished(number);
      if (!published.ok()) return;  // the cluster reports unreachable brokers, and the host missing topics
      now.published = *published;
      now.has_stalled = now.published < before.durable && now.published <= before.published;
    }
    if (now.has_stalled && !before.has_stalled) {
      Log(LogLevel::kWarning, "the leader of a partition does not publish it. Check that it has --publish_events",
          {{"partition", static_cast<std::int64_t>(number)}});
    }
    const absl::MutexLock lock(&mu);
    followed[number] = now;
  }
}

void Publishing::Impl::CheckBackfills() {
  for (std::size_t number = 0; number < partitions.size() && !is_stopping; ++number) {
    if (const absl::MutexLock lock(&mu); backfills[number].IsSettled()) continue;
    const Position durable = partitions[number]->store().DurableWatermark();
    const absl::StatusOr<Position> published =
        IsFollower(number) ? ReadPublished(number) : publishers[number]->stats().published;
    if (!published.ok()) return;
    const absl::MutexLock lock(&mu);
    Backfill& backfill = backfills[number];
    backfill = {durable, *published, backfill.is_done || *published >= backfill.target, backfill.awaited};
  }
}

Position Publishing::Impl::PublishedByOtherLeader(std::size_t number, Position durable) const {
  const absl::MutexLock lock(&mu);
  if (!backfills[number].is_done) return std::min(backfills[number].published, durable);
  return followed[number].has_stalled ? followed[number].published : durable;
}

Publishing::Publishing(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Publishing::~Publishing() { Stop(absl::ZeroDuration()); }

absl::StatusOr<std::unique_ptr<Publishing>> Publishing::Start(PublishingOptions options, bus::Bus& bus,
                                                              std::vector<runtime::Partition*> partitions) {
  DAYBOOK_RETURN_IF_ERROR(CompleteRoutes(options));
  auto impl = std::make_unique<Impl>(std::move(options), bus, std::move(partitions));
  for (std::size_t i = 0; i < impl->partitions.size(); ++i) DAYBOOK_RETURN_IF_ERROR(impl->StartPublisher(i));
  if (!impl->options.journal.empty()) {
    const absl::MutexLock lock(&impl->stop_mu);
    impl->stall_check.emplace(impl->options.stall_timeout, [raw = impl.get()] { raw->CheckOtherLeaders(); });
    impl->backfill_check.emplace(impl->options.watch_interval, [raw = impl.get()] { raw->CheckBackfills(); });
  }
  return std::unique_ptr<Publishing>(new Publishing(std::move(impl)));
}

void Publishing::Stop(absl::Duration grace) {
  const absl::MutexLock lock(&impl_->stop_mu);
  if (impl_->is_stopping.exchange(true)) return;
  std::vector<std::jthread> stops;  // in parallel, so that all partitions share one grace period
  for (const auto& one : impl_->publishers) {
    stops.push_back(daybook::internal::StartThread("stop", [raw = one.get(), grace] { raw->Stop(grace); }));
  }
  impl_->stall_check.reset();
  impl_->backfill_check.reset();
}

absl::Status Publishing::Readiness() const {
  absl::Status worst;
  for (const auto& one : impl_->publishers) {
    absl::Status status = one->Readiness();
    if (bus::internal::IsTopicConflict(status)) return status;
    if (!status.ok() && (worst.ok() || absl::IsUnavailable(worst))) worst = std::move(status);
  }
  return worst;
}

absl::Status Publishing::OtherLeaders() const {
  std::vector<std::size_t> stalled;
  const absl::MutexLock lock(&impl_->mu);
  for (std::size_t i = 0; i < impl_->followed.size(); ++i) {
    if (impl_->followed[i].has_stalled && impl_->IsFollower(i)) stalled.push_back(i);
  }
  if (stalled.empty()) return absl::OkStatus();
  return WithReason(absl::UnavailableError(absl::StrCat(
                        "the leaders of these partitions do not publish them: ", absl::StrJoin(stalled, ", "),
                        ". Start every instance with --publish_events, and check its /readyz?verbose")),
                    "PARTITION_NOT_PUBLISHED");
}

bus::EventPublisherStats Publishing::stats(Backlog backlog) const {
  bus::EventPublisherStats sum;
  for (std::size_t i = 0; i < impl_->publishers.size(); ++i) {
    bus::EventPublisherStats one = impl_->publishers[i]->stats();
    if (impl_->IsFollower(i)) {
      one.published = backlog == Backlog::kOwn ? one.durable : impl_->PublishedByOtherLeader(i, one.durable);
    }
    sum.events += one.events;
    sum.states += one.states;
    sum.restarts += one.restarts;
    sum.in_flight += one.in_flight;
    sum.published = sum.published.Plus(one.published.value());
    sum.durable = sum.durable.Plus(one.durable.value());
  }
  return sum;
}

bool Publishing::HasPublished(LogPlace place) const {
  const std::size_t number = place.partition.value();
  if (number >= impl_->publishers.size()) return false;
  if (impl_->publishers[number]->stats().published >= place.position) return true;
  const absl::MutexLock lock(&impl_->mu);
  Impl::Backfill& backfill = impl_->backfills[number];
  backfill.awaited = std::max(backfill.awaited, place.position);
  return backfill.published >= place.position;
}

const bus::EventPublisher& Publishing::publisher(std::size_t partition) const { return *impl_->publishers[partition]; }

}  // namespace daybook::topics::internal
