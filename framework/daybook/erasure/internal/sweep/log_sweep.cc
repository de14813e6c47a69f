// The order of the steps makes a sweep repeatable: tags can be computed only from the original events, so they go
// first, and an erasure is marked as swept last.
#include "daybook/erasure/internal/sweep/log_sweep.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/erasure/internal/peers/peer_readers.h"
#include "daybook/erasure/internal/sweep/exposure_search.h"
#include "daybook/erasure/internal/sweep/readers.h"
#include "daybook/erasure/internal/sweep/rewrite.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::erasure::internal {
namespace {

constexpr std::size_t kRewriteBytesMax = std::size_t{128} << 20U;
constexpr std::size_t kBytesPerChange = 128;
// Readers usually pass an erasing event within milliseconds, so a sweep waits for them this long.
constexpr absl::Duration kReaderWait = absl::Seconds(5);
constexpr absl::Duration kReaderPoll = absl::Milliseconds(100);

using StreamErasures = std::vector<ErasureNote>;  // the pending erasures of one stream, in order

// The instance that asked for this sweep may have seen an erasure that is still on its way here.
void AwaitLogEnds(app::Engine& engine, const std::stop_token& stop) {
  std::map<runtime::Partition*, std::uint64_t> asked;
  for (runtime::Partition* const partition : engine.partitions()) asked[partition] = partition->RequestBarrier();
  const absl::Duration deadline = MonotonicNow() + kReaderWait;
  while (!asked.empty() && MonotonicNow() < deadline && !daybook::internal::WaitForStop(stop, kReaderPoll)) {
    std::erase_if(asked, [](const auto& one) { return one.first->HasReachedBarrier(one.second); });
  }
}

class LogSweep {
 public:
  LogSweep(const SweptLog& log, const SweepContext& context)
      : engine_(log.engine),
        rules_(log.rules),
        list_(log.list),
        hidden_(log.hidden),
        purged_(log.purged),
        exposures_(log.exposures),
        replicas_(log.replicas),
        context_(context),
        readers_(log.engine, context.host, log.resumed),
        peer_readers_(log.peers, log.exposures),
        search_(log, logs_, context) {}

  absl::StatusOr<SweepEnd> Run() {
    const std::set<std::uint64_t> purged = purged_.Waiting();  // first, because they can be marked as swept meanwhile
    if (replicas_ != nullptr) {
      DAYBOOK_ASSIGN_OR_RETURN(held_, replicas_->BeginSweep(purged));
    }
    for (std::size_t i = 0; i < held_.size(); ++i) {
      if (held_[i] != nullptr) logs_[i] = held_[i].get();
    }
    std::map<std::string, StreamErasures> streams;
    list_.VisitPending([&](const ErasureNote& note, const absl::Status& /*obstacle*/) {
      if (!purged.contains(Pack(PlaceOf(note)))) streams[note.stream()].push_back(note);
      return true;
    });
    for (auto& [stream, erasures] : streams) std::ranges::sort(erasures, {}, &ErasureNote::revision);
    absl::Notification stopped;
    const std::stop_callback notify(context_.stop, [&] { stopped.Notify(); });
    const absl::Duration deadline = MonotonicNow() + kReaderWait;
    DAYBOOK_RETURN_IF_ERROR(PlanAll(streams));
    while (!streams.empty() && MonotonicNow() < deadline && !stopped.WaitForNotificationWithTimeout(kReaderPoll)) {
      DAYBOOK_RETURN_IF_ERROR(PlanAll(streams));
    }
    if (!accepted_.empty()) DAYBOOK_RETURN_IF_ERROR(Finish());
    return streams.empty() ? SweepEnd::kDone : SweepEnd::kErasuresWait;
  }

 private:
  using Rewrites = std::vector<std::pair<std::size_t, Rewrite>>;  // each with its partition

  absl::Status RefreshReaders(const std::map<std::string, StreamErasures>& streams) {
    context_.set_activity(absl::StrCat("checking streams: ", streams.size(), " left"));
    std::vector<ErasureNote> all;
    for (const auto& [stream, erasures] : streams) all.insert(all.end(), erasures.begin(), erasures.end());
    DAYBOOK_RETURN_IF_ERROR(peer_readers_.Refresh(all));
    return readers_.Refresh();
  }

  absl::Status CheckReaders(const ErasureNote& erasure) const {
    DAYBOOK_RETURN_IF_ERROR(readers_.CheckAll(erasure));
    DAYBOOK_RETURN_IF_ERROR(peer_readers_.Check(erasure));
    return CheckReplicasAreCurrent();
  }

  // Leaves the streams that are waiting.
  absl::Status PlanAll(std::map<std::string, StreamErasures>& streams) {
    DAYBOOK_RETURN_IF_ERROR(RefreshReaders(streams));
    std::vector<ErasureNote> ready;
    for (const auto& [stream, erasures] : streams) {
      if (search_.NeedsSearch(erasures.back()) && CheckReaders(erasures.back()).ok()) ready.push_back(erasures.back());
    }
    if (!ready.empty()) {
      DAYBOOK_RETURN_IF_ERROR(search_.Search(ready));
      DAYBOOK_RETURN_IF_ERROR(RefreshReaders(streams));  // an instance may have joined meanwhile
    }
    for (auto next = streams.begin(); next != streams.end();) {
      if (context_.stop.stop_requested()) return absl::CancelledError("the sweep was stopped");
      const StreamErasures& erasures = next->second;
      absl::StatusOr<Rewrites> rewrites;
      const absl::Status thrown = runtime::internal::GuardUserCode("the domain", [&] { rewrites = Plan(erasures); });
      const absl::Status obstacle = thrown.ok() ? rewrites.status() : thrown;
      for (const ErasureNote& erasure : erasures) list_.SetObstacle(erasure, obstacle);
      if (obstacle.ok()) {
        for (const ErasureNote& erasure : erasures) DAYBOOK_RETURN_IF_ERROR(exposures_.SetRewritten(erasure));
        accepted_.insert(accepted_.end(), erasures.begin(), erasures.end());
        for (auto& [partition, rewrite] : *rewrites) Add(std::move(rewrite), planned_[partition]);
      }
      if (planned_bytes_ >= kRewriteBytesMax) DAYBOOK_RETURN_IF_ERROR(Apply());
      next = absl::IsUnavailable(obstacle) ? std::next(next) : streams.erase(next);
    }
    return absl::OkStatus();
  }

  // A replica that has just arrived can lack events that the readers have got from its leader. One that is leaving no
  // longer has its rows in the to-do lists.
  absl::Status CheckReplicasAreCurrent() const {
    for (std::size_t i = 0; i < held_.size(); ++i) {
      const store::MovableLog& log = list_.movable(i);
      const Position end = log.DurableWatermark();
      if (held_[i] == nullptr || (log.replica() == held_[i] && held_[i]->DurableWatermark() >= end)) continue;
      return absl::UnavailableError(absl::StrCat("the replica of partition ", i, " is moving"));
    }
    return absl::OkStatus();
  }

  // It also plans the rewrites of other instances' partitions, so that every instance meets the same obstacles.
  absl::StatusOr<Rewrites> Plan(const StreamErasures& erasures) {
    const ErasureNote& last = erasures.back();
    DAYBOOK_RETURN_IF_ERROR(CheckReaders(last));
    Rewrites rewrites;
    DAYBOOK_ASSIGN_OR_RETURN(Rewrite own,
                             PlanStream(*logs_[last.partition()], *rules_.AggregateOf(last.stream()), last));
    rewrites.emplace_back(last.partition(), std::move(own));
    DAYBOOK_ASSIGN_OR_RETURN(Exposures routed, search_.Find(last));
    std::map<StreamId, Revision> boundaries;
    // Rewritten events may route differently, so the instances noted by earlier erasures count too.
    for (auto erasure = erasures.rbegin(); erasure != erasures.rend(); ++erasure) {
      Exposures exposures = std::exchange(routed, {});
      DAYBOOK_RETURN_IF_ERROR(exposures_.Complete(*erasure, exposures));
      for (const auto& [instance, exposure] : exposures) {
        if (!IsAffected(exposure)) continue;
        if (!boundaries.contains(instance)) {
          DAYBOOK_ASSIGN_OR_RETURN(boundaries[instance], PlanInstance(instance, exposure, *erasure, rewrites));
        }
        DAYBOOK_RETURN_IF_ERROR(exposures_.SetBoundary(*erasure, instance, boundaries[instance]));
        hidden_.Hide(instance.text(), boundaries[instance]);
      }
    }
    return rewrites;
  }

  // Returns the instance's boundary.
  absl::StatusOr<Revision> PlanInstance(const StreamId& instance, const Exposure& exposure, const ErasureNote& erasure,
                                        Rewrites& rewrites) const {
    DAYBOOK_ASSIGN_OR_RETURN(const ErasedInstance erased, InspectInstance(engine_, logs_, instance, exposure, erasure));
    if (erased.needs_command) {
      return absl::UnavailableError(absl::StrCat("the saga ", instance.text(), " has not taken the erasure yet"));
    }
    if (erased.boundary == Revision()) return erased.boundary;
    const std::size_t partition = erased.partition.value();
    DAYBOOK_ASSIGN_OR_RETURN(Rewrite rewrite, PlanProcess(*logs_[partition], instance, erased, planned_[partition]));
    // The to-do list has copies of the payloads until it has seen their responses.
    DAYBOOK_RETURN_IF_ERROR(readers_.CheckModels({erased.partition, erased.head.position}));
    rewrites.emplace_back(partition, std::move(rewrite));
    return erased.boundary;
  }

  void Add(Rewrite from, Rewrite& to) {
    planned_bytes_ += kBytesPerChange * (from.tags.size() + from.snapshots.size() + from.events.size());
    for (const auto& [tag, position] : from.tags) to.tags[tag] = std::max(to.tags[tag], position);
    for (const auto& [stream, floor] : from.snapshots) to.snapshots[stream] = std::max(to.snapshots[stream], floor);
    for (auto& [position, event] : from.events) {
      planned_bytes_ += event.data.size();
      to.events[position] = std::move(event);
    }
  }

  absl::Status Apply() {
    for (std::size_t partition = 0; partition < planned_.size(); ++partition) {
      store::EventStore& log = *logs_[partition];
      Rewrite rewrite = std::exchange(planned_[partition], {});
      if (rewrite.snapshots.empty() || store::MovableLog::Of(log) != nullptr) continue;
      context_.set_activity(absl::StrCat("rewriting events in partition ", partition, ": ", rewrite.events.size()));
      events_ += static_cast<std::int64_t>(rewrite.events.size());
      DAYBOOK_RETURN_IF_ERROR(store::internal::DeleteTags(log, rewrite.tags));
      DAYBOOK_RETURN_IF_ERROR(store::internal::DeleteSnapshots(log, rewrite.snapshots));
      DAYBOOK_RETURN_IF_ERROR(store::internal::ReplaceEvents(log, std::move(rewrite.events), context_.stop));
      ++app::internal::EngineCore::Of(engine_).rewrites();
      for (const auto& [stream, floor] : rewrite.snapshots) rewritten_[stream] = std::max(rewritten_[stream], floor);
    }
    planned_bytes_ = 0;
    return absl::OkStatus();
  }

  absl::Status Finish() {
    DAYBOOK_RETURN_IF_ERROR(Apply());
    DAYBOOK_RETURN_IF_ERROR(PurgeStores(context_));
    for (std::size_t i = 0; i < held_.size(); ++i) {
      if (held_[i] == nullptr) continue;
      context_.set_activity(absl::StrCat("compacting partition ", i));
      DAYBOOK_RETURN_IF_ERROR(store::internal::Purge(*held_[i], context_.stop));
    }
    ++app::internal::EngineCore::Of(engine_).rewrites();  // until now, a reader could fill a cache from an old file
    if (replicas_ == nullptr) {
      hidden_.NoteRewritten(std::move(rewritten_));
    } else {  // the events stay hidden, because the next replica may have their values again
      DAYBOOK_RETURN_IF_ERROR(replicas_->NoteSwept(held_, accepted_));
    }
    DAYBOOK_RETURN_IF_ERROR(purged_.Add(accepted_));
    Log(LogLevel::kInfo, "erased data was removed from the files",
        {{"erasures", static_cast<std::int64_t>(accepted_.size())}, {"rewritten_events", events_}});
    return absl::OkStatus();
  }

  app::Engine& engine_;
  const Rules& rules_;
  ErasureList& list_;
  HiddenEvents& hidden_;
  PurgedErasures& purged_;
  NotedExposures& exposures_;
  LocalReplicas* const replicas_;
  const SweepContext& context_;
  Readers readers_;
  PeerReaders peer_readers_;
  LocalReplicas::Held held_;
  std::vector<store::EventStore*> logs_ = list_.logs();  // a held replica replaces its movable log
  ExposureSearch search_;
  store::internal::StreamRevisions rewritten_;
  std::vector<Rewrite> planned_{list_.logs().size()};  // by partition
  std::size_t planned_bytes_ = 0;
  std::vector<ErasureNote> accepted_;
  std::int64_t events_ = 0;
};

}  // namespace

absl::StatusOr<SweepEnd> SweepLog(const SweptLog& log, const SweepContext& context) {
  context.set_activity("searching the log for erasing events");
  if (log.peers.is_active()) AwaitLogEnds(log.engine, context.stop);
  DAYBOOK_RETURN_IF_ERROR(log.list.Record());
  const std::shared_ptr<void> no_new_rebuilds = projection::internal::Rebuilds::Of(log.engine.models()).Hold();
  DAYBOOK_ASSIGN_OR_RETURN(const SweepEnd end, LogSweep(log, context).Run());
  if (const std::size_t blocked = log.list.counts().blocked; blocked > 0) {
    Log(LogLevel::kError, "erasures are blocked; `daybook erasures` shows why",
        {{"erasures", static_cast<std::int64_t>(blocked)}});
  }
  return end;
}

absl::Status PurgeStores(const SweepContext& context) {
  for (const store::OpenStore& store : app::internal::HostAccess(context.host).stores()) {
    if (store.events != nullptr && store::MovableLog::Of(*store.events) != nullptr) continue;
    context.set_activity(absl::StrCat("compacting ", store.folder));
    DAYBOOK_RETURN_IF_ERROR(store.events != nullptr ? store::internal::Purge(*store.events, context.stop)
                                                    : store::internal::Purge(*store.rows, context.stop));
  }
  return absl::OkStatus();
}

}  // namespace daybook::erasure::internal
