// The order of the steps makes a sweep repeatable: tags can be computed only from the original events, so they go
// first, and an erasure is marked as swept last.
#include "daybook/erasure/internal/log_sweep.h"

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
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/erasure/internal/rewrite.h"
#include "daybook/process/internal/todo.h"
#include "daybook/process/todo_list.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::erasure::internal {
namespace {

constexpr std::size_t kRewriteBytesMax = std::size_t{128} << 20U;
constexpr std::size_t kBytesPerChange = 128;
// Readers usually pass an erasing event within milliseconds, so a sweep waits for them this long.
constexpr absl::Duration kReaderWait = absl::Seconds(5);
constexpr absl::Duration kReaderPoll = absl::Milliseconds(100);

using StreamErasures = std::vector<ErasureNote>;  // the pending erasures of one stream, in order

// How far the readers of the log had come at one moment.
class Readers {
 public:
  Readers(projection::ProjectionRunner& models, app::Host& host) : models_(models), host_(host) {}

  absl::Status Refresh() {
    statuses_ = models_.Status();  // first, so that the to-do lists have the inputs up to these positions
    inputs_.clear();
    for (const projection::ProjectionStatus& status : statuses_) {
      if (status.name.starts_with(process::kTodoListPrefix)) DAYBOOK_RETURN_IF_ERROR(ReadInputs(status.name));
    }
    return absl::OkStatus();
  }

  absl::Status CheckModels(LogPlace place) const {
    for (const projection::ProjectionStatus& status : statuses_) {
      if (status.IsPast({place})) continue;
      return absl::UnavailableError(absl::StrCat(
          "the read model ", status.name, status.error.ok() ? " is behind" : " has stopped", "; see `daybook models`"));
    }
    return absl::OkStatus();
  }

  // kUnavailable: a reader still needs the original events, or has not removed its own copy.
  absl::Status CheckAll(const ErasureNote& erasure, const StreamId& stream) const {
    DAYBOOK_RETURN_IF_ERROR(CheckModels(PlaceOf(erasure)));
    for (const projection::ProjectionStatus& status : statuses_) {
      if (status.parked.events == 0 || !models_.IsParked(status.name, stream.key())) continue;
      return absl::UnavailableError(absl::StrCat("the read model ", status.name, " has parked events of this stream; ",
                                                 "see `daybook models parked ", status.name, "`"));
    }
    if (const auto input = inputs_.find(stream.text()); input != inputs_.end()) {
      if (input->second <= erasure.revision()) {
        return absl::UnavailableError(absl::StrCat("a process manager has not handled revision ", input->second));
      }
    }
    for (const app::internal::DataCopy& copy : host_.copies()) {
      if (!copy.has_passed || copy.has_passed(PlaceOf(erasure))) continue;
      return absl::UnavailableError(absl::StrCat("the event has not been published to the ", copy.place));
    }
    return absl::OkStatus();
  }

 private:
  absl::Status ReadInputs(const std::string& todo_list) {
    DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel model, models_.Model(todo_list));
    const std::unique_ptr<store::KeyValueCursor> rows = model.ScanPrefix(process::internal::kInputs);
    for (v1::TodoInput todo;;) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool has_row, rows->Next());
      if (!has_row) return absl::OkStatus();
      DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(rows->value(), todo));
      std::uint64_t& first = inputs_.try_emplace(todo.input().stream(), todo.input().revision()).first->second;
      first = std::min(first, todo.input().revision());
    }
  }

  projection::ProjectionRunner& models_;
  app::Host& host_;
  std::vector<projection::ProjectionStatus> statuses_;
  std::map<std::string, std::uint64_t> inputs_;  // by stream: the first revision that a process has yet to handle
};

class LogSweep {
 public:
  LogSweep(const SweptLog& log, const SweepContext& context)
      : engine_(log.engine),
        rules_(log.rules),
        list_(log.list),
        hidden_(log.hidden),
        purged_(log.purged),
        context_(context),
        readers_(log.engine.models(), context.host) {}

  absl::StatusOr<SweepEnd> Run() {
    const std::set<std::uint64_t> purged = purged_.Waiting();  // first, because they can be marked as swept meanwhile
    std::map<std::string, StreamErasures> streams;
    list_.VisitPending([&](const ErasureNote& note, const absl::Status& /*obstacle*/) {
      if (!purged.contains(Pack(PlaceOf(note)))) streams[note.stream()].push_back(note);
      return true;
    });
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

  // Leaves the streams that are waiting.
  absl::Status PlanAll(std::map<std::string, StreamErasures>& streams) {
    context_.set_activity(absl::StrCat("checking streams: ", streams.size(), " left"));
    DAYBOOK_RETURN_IF_ERROR(readers_.Refresh());
    for (auto next = streams.begin(); next != streams.end();) {
      if (context_.stop.stop_requested()) return absl::CancelledError("the sweep was stopped");
      StreamErasures& erasures = next->second;
      std::ranges::sort(erasures, {}, &ErasureNote::revision);
      absl::StatusOr<Rewrites> rewrites;
      const absl::Status thrown =
          runtime::internal::GuardUserCode("the domain", [&] { rewrites = Plan(erasures.back()); });
      const absl::Status obstacle = thrown.ok() ? rewrites.status() : thrown;
      for (const ErasureNote& erasure : erasures) list_.SetObstacle(erasure, obstacle);
      if (obstacle.ok()) {
        accepted_.insert(accepted_.end(), erasures.begin(), erasures.end());
        for (auto& [partition, rewrite] : *rewrites) Add(std::move(rewrite), planned_[partition]);
      }
      if (planned_bytes_ >= kRewriteBytesMax) DAYBOOK_RETURN_IF_ERROR(Apply());
      next = absl::IsUnavailable(obstacle) ? std::next(next) : streams.erase(next);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<Rewrites> Plan(const ErasureNote& erasure) {
    const StreamId stream = StreamId::Parse(erasure.stream()).value_or(StreamId());
    DAYBOOK_RETURN_IF_ERROR(readers_.CheckAll(erasure, stream));
    Rewrites rewrites;
    store::EventStore& log = *list_.logs()[erasure.partition()];
    DAYBOOK_ASSIGN_OR_RETURN(Rewrite own, PlanStream(log, *rules_.AggregateOf(stream.text()), erasure));
    rewrites.emplace_back(erasure.partition(), std::move(own));
    Exposures exposures;
    DAYBOOK_RETURN_IF_ERROR(
        finder_.AddStream(stream, PlaceOf(erasure).partition, Revision(erasure.revision()), exposures));
    for (const auto& [instance, exposure] : exposures) {
      if (IsAffected(exposure)) DAYBOOK_RETURN_IF_ERROR(PlanInstance(instance, exposure, erasure, rewrites));
    }
    return rewrites;
  }

  absl::Status PlanInstance(const StreamId& instance, const Exposure& exposure, const ErasureNote& erasure,
                            Rewrites& rewrites) const {
    DAYBOOK_ASSIGN_OR_RETURN(const ErasedInstance erased,
                             InspectInstance(engine_, list_.logs(), instance, exposure, erasure));
    if (erased.needs_command) {
      return absl::UnavailableError(absl::StrCat("the saga ", instance.text(), " has not taken the erasure yet"));
    }
    if (erased.boundary == Revision()) return absl::OkStatus();
    const std::size_t partition = erased.partition.value();
    DAYBOOK_ASSIGN_OR_RETURN(Rewrite rewrite,
                             PlanProcess(*list_.logs()[partition], instance, erased, planned_[partition]));
    // The to-do list has copies of the payloads until it has seen their responses.
    DAYBOOK_RETURN_IF_ERROR(readers_.CheckModels({erased.partition, erased.head.position}));
    rewrites.emplace_back(partition, std::move(rewrite));
    return absl::OkStatus();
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
      store::EventStore& log = *list_.logs()[partition];
      Rewrite rewrite = std::exchange(planned_[partition], {});
      if (rewrite.snapshots.empty()) continue;
      context_.set_activity(absl::StrCat("rewriting events in partition ", partition, ": ", rewrite.events.size()));
      events_ += static_cast<std::int64_t>(rewrite.events.size());
      DAYBOOK_RETURN_IF_ERROR(store::internal::DeleteTags(log, rewrite.tags));
      DAYBOOK_RETURN_IF_ERROR(store::internal::DeleteSnapshots(log, rewrite.snapshots));
      DAYBOOK_RETURN_IF_ERROR(store::internal::ReplaceEvents(log, std::move(rewrite.events), context_.stop));
      ++engine_.rewrites();
      for (const auto& [stream, floor] : rewrite.snapshots) rewritten_[stream] = std::max(rewritten_[stream], floor);
    }
    planned_bytes_ = 0;
    return absl::OkStatus();
  }

  absl::Status Finish() {
    DAYBOOK_RETURN_IF_ERROR(Apply());
    DAYBOOK_RETURN_IF_ERROR(PurgeStores(context_));
    ++engine_.rewrites();  // until now, a reader could fill a cache from an old file
    hidden_.NoteRewritten(std::move(rewritten_));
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
  const SweepContext& context_;
  Readers readers_;
  ExposureFinder finder_{rules_, list_.logs()};
  store::internal::StreamRevisions rewritten_;
  std::vector<Rewrite> planned_{list_.logs().size()};  // by partition
  std::size_t planned_bytes_ = 0;
  std::vector<ErasureNote> accepted_;
  std::int64_t events_ = 0;
};

}  // namespace

absl::StatusOr<SweepEnd> SweepLog(const SweptLog& log, const SweepContext& context) {
  context.set_activity("searching the log for erasing events");
  DAYBOOK_RETURN_IF_ERROR(log.list.Record());
  DAYBOOK_ASSIGN_OR_RETURN(const SweepEnd end, LogSweep(log, context).Run());
  if (const std::size_t blocked = log.list.counts().blocked; blocked > 0) {
    Log(LogLevel::kError, "erasures are blocked; `daybook erasures` shows why",
        {{"erasures", static_cast<std::int64_t>(blocked)}});
  }
  return end;
}

absl::Status PurgeStores(const SweepContext& context) {
  for (const store::OpenStore& store : context.host.stores()) {
    context.set_activity(absl::StrCat("compacting ", store.folder));
    DAYBOOK_RETURN_IF_ERROR(store.events != nullptr ? store::internal::Purge(*store.events, context.stop)
                                                    : store::internal::Purge(*store.rows, context.stop));
  }
  return absl::OkStatus();
}

}  // namespace daybook::erasure::internal
