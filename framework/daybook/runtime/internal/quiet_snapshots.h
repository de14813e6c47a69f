#ifndef DAYBOOK_RUNTIME_INTERNAL_QUIET_SNAPSHOTS_H_
#define DAYBOOK_RUNTIME_INTERNAL_QUIET_SNAPSHOTS_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <vector>

#include "absl/time/time.h"
#include "daybook/runtime/internal/state_cache.h"
#include "daybook/runtime/internal/work.h"

namespace daybook::runtime::internal {

// Copies a state for a snapshot, and notes in it that a load would begin there.
SnapshotJob TakeSnapshot(CachedState& state, absl::Duration now);

// Chooses the snapshots of SnapshotPolicy::WhenQuiet, which make the first command after a restart cheap. A state waits
// here until it has been unchanged for kQuietPeriod, is evicted, or the partition stops. Times are monotonic.
//
// Thread safety: one thread.
// Invariants:
//   1. A snapshot is taken only of a durable state that is not broken.
//   2. Each tick has a budget, because snapshots enter a cluster's journal. Only the stop is exempt.
//   3. A state is forgotten here before the cache drops it.
class QuietSnapshots {
 public:
  static constexpr absl::Duration kQuietPeriod = absl::Seconds(10);
  static constexpr absl::Duration kTick = absl::Milliseconds(250);
  static constexpr std::int64_t kBudgetPerTick = 500;  // a state costs one, and one more for each full KiB
  static constexpr std::size_t kStateBytesMax = std::size_t{256} << 10U;

  // Call it after a state was loaded or changed.
  void Note(CachedState& state, absl::Duration now) {
    state.is_busy = true;
    if (!state.waits_at) Add(state, now);
  }
  // Takes the snapshot of a durable state, if the budget allows.
  void BeforeEviction(CachedState& state, absl::Duration now);
  void Forget(CachedState& state);
  void Clear();

  // Takes the snapshots that are due, if a tick has passed.
  void TakeQuiet(absl::Duration now, std::uint64_t durable_chunk);
  // Takes up to `count` snapshots without waiting. All states must be durable.
  void TakeAtStop(std::size_t count, absl::Duration now);

  bool has_waiting() const { return !waiting_.empty(); }
  // The caller writes and removes them.
  std::vector<SnapshotJob>& taken() { return taken_; }

 private:
  void Add(CachedState& state, absl::Duration now);
  void Take(CachedState& state, absl::Duration now);

  std::list<CachedState*> waiting_;  // by CachedState::waits_since
  std::vector<SnapshotJob> taken_;
  absl::Duration next_tick_ = -absl::InfiniteDuration();
  std::int64_t budget_ = kBudgetPerTick;
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_QUIET_SNAPSHOTS_H_
