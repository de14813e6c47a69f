#ifndef DAYBOOK_CLUSTER_INTERNAL_PROGRESS_WATCH_H_
#define DAYBOOK_CLUSTER_INTERNAL_PROGRESS_WATCH_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/cluster/internal/duties.h"
#include "daybook/runtime/internal/leader_work.h"

namespace daybook::cluster::internal {

// Judges one kind of work in one partition. It reads no clock. Thread safety: one thread at a time.
//
// Invariant: a stall stays on record after the partition has moved, and for longer after each relapse. The partition
// therefore does not return at once, and a fault that no probe reveals moves it ever more rarely.
class StallRecord {
 public:
  enum class Probe : std::uint8_t { kNone, kFails, kRecovers, kPasses };

  explicit StallRecord(absl::Duration session_timeout) : session_(session_timeout) {}
  void ObserveAsLeader(runtime::internal::WorkProgress progress, Probe probe, absl::Duration elapsed);
  void ObserveAsFollower(Probe probe, absl::Duration elapsed);

  bool has_stalled() const { return has_stalled_; }
  // Comes well before a stall, so that the instances know of a common fault before any of them gives up.
  bool is_slow() const { return pending_for_ >= session_ / 2; }

 private:
  absl::Duration session_;
  std::uint64_t done_ = 0;
  bool has_stalled_ = false;
  bool is_explained_ = false;  // the probe has failed too, so it also shows when the fault is over
  absl::Duration pending_for_;
  absl::Duration since_stall_ = absl::InfiniteDuration();
  absl::Duration probation_;
};

// Watches all work that leaders do, and reports in this instance's share what has stalled here, and what it could take
// over. The planner (placement.h) moves the partitions.
//
// Thread safety: every method from any thread.
class ProgressWatch : public std::enable_shared_from_this<ProgressWatch> {
 public:
  // While the instance cannot use the journal, all work waits, and LeaderEligibility decides instead.
  enum class Journal : std::uint8_t { kUsable, kUnusable };

  explicit ProgressWatch(absl::Duration session_timeout) : session_(session_timeout) {}
  // Watches the work on a thread of its own, until the result is destroyed.
  [[nodiscard]] std::shared_ptr<void> Watch(runtime::internal::LeaderWork work) ABSL_LOCKS_EXCLUDED(mu_);
  // Learns what `own` leads and what has stalled among `all`, and writes its findings to `own`. It does not block.
  void Update(const Shares& all, Journal journal, v1::Share& own) ABSL_LOCKS_EXCLUDED(mu_);

 private:
  class Watcher;
  struct Situation {
    std::vector<bool> is_led;
    std::set<std::string> stalled;
    Journal journal = Journal::kUnusable;
  };
  struct Finding {
    bool is_off = false;
    bool is_able = false;
    std::vector<int> stalled;  // partitions
  };

  const absl::Duration session_;
  absl::Mutex mu_;
  Situation situation_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, Finding> findings_ ABSL_GUARDED_BY(mu_);  // by the work's name
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_PROGRESS_WATCH_H_
