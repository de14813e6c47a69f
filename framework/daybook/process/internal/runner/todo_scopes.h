#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_TODO_SCOPES_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_TODO_SCOPES_H_

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "daybook/projection/internal/follower.h"
#include "daybook/runtime/partition.h"

namespace daybook::process::internal {

// Divides a to-do list by partition, for an instance with --copies.
//
// Commands, calls, deadlines, and inputs from a process's own partition are local: that partition's log alone yields
// them. Pending inputs that cross partitions are shared. A new holder of a partition therefore replays one local log,
// instead of searching all logs for the inputs of its processes.
//
// Thread safety: every method from any thread. The partition outlives the projection's threads.
class TodoScopes final : public projection::RowScopes {
 public:
  TodoScopes(std::string category, runtime::Partition& partition, absl::Duration feed_interval);

  Scope ScopeOf(PartitionId partition, std::string_view key, std::string_view value) const override;
  std::vector<std::string> PrefixesOf(PartitionId partition) const override;
  bool IsLocalTo(PartitionId partition, std::string_view key, std::string_view value) const override;
  void OnLocalRows(PartitionId partition, LocalRows rows) override;
  absl::Duration feed_interval() const override { return feed_interval_; }

  bool HasLocalRows(PartitionId partition) const;

 private:
  bool Holds(PartitionId partition, std::string_view process_key) const;

  const std::string category_;
  runtime::Partition& partition_;
  const absl::Duration feed_interval_;
  mutable absl::Mutex mu_;
  std::set<PartitionId> complete_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_TODO_SCOPES_H_
