#ifndef DAYBOOK_CLUSTER_INTERNAL_REDUNDANCY_H_
#define DAYBOOK_CLUSTER_INTERNAL_REDUNDANCY_H_

#include <atomic>
#include <cstddef>
#include <string>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/cluster/internal/duties.h"

namespace daybook::cluster::internal {

// Returns how many sound replicas each partition needs. A full cluster needs none unless its journal expires.
inline std::size_t ReplicasNeeded(const InstanceOptions& options) {
  return options.copies == 0 && options.retention != absl::InfiniteDuration() ? 2 : options.copies;
}

// Times each partition in `own` that has fewer than `wanted` sound replicas among `all`, which includes `own`. The
// earliest time that a member reports counts, so no restart resets it.
void NoteShortages(const Shares& all, std::size_t wanted, Timestamp now, v1::Share& own);

// Decides whether a starting instance has its share of the replicas, so that a rollout waits until they exist.
//
// An instance that still has all its files needs only those. Any other must get what the plan gives it. A file lists
// the share, because after a restart a part of it would look like the whole.
//
// Thread safety: one thread at a time.
// Invariant: once an instance has its share, nothing that happens to any replica changes the result.
class ShareGate {
 public:
  // With an empty path, nothing is read or written.
  explicit ShareGate(std::string file) : file_(std::move(file)) {}
  // Call it before a replica is created. Returns whether the instance must be given a share.
  absl::StatusOr<bool> Open(const v1::Share& own);
  // `all` includes `own`. kUnavailable, reason REPLICAS_MISSING, names the partitions that it waits for.
  absl::Status Check(const v1::Share& own, const Shares& all, Heard heard);

 private:
  void Record(const v1::Share& own);
  bool WaitsFor(int partition, const v1::Share& own, const Shares& all, Heard heard) const;

  const std::string file_;
  std::string recorded_;  // the file's text
  bool is_filling_ = false;
  bool has_share_ = false;
  std::atomic<bool> is_writing_ = false;
  std::jthread writer_;  // a hanging disk must not block the caller
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_REDUNDANCY_H_
