// How a worker keeps the local rows of exactly those partitions that have a replica here (partial_rows.h).

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/projection/internal/worker.h"

namespace daybook::projection::internal {
namespace {

constexpr store::BatchLimits kReplayLimits = {.events_max = 4096};
constexpr std::uint64_t kEventsBetweenReplayLogs = 1'000'000;

// Lets the writer drop the rows that a replay both puts and deletes.
class DeafFollower final : public RowFollower {
 public:
  explicit DeafFollower(const RowFollower& real) : real_(real) {}

  bool IsPutOnce(std::string_view key) const override { return real_.IsPutOnce(key); }
  void OnRow(std::string_view /*key*/, const std::string* /*value*/) override {}
  void OnShown(const LogPlace& /*place*/) override {}
  void OnStored(const LogPlace& /*place*/) override {}

 private:
  const RowFollower& real_;
};

}  // namespace

void Worker::SetFollower(std::shared_ptr<RowFollower> follower) {
  follower_ = std::move(follower);
  scopes_ = follower_ == nullptr ? nullptr : follower_->scopes();
  for (const auto& log : logs_) {
    if (scopes_ == nullptr || log->movable == nullptr) continue;
    log->shared_events = std::make_shared<SharedEvents>();
    log->movable->AddIndex(std::string(name()), log->shared_events);
  }
}

store::FeedFilter Worker::FilterOf(const PartitionLog& log, const Settings& settings) {
  store::FeedFilter filter;
  filter.model = name();
  if (is_spare_) filter.model += kRebuildFeedSuffix;
  filter.skips = [this, settings](std::string_view type) {
    const absl::MutexLock turn(&turn_);
    return Judge(type, settings) == Verdict::kSkip;  // an unknown type must arrive, and stop the projection
  };
  if (scopes_ == nullptr) return filter;
  filter.interval = scopes_->feed_interval();
  if (log.is_partial) filter.index = name();
  return filter;
}

void Worker::ReportLocalRows(const PartitionLog& log) {
  using enum RowScopes::LocalRows;
  if (scopes_ != nullptr) scopes_->OnLocalRows(log.partition, log.is_partial ? kIncomplete : kComplete);
  if (log.shared_events == nullptr) return;
  log.shared_events->SetLocalRows(log.has_local_rows);
  log.shared_events->SetReplaying(log.is_partial);
}

ScopedWriter::Selection Worker::SelectionOf(const PartitionLog& log) const {
  if (!log.is_partial && log.shared_events == nullptr) return {};
  return {scopes_, log.partition, log.is_partial ? ScopedWriter::Rows::kShared : ScopedWriter::Rows::kAll};
}

absl::StatusOr<bool> Worker::FollowReplica(PartitionLog& log, const Settings& settings) {
  if (!log.is_partial && log.shared_events == nullptr) return false;
  const bool has_replica = log.movable == nullptr || log.movable->replica() != nullptr;
  if (has_replica ? !log.is_partial : !log.has_local_rows || log.movable->is_on_disk()) return false;

  const absl::MutexLock turn(&turn_);
  DAYBOOK_RETURN_IF_ERROR(lost_);
  DAYBOOK_RETURN_IF_ERROR(StoreKept());
  const absl::Status status = has_replica ? ReplayLocalRows(log, settings) : DropLocalRows(log);
  if (!status.ok()) Discard();
  DAYBOOK_RETURN_IF_ERROR(status);
  log.has_local_rows = log.checkpoint.local_until != Position();
  if (log.is_partial != log.checkpoint.local_until.has_value()) {
    log.is_partial = !log.is_partial;
    UseFeed(log, log.stored_log->Follow(log.checkpoint.position, FilterOf(log, settings)));
  }
  ReportLocalRows(log);
  return has_replica && log.is_partial;
}

absl::Status Worker::ReplayLocalRows(PartitionLog& log, const Settings& settings) {
  Checkpoint next = log.checkpoint;
  const Position from = next.local_until.value_or(next.position);
  Position reached = from;
  const std::unique_ptr<EventFeed> feed = log.stored_log->Follow(from, {});
  DAYBOOK_ASSIGN_OR_RETURN(const auto events, feed->NextBatch(kReplayLimits, absl::Milliseconds(1)));
  const bool repeats_shared = daybook::internal::SeededBug("replay_repeats_shared_rows");
  writer_.Select({scopes_, log.partition, repeats_shared ? ScopedWriter::Rows::kAll : ScopedWriter::Rows::kLocal});
  for (const store::EventView& event : events) {
    if (event.position > next.position) break;
    const absl::Status applied = body_->Knows(event.type) ? ApplyOne(event, log.partition) : absl::OkStatus();
    if (!applied.ok()) return At(log, event, applied);
    if (Judge(event.type, settings) == Verdict::kUnknown) return At(log, event, UnknownType());
    reached = event.position;
  }
  DeafFollower deaf(*follower_);
  writer_.Keep(deaf);
  next.local_until = reached;
  DAYBOOK_RETURN_IF_ERROR(StoreAt(log, next));
  if (reached.value() / kEventsBetweenReplayLogs != from.value() / kEventsBetweenReplayLogs) {
    Log(LogLevel::kInfo, "replaying a new replica for a to-do list",
        {{"projection", std::string(name())},
         {"partition", static_cast<std::int64_t>(log.partition.value())},
         {"events_left", static_cast<std::int64_t>(next.position.value() - reached.value())}});
  }
  if (reached < next.position) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(DeleteLocalRows(log, {}));
  next.local_until.reset();
  return StoreAt(log, next);
}

absl::Status Worker::DropLocalRows(PartitionLog& log) {
  // In this order, the follower cannot lead the partition and still count on its rows.
  scopes_->OnLocalRows(log.partition, RowScopes::LocalRows::kIncomplete);
  if (log.movable->is_on_disk()) return absl::OkStatus();
  Checkpoint next = log.checkpoint;
  DAYBOOK_RETURN_IF_ERROR(DeleteLocalRows(log, scopes_->PrefixesOf(log.partition)));
  next.local_until = Position();
  return StoreAt(log, next);
}

absl::Status Worker::DeleteLocalRows(const PartitionLog& log, std::vector<std::string> prefixes) {
  prefixes.push_back(ScopedWriter::ReplayPrefix(log.partition));
  writer_.Select({});
  for (const std::string& prefix : prefixes) {
    for (const auto rows = models_.Scan(table_, prefix, store::PrefixEnd(prefix));;) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
      if (!more) break;
      const std::string_view key = rows->key();
      if (prefix == prefixes.back()) {
        writer_.DeleteOwn(key);
      } else if (scopes_->IsLocalTo(log.partition, key, writer_.Get(key).value_or(""))) {  // it may be in pieces
        writer_.Delete(key);
      }
    }
  }
  return writer_.status();
}

absl::Status Worker::StoreAt(PartitionLog& log, const Checkpoint& checkpoint) {
  log.staged = checkpoint;
  return WriteStaged(DurabilityOfRows());
}

}  // namespace daybook::projection::internal
