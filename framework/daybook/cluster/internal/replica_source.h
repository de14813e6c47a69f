#ifndef DAYBOOK_CLUSTER_INTERNAL_REPLICA_SOURCE_H_
#define DAYBOOK_CLUSTER_INTERNAL_REPLICA_SOURCE_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/cluster/instance.h"
#include "daybook/cluster/internal/known_terms.h"
#include "daybook/cluster/internal/peers.h"

namespace daybook::cluster::internal {

// Provides the data of new replicas: a peer's files if possible, and otherwise the journal. It copies one partition at
// a time, and keeps the disk from filling up.
//
// Thread safety: any thread, but one at a time for each partition. Everything given must be usable during the calls.
class ReplicaSource {
 public:
  ReplicaSource(const InstanceOptions& options, bus::Bus& bus, const Peers& peers, const KnownTerms& terms)
      : options_(options), bus_(bus), peers_(peers), terms_(terms) {}

  // As MovingCopyOptions::fetch. kResourceExhausted: the disk is too full.
  absl::Status Fetch(PartitionId partition, const std::function<bool()>& is_over);
  // As MovingCopyOptions::check_room. After an error, Fetch waits until there is more room than this attempt had.
  absl::Status CheckRoomLeft(PartitionId partition);

 private:
  struct Attempts {
    int failures = 0;                // of copies, in a row
    std::uint64_t bytes_needed = 0;  // beyond the reserve
    std::uint64_t bytes_free = 0;    // before the last attempt
    bool has_expired = false;        // the journal lacks its first records
  };

  Attempts& AttemptsAt(PartitionId partition) ABSL_LOCKS_EXCLUDED(mu_);
  std::uint64_t FreeBytes() const;
  absl::Status CheckRoom(std::uint64_t bytes) const;
  std::vector<std::string> HoldersOf(PartitionId partition) const;
  // kAborted: this instance or a holder is busy with another copy. kNotFound: no peer offers the files.
  absl::Status CopyFromAny(PartitionId partition, const std::function<bool()>& is_over);
  absl::Status CopyFrom(const std::string& address, PartitionId partition, const std::function<bool()>& is_over);
  absl::Status CheckCanReplay(PartitionId partition, const absl::Status& copied);

  const InstanceOptions& options_;
  bus::Bus& bus_;
  const Peers& peers_;
  const KnownTerms& terms_;
  std::atomic<bool> is_copying_ = false;
  absl::Mutex mu_;
  std::map<PartitionId, Attempts> attempts_ ABSL_GUARDED_BY(mu_);  // each entry belongs to its partition's thread
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_REPLICA_SOURCE_H_
