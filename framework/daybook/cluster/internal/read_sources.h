#ifndef DAYBOOK_CLUSTER_INTERNAL_READ_SOURCES_H_
#define DAYBOOK_CLUSTER_INTERNAL_READ_SOURCES_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/cluster/internal/journal_watch.h"
#include "daybook/cluster/internal/peer_logs.h"
#include "daybook/cluster/internal/peers.h"

namespace daybook::cluster::internal {

// Chooses the replica from which this instance reads each partition, and collects evidence that it is up to date.
//
// Thread safety: every method from any thread.
// Invariant: a partition is current only if that replica has reached an end that the brokers have reported recently.
class ReadSources {
 public:
  // Everything that it refers to outlives it.
  struct Options {
    std::string address;
    absl::Duration evidence_lifetime;
    const Peers& peers;
    const JournalWatch& journal;
    std::function<std::vector<PartitionState>()> partitions;
    PeerLogs* logs = nullptr;  // null if the instance keeps every partition
  };

  explicit ReadSources(Options options);

  // As in Instance.
  absl::Status CheckCurrent(PartitionId partition) const ABSL_LOCKS_EXCLUDED(mu_);
  // Fails with the reason INSTANCE_ISOLATED while the instance has lost Kafka and all peers, and lacks a partition.
  absl::Status isolation() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  struct Evidence {
    absl::Duration current_at = MonotonicNow();  // a replica catches up before it is used
    JournalWatch::SeenEnd awaited;
  };

  void Update() ABSL_LOCKS_EXCLUDED(mu_);
  // Returns the next offset of the chosen peer's replica, or -1.
  std::int64_t ChoosePeer(const PartitionState& known, const PeerStates& peers) const;

  const Options options_;
  mutable absl::Mutex mu_;
  std::vector<Evidence> evidence_ ABSL_GUARDED_BY(mu_);  // by partition
  bool is_alone_ ABSL_GUARDED_BY(mu_) = false;
  bool lacks_partition_ ABSL_GUARDED_BY(mu_) = false;
  daybook::internal::PeriodicTask task_;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_READ_SOURCES_H_
