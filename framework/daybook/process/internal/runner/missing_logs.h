#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_MISSING_LOGS_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_MISSING_LOGS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/runtime/partition.h"

namespace daybook::process::internal {

// The partitions for which the processes have stopped waiting. Work that can depend on one of them must be held back,
// so a partition may safely count as missing at any time.
//
// Thread safety: one thread.
// Invariants:
//   1. Only a partition without a local replica is missing: while it is unreachable, or a barrier of it is overdue.
//   2. The set changes only in Look.
class MissingLogs {
 public:
  // The logs outlive it.
  explicit MissingLogs(const std::vector<runtime::Partition*>& logs) : logs_(logs) {}

  void Look();
  void NoteOverdue(std::size_t log, std::uint64_t barrier) { barriers_.emplace(log, barrier); }

  const std::set<PartitionId>& partitions() const { return partitions_; }
  bool Has(PartitionId partition) const { return partitions_.contains(partition); }
  // Returns kUnavailable if the partition is missing.
  absl::Status Check(PartitionId partition) const;
  LogPlaces RemoveFrom(LogPlaces places) const;

 private:
  const std::vector<runtime::Partition*>& logs_;
  std::map<std::size_t, std::uint64_t> barriers_;  // by log; it is back once its barrier has passed
  std::set<PartitionId> partitions_;
  absl::Duration next_check_;  // monotonic
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_MISSING_LOGS_H_
