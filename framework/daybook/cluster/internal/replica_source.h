#ifndef DAYBOOK_CLUSTER_INTERNAL_REPLICA_SOURCE_H_
#define DAYBOOK_CLUSTER_INTERNAL_REPLICA_SOURCE_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/cluster/internal/copier.h"
#include "daybook/cluster/internal/instance.h"

namespace daybook::cluster::internal {

// Returns whether a store's error means that its files are damaged.
bool IsDamage(const absl::Status& error);

// Provides the data of new replicas: a peer's files if possible, and otherwise the journal. It copies one partition at
// a time, and keeps the disk from filling up.
//
// Thread safety: any thread, but one at a time for each partition. Everything given must be usable during the calls.
class ReplicaSource {
 public:
  // So many calls of Fetch may fail to copy before it reads the journal.
  static constexpr int kCopyFailuresMax = 3;

  struct Holders {
    std::function<CopySources(PartitionId)> find;
    // Is told that this holder has sent a damaged copy. May be empty.
    std::function<void(const std::string& address, PartitionId)> on_damage = {};
  };

  ReplicaSource(const InstanceOptions& options, bus::Bus& bus, Holders holders)
      : options_(options), bus_(bus), holders_(std::move(holders)) {}

  // As MovableReplicaOptions::fetch. kResourceExhausted: the disk is too full. `damaged_end` is set if the result
  // replaces a replica, and is a position that the log has reached.
  absl::Status Fetch(PartitionId partition, std::optional<Position> damaged_end, const std::function<bool()>& is_over);
  // As MovableReplicaOptions::check_room. After an error, Fetch waits until there is more room than this attempt had.
  absl::Status CheckRoomLeft(PartitionId partition);

 private:
  struct Attempts {
    int failures = 0;                                        // of copies, in a row
    std::uint64_t bytes_needed = 0;                          // beyond the reserve
    std::uint64_t bytes_free = 0;                            // before the last attempt
    bool has_expired = false;                                // the journal lacks its first records
    std::map<std::string, absl::Duration> distrusted_until;  // the holders that have sent a damaged copy
  };

  Attempts& AttemptsAt(PartitionId partition) ABSL_LOCKS_EXCLUDED(mu_);
  std::uint64_t FreeBytes() const;
  absl::Status CheckRoom(std::uint64_t bytes) const;
  // kAborted: this instance or a holder is busy with another copy. kNotFound: no peer offers the files.
  absl::Status CopyFromAny(PartitionId partition, const std::function<bool()>& is_over);
  absl::Status CopyFrom(const forwarding::FolderCopyOptions& request, PartitionId partition,
                        const std::function<bool()>& is_over);
  absl::Status CheckCanReplay(PartitionId partition, const absl::Status& copied);
  // Builds the replacement of a damaged replica from the journal.
  absl::Status Replay(PartitionId partition, Position known_end, const std::string& folder,
                      const std::function<bool()>& is_over);

  const InstanceOptions& options_;
  bus::Bus& bus_;
  const Holders holders_;
  std::atomic<bool> is_copying_ = false;
  absl::Mutex mu_;
  std::map<PartitionId, Attempts> attempts_ ABSL_GUARDED_BY(mu_);  // each entry belongs to its partition's thread
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_REPLICA_SOURCE_H_
