#include "daybook/projection/internal/replay.h"

#include <cstddef>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/internal/projector_impl.h"
#include "daybook/projection/internal/row_digest.h"

namespace daybook::projection::internal {
namespace {

// --verify compares neither of them.
constexpr std::string_view kReplayGoalKey{"\0K", 2};
constexpr std::string_view kReplayErasureKey{"\0L", 2};  // the replay has met an erasing event

constexpr std::size_t kDigestRowsPerPause = 256;

}  // namespace

bool Replay::HasBegun(store::KeyValue& models, std::string_view model) {
  const std::shared_ptr<const ModelTable> spare = OpenSpareTable(models, model).value_or(nullptr);
  return spare != nullptr && models.Get(spare->id, kReplayGoalKey).value_or(std::nullopt).has_value();
}

absl::StatusOr<std::shared_ptr<const ModelTable>> Replay::TakeOver(store::KeyValue& models, std::string_view model) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto spare, OpenSpareTable(models, model));
  if (spare == nullptr) return spare;
  store::WriteBatch batch;
  batch.Delete(spare->id, kReplayGoalKey);
  batch.Delete(spare->id, kReplayErasureKey);
  DAYBOOK_RETURN_IF_ERROR(models.Write(batch, store::Durability::kUnsynced));
  return spare;
}

std::optional<Replay::Goal> Replay::ReadGoal() const {
  if (spare_ == nullptr) return std::nullopt;
  const std::string row = runner_.models.Get(spare_->id, kReplayGoalKey).value_or(std::nullopt).value_or("");
  std::string_view rest = row;
  std::string_view program;
  Goal goal;
  if (!ConsumeLengthPrefixed(rest, program) || program != options_.program) return std::nullopt;
  if (!ConsumeVarint(rest, goal.digest) || !ConsumeVarint(rest, goal.parked) || !ConsumeVarint(rest, goal.applied))
    return std::nullopt;
  for (std::uint64_t end = 0; ConsumeVarint(rest, end);) goal.ends.emplace_back(end);
  return goal.ends.size() == live_.logs() ? std::optional(goal) : std::nullopt;
}

absl::StatusOr<Replay::Goal> Replay::Describe(const ReadModel& snapshot) const {
  Goal goal;
  DAYBOOK_ASSIGN_OR_RETURN(goal.parked, snapshot.ParkedEvents());
  DAYBOOK_ASSIGN_OR_RETURN(goal.digest, DigestOf(snapshot));
  for (std::size_t log = 0; log < live_.logs(); ++log) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto stored, snapshot.Get(CheckpointKey(log)));
    DAYBOOK_ASSIGN_OR_RETURN(const Checkpoint checkpoint, stored ? DecodeCheckpoint(*stored) : Checkpoint());
    goal.applied += checkpoint.events;
    goal.ends.push_back(checkpoint.position);
  }
  return goal;
}

absl::StatusOr<Replay::Goal> Replay::Begin(const Rebuilds::OwnRows& own_rows) {
  const std::shared_ptr<const ModelTable> table = live_.slot()->Get();
  DAYBOOK_ASSIGN_OR_RETURN(const Goal goal, Describe(ReadModel(runner_.models, table->id).Snapshot()));
  std::string row;
  AppendLengthPrefixed(row, options_.program);
  for (const std::uint64_t number : {goal.digest, goal.parked, goal.applied}) AppendVarint(row, number);
  for (const Position end : goal.ends) AppendVarint(row, end.value());
  DAYBOOK_ASSIGN_OR_RETURN(spare_, CreateSpareTable(runner_.models, live_.name()));
  store::WriteBatch batch;
  for (const auto& [key, value] : own_rows) batch.Put(spare_->id, key, value);
  batch.Put(spare_->id, kReplayGoalKey, row);
  DAYBOOK_RETURN_IF_ERROR(runner_.models.Write(batch, store::Durability::kUnsynced));
  return goal;
}

absl::Status Replay::Apply(const Goal& goal) {
  ProgressBoard board(Clock::System(), runner_.options.partition, live_.logs());
  DAYBOOK_RETURN_IF_ERROR(board.AddName(live_.name()).status());
  const std::unique_ptr<Worker> worker = live_.NewSpare(spare_, board, runner_.options.fold_cache_bytes_max);
  board.SetParked(0, worker->parked());
  const std::stop_callback cancel(stop_, [&worker] { worker->Cancel(); });
  Worker::Settings settings = runner_.settings;
  settings.on_shown = nullptr;
  StringSet types;
  const auto before_batch = [&](std::span<const store::EventView> events) {
    options_.pause();
    store::WriteBatch batch;
    for (const store::EventView& event : events) {
      if (types.contains(event.type)) continue;
      types.emplace(event.type);
      if (live_.AppliesErasure(event.type)) batch.Put(spare_->id, kReplayErasureKey, "");
    }
    return batch.empty() ? absl::OkStatus() : runner_.models.Write(batch, store::Durability::kUnsynced);
  };
  absl::Status applied;
  for (std::size_t log = 0; log < goal.ends.size() && applied.ok(); ++log)
    applied = worker->RunUpTo(log, goal.ends[log], settings, before_batch);
  board.Stop();
  return applied;
}

absl::StatusOr<std::uint64_t> Replay::DigestOf(const ReadModel& snapshot) const {
  std::vector<std::unique_ptr<store::KeyValueCursor>> cursors;
  cursors.push_back(snapshot.Scan("\x01", ""));
  // Beside rows that are states, an earlier release may have left copies.
  if (!live_.body().has_states_in_rows()) cursors.push_back(snapshot.ScanPrefix(kStatePrefix));
  std::uint64_t digest = 0;
  for (const auto& rows : cursors) {
    for (std::size_t count = 1;; ++count) {
      if (stop_.stop_requested()) return absl::CancelledError("the replay was stopped");
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
      if (!more) break;
      digest += DigestOfRow(rows->key(), rows->value());
      if (count % kDigestRowsPerPause == 0) options_.pause();
    }
  }
  return digest;
}

absl::StatusOr<ReplayResult> Replay::Run(const Rebuilds::OwnRows& own_rows) {
  using Verdict = ReplayResult::Verdict;
  DAYBOOK_ASSIGN_OR_RETURN(spare_, OpenSpareTable(runner_.models, live_.name()));
  std::optional<Goal> goal = ReadGoal();
  if (!goal) {
    DAYBOOK_ASSIGN_OR_RETURN(goal, Begin(own_rows));
  }
  const absl::Status applied = Apply(*goal);
  if (stop_.stop_requested()) return absl::CancelledError("the replay was stopped");
  if (absl::IsUnavailable(applied) || absl::IsCancelled(applied)) return applied;
  if (!applied.ok()) return ReplayResult{Verdict::kUnknown, std::string(applied.message())};
  const ReadModel snapshot = ReadModel(runner_.models, spare_->id).Snapshot();
  DAYBOOK_ASSIGN_OR_RETURN(const Goal replayed, Describe(snapshot));
  if (replayed.digest == goal->digest) return ReplayResult{Verdict::kSame};
  DAYBOOK_ASSIGN_OR_RETURN(const auto erasure, snapshot.Get(kReplayErasureKey));
  const bool has_dropped = goal->applied + goal->parked != replayed.applied + replayed.parked;
  if (!erasure && !has_dropped && replayed.parked >= goal->parked) return ReplayResult{Verdict::kWrong};
  if (replayed.parked <= goal->parked) return ReplayResult{Verdict::kDifferent};
  return ReplayResult{Verdict::kUnknown, absl::StrCat("a replay parks ", replayed.parked - goal->parked,
                                                      " more events, which may have been skipped, dropped or erased")};
}

}  // namespace daybook::projection::internal
