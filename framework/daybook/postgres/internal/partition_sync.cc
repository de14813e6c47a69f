#include "daybook/postgres/internal/partition_sync.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/postgres/internal/catalog.h"

namespace daybook::postgres::internal {
namespace {

using store::internal::Lineage;

constexpr absl::Duration kRetryInterval = absl::Seconds(2);
// Within this time, a failover ends, and a deposed leader notices that it no longer leads.
constexpr absl::Duration kFailoverPatience = absl::Seconds(30);

}  // namespace

store::EventStore& PartitionSync::log() const {
  return app::internal::EngineCore::Of(model_.engine).raw_log(partition_);
}

std::uint64_t PartitionSync::term() const {
  return app::internal::EngineCore::Of(model_.engine).has_external_events()
             ? 0
             : model_.engine.partitions()[partition_.value()]->term();
}

bool PartitionSync::BeginTerm() {
  const std::uint64_t now = term();
  if (now != begun_term_) writer_.NoteResumed();
  return std::exchange(begun_term_, now) != now && now != 0;
}

bool PartitionSync::awaits_leader() const {
  const Checkpoint& stored = writer_.checkpoint();
  if (leads()) return false;
  if (has_log()) return stored.mark.position != log().DurableWatermark();
  return !stored.log_end || stored.mark.position < std::max(*stored.log_end, KnownEnd());
}

absl::Status PartitionSync::CheckLeader(const std::function<bool(PartitionId)>& lacks_model) {
  if (MonotonicNow() - moved_at_ < kFailoverPatience && !lacks_model(partition_)) return absl::OkStatus();
  // Without the partition, the engine refuses just the reads that need it.
  DAYBOOK_RETURN_IF_ERROR(app::internal::EngineCore::Of(model_.engine).backend().CheckReachable(partition_));
  RequireLogEnd();
  return absl::UnavailableError(
      absl::StrCat("the leader of partition ", partition_.value(),
                   " does not write it. Check that instance's /status, and that it has this read model and database"));
}

absl::Status PartitionSync::Observe(Connection& database, Checkpoint stored) {
  const bool has_moved = stored.mark != writer_.checkpoint().mark;
  if (has_moved || !leads()) {
    events_.reset();
    failure_ = absl::OkStatus();
  }
  if (has_moved) is_verified_ = false;
  DAYBOOK_RETURN_IF_ERROR(writer_.Adopt(database, std::move(stored)));
  if (has_moved || !awaits_leader()) moved_at_ = MonotonicNow();
  if (!is_verified_) DAYBOOK_RETURN_IF_ERROR(Verify());
  if (leads() && is_verified_ && !has_retried_parked_) {  // a new release may be able to apply them
    DAYBOOK_RETURN_IF_ERROR(writer_.RetryAtStart(database));
    has_retried_parked_ = true;
  }
  Show();
  return leads() && (is_verified_ || !conflict_.ok()) ? writer_.Report(database, CurrentError()) : absl::OkStatus();
}

absl::Status PartitionSync::Verify() {
  conflict_ = model_.engine.conflict();
  if (!conflict_.ok() || !has_log()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const Lineage lineage, store::internal::LineageOf(log(), writer_.checkpoint().mark));
  if (lineage == Lineage::kBehind && model_.engine.is_shared()) return AwaitReplica();
  ahead_.reset();
  is_verified_ = lineage == Lineage::kContinues;
  if (!is_verified_) conflict_ = Conflict(lineage, written());
  return absl::OkStatus();
}

// Under load, a replica may never have the newest checkpoint's event. So it keeps one checkpoint until it gets there.
absl::Status PartitionSync::AwaitReplica() {
  if (ahead_) {
    DAYBOOK_ASSIGN_OR_RETURN(const Lineage lineage, store::internal::LineageOf(log(), ahead_->mark));
    if (lineage == Lineage::kBehind) {
      if (leads() && MonotonicNow() - ahead_since_ > kFailoverPatience) conflict_ = Conflict(lineage, written());
      return absl::OkStatus();
    }
    if (lineage == Lineage::kContinues) ShowPosition(*ahead_);
  }
  ahead_ = writer_.checkpoint();
  ahead_since_ = MonotonicNow();
  return absl::OkStatus();
}

absl::Status PartitionSync::CheckHistory(const Checkpoint& stored) const {
  DAYBOOK_RETURN_IF_ERROR(model_.engine.conflict());
  if (!has_log()) {
    return HasStoredReason(stored.error, "HISTORY_CONFLICT") ? absl::FailedPreconditionError(stored.error)
                                                             : absl::OkStatus();
  }
  DAYBOOK_ASSIGN_OR_RETURN(const Lineage lineage, store::internal::LineageOf(log(), stored.mark));
  if (lineage == Lineage::kContinues) return absl::OkStatus();
  if (lineage == Lineage::kBehind && !leads()) return absl::UnavailableError("this replica is behind the tables");
  return Conflict(lineage, stored.mark.position);
}

void PartitionSync::RequireLogEnd() { positions_.highest = std::max(positions_.highest.load(), KnownEnd().value()); }

absl::Status PartitionSync::Conflict(Lineage lineage, Position reached) const {
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        "the tables have reached position ", reached.value(), " of partition ", partition_.value(),
                        ", but the log ", lineage == Lineage::kBehind ? "ends before it" : "has another event there",
                        ". The log was restored, or the database belongs to another deployment. The "
                        "tables may hold the last copy of lost "
                        "changes. ",
                        RebuildAdvice(model_.schema))),
                    "HISTORY_CONFLICT");
}

bool PartitionSync::has_work() const {
  return is_verified_ && leads() && term() == begun_term_ &&
         log().DurableWatermark() > writer_.checkpoint().mark.position &&
         (failure_.ok() || MonotonicNow() >= retry_at_);
}

absl::StatusOr<bool> PartitionSync::WriteBatch(Connection& database) {
  const projection::ProjectorOptions& options = model_.progress.options();
  const Position end = log().DurableWatermark();
  // The subscription is kept only if the whole batch is committed.
  std::unique_ptr<store::Subscription> events = std::move(events_);
  if (events == nullptr) events = log().Subscribe(writer_.checkpoint().mark.position.Next());
  const auto batch = events->NextBatch({options.batch_events_max, options.batch_bytes_max}, absl::ZeroDuration());
  if (batch.ok() && batch->empty()) return false;
  const std::vector<Command> commands = batch.ok() ? SplitIntoCommands(*batch) : std::vector<Command>();
  const absl::Status status = batch.ok() ? writer_.Write(database, commands) : batch.status();
  if (!absl::IsFailedPrecondition(status) && !absl::IsDataLoss(status)) DAYBOOK_RETURN_IF_ERROR(status);
  // This fails if the real cause is a dropped schema or another writer.
  DAYBOOK_RETURN_IF_ERROR(writer_.Report(database, status));
  failure_ = status;
  retry_at_ = MonotonicNow() + kRetryInterval;
  Show();
  if (!status.ok()) return false;
  MeasureLag(commands);
  events_ = std::move(events);
  return writer_.checkpoint().mark.position < end;
}

absl::Status PartitionSync::Release(Connection& database, projection::Unpark how, const std::optional<std::string>& key,
                                    projection::Unparked& out) {
  const auto is_meant = [&](const ParkedReference& event) { return !key || event.key == *key; };
  if (std::ranges::none_of(writer_.parked(), is_meant)) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(conflict_);
  if (!has_log() || !shown_) {
    return absl::UnavailableError(
        absl::StrCat("this process lacks the parked events of partition ", partition_.value(), ": ask its leader"));
  }
  absl::Status released = writer_.Release(database, how, key, out);
  Show();
  return released;
}

absl::Status PartitionSync::CurrentError() const {
  if (!conflict_.ok()) return conflict_;
  if (leads()) return failure_;
  // A conflict may have been reported by a stranger to this log, so a process that can check for itself ignores it.
  const std::string& reported = writer_.checkpoint().error;
  if (reported.empty() || (has_log() && HasStoredReason(reported, "HISTORY_CONFLICT"))) return absl::OkStatus();
  return absl::FailedPreconditionError(reported);
}

void PartitionSync::Show() {
  const Checkpoint& stored = writer_.checkpoint();
  const absl::Status error = CurrentError();
  if (is_verified_ || (!has_log() && stored.log_end && error.ok())) ShowPosition(stored);
  if (!error.ok()) ShowError(error);
}

void PartitionSync::ShowError(const absl::Status& error) {
  if (error != shown_error_) {
    Log(LogLevel::kError, "projection stopped", {{"projection", model_.name}, {"error", StorableText(error)}});
  }
  shown_error_ = error;
  model_.progress.Failed(partition_.value(), error);
}

void PartitionSync::ShowPosition(const Checkpoint& checkpoint) {
  if (shown_stamp_ != writer_.checkpoint().parked_stamp)
    model_.progress.SetParked(partition_.value(), writer_.parked());
  shown_stamp_ = writer_.checkpoint().parked_stamp;
  const Position position = checkpoint.mark.position;
  positions_.current = position.value();
  positions_.highest = std::max(positions_.highest.load(), position.value());
  const bool went_back = shown_ && position < *shown_;
  if (went_back) {
    Log(LogLevel::kWarning,
        "the tables in PostgreSQL were restored or dropped, or are being rebuilt, so the missing events are applied "
        "again",
        {{"projection", model_.name},
         {"partition", std::int64_t{partition_.value()}},
         {"position", static_cast<std::int64_t>(position.value())}});
  }
  if (!shown_ || went_back || (!shown_error_.ok() && CurrentError().ok())) {
    start_end_ = has_log() ? log().DurableWatermark() : std::max(checkpoint.log_end.value_or(position), KnownEnd());
    shown_error_ = absl::OkStatus();
    model_.progress.Started(partition_.value(), position, checkpoint.events, start_end_);
  } else {
    model_.progress.Reached(partition_.value(), position, checkpoint.events);
  }
  shown_ = position;
}

void PartitionSync::MeasureLag(std::span<const Command> commands) const {
  const projection::ProjectorOptions& options = model_.progress.options();
  if (!options.on_shown) return;
  const Timestamp now = options.clock->Now();
  EventMetadata metadata;
  for (const Command command : commands) {
    const store::EventView& last = command.back();
    if (last.position <= start_end_ || !model_.translator.Reads(last) || writer_.IsParked(last.position)) continue;
    if (!codec::DecodeEnvelopeInto(last.envelope, metadata).ok()) continue;
    options.on_shown({model_.name, last.position, metadata, {}, now});
  }
}

}  // namespace daybook::postgres::internal
