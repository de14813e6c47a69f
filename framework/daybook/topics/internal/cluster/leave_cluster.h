#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_LEAVE_CLUSTER_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_LEAVE_CLUSTER_H_

#include "absl/status/status.h"
#include "daybook/topics/internal/cluster/replica_folders.h"
#include "daybook/topics/internal/cluster/uncut_replicas.h"

namespace daybook::topics::internal {

// Turns a cluster's replica into the directory of a service that runs alone. It can never rejoin, and its next start
// begins a new timeline, because the cluster may have acknowledged events that it lacks. Does nothing to a directory
// that is in no cluster. If it is interrupted, call it again.
//
// Thread safety: a free function. Errors, after which nothing has changed:
//   kNotFound            the directory has no log
//   kFailedPrecondition  it has another number of partitions, lacks some, is possibly inconsistent, or is in use
absl::Status LeaveCluster(const ReplicaFoldersOptions& directory, UncutReplicas uncut = UncutReplicas::kRefuse);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_LEAVE_CLUSTER_H_
