#ifndef DAYBOOK_CLUSTER_INTERNAL_REPLICA_CHECKS_H_
#define DAYBOOK_CLUSTER_INTERNAL_REPLICA_CHECKS_H_

#include <atomic>
#include <functional>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/cluster/internal/hosted_partition.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/core/strong.h"

namespace daybook::cluster::internal {

// Runs InstanceOptions::check_replica on each local replica until it has passed once.
//
// Thread safety: Start and Stop from one thread; everything else from any thread.
class ReplicaChecks {
 public:
  // `on_conflict` gets the final errors. With an empty `check`, every partition has passed.
  ReplicaChecks(ReplicaCheck check, std::function<void(const absl::Status&)> on_conflict);

  // Has checked the present replicas once when it returns. The partitions must stay valid until Stop.
  void Start(std::vector<HostedPartition*> partitions);
  void Stop();

  bool HasPassed(PartitionId partition) const ABSL_LOCKS_EXCLUDED(mu_);
  // Returns the error of the last attempt.
  absl::Status health() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  void CheckAll() ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status CatchUp(HostedPartition& partition) const;

  const ReplicaCheck check_;
  const std::function<void(const absl::Status&)> on_conflict_;
  std::vector<HostedPartition*> partitions_;  // constant after Start
  std::atomic<bool> is_over_ = false;         // after a conflict or Stop

  mutable absl::Mutex mu_;
  std::vector<PartitionId> passed_ ABSL_GUARDED_BY(mu_);
  absl::Status health_ ABSL_GUARDED_BY(mu_);
  std::optional<daybook::internal::PeriodicTask> task_;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_REPLICA_CHECKS_H_
