#ifndef DAYBOOK_RUNTIME_INTERNAL_LEADER_WORK_H_
#define DAYBOOK_RUNTIME_INTERNAL_LEADER_WORK_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "daybook/core/strong.h"

namespace daybook::runtime::internal {

// How far one kind of work has got in one partition.
struct WorkProgress {
  std::uint64_t done = 0;   // changes whenever a step succeeds
  bool is_pending = false;  // a step is due, and depends on neither an operator nor another partition
};

// Work that only a partition's leader does. It has stalled if it stays pending while `done` does not change. A cluster
// then moves the partition to a holder that can do the work (cluster/internal/progress_watch.h).
//
// Thread safety: the two functions are called from different threads.
struct LeaderWork {
  // A listener's name begins with this, because only the leader of partition 0 runs it.
  static constexpr const char* kListenerPrefix = "the listener ";

  std::string name;  // "the read model ledger.v1". Instances compare it, so it must not change
  // Called twice per second for each partition that this instance leads. It must not block.
  // Empty: the settings turn this work off here, so an instance that has it should lead.
  std::function<WorkProgress(PartitionId)> progress = {};
  // Tests, without side effects, whether this instance could do the work. It is called about once per second while the
  // work has stalled on any instance, and may block for a few seconds. Empty: only an attempt can tell.
  std::function<absl::Status()> probe = {};
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_LEADER_WORK_H_
