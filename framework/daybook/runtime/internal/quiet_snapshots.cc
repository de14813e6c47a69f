#include "daybook/runtime/internal/quiet_snapshots.h"

#include <algorithm>

namespace daybook::runtime::internal {
namespace {

bool IsWorthASnapshot(const CachedState& state) {
  return state.ops->snapshots().DueWhenQuiet(state.revision.value() - state.snapshot_revision.value()) &&
         !state.broken && state.bytes <= QuietSnapshots::kStateBytesMax;
}

}  // namespace

SnapshotJob TakeSnapshot(CachedState& state, absl::Duration now) {
  state.snapshot_revision = state.revision;
  state.snapshot_at = now;
  return {state.ops,        state.stream, state.revision, state.position, state.ops->CloneState(*state.state),
          state.fingerprint};
}

void QuietSnapshots::Add(CachedState& state, absl::Duration now) {
  if (!IsWorthASnapshot(state)) return;
  state.is_busy = false;
  state.waits_since = now;
  state.waits_at = waiting_.insert(waiting_.end(), &state);
}

void QuietSnapshots::Forget(CachedState& state) {
  if (!state.waits_at) return;
  waiting_.erase(*state.waits_at);
  state.waits_at.reset();
}

void QuietSnapshots::Clear() {
  waiting_.clear();
  taken_.clear();
}

void QuietSnapshots::Take(CachedState& state, absl::Duration now) {
  Forget(state);
  if (!IsWorthASnapshot(state)) return;
  budget_ -= static_cast<std::int64_t>(1 + state.bytes / 1024);
  taken_.push_back(TakeSnapshot(state, now));
}

void QuietSnapshots::BeforeEviction(CachedState& state, absl::Duration now) {
  if (state.waits_at && budget_ > 0) Take(state, now);
  Forget(state);
}

void QuietSnapshots::TakeQuiet(absl::Duration now, std::uint64_t durable_chunk) {
  constexpr int kLooksPerTick = 16 * kBudgetPerTick;  // commands wait meanwhile
  if (now < next_tick_) return;
  next_tick_ = now + kTick;
  budget_ = std::min<std::int64_t>(budget_, 0) + kBudgetPerTick;
  for (int looks = 0; looks < kLooksPerTick && budget_ > 0 && !waiting_.empty(); ++looks) {
    CachedState& state = *waiting_.front();
    if (now - state.waits_since < kQuietPeriod) return;
    if (!state.is_busy && state.staged_in <= durable_chunk) {
      Take(state, now);
      continue;
    }
    // Moving a state to the back at each change would slow every command.
    state.is_busy = false;
    state.waits_since = now;
    waiting_.splice(waiting_.end(), waiting_, waiting_.begin());
  }
}

void QuietSnapshots::TakeAtStop(std::size_t count, absl::Duration now) {
  while (!waiting_.empty() && taken_.size() < count) Take(*waiting_.back(), now);
}

}  // namespace daybook::runtime::internal
