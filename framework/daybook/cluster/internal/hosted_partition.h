#ifndef DAYBOOK_CLUSTER_INTERNAL_HOSTED_PARTITION_H_
#define DAYBOOK_CLUSTER_INTERNAL_HOSTED_PARTITION_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/membership.h"
#include "daybook/cluster/internal/follower.h"
#include "daybook/cluster/internal/journal_rules.h"
#include "daybook/core/strong.h"
#include "daybook/forwarding/internal/replica_state.h"
#include "daybook/runtime/internal/forwarding_partition.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::cluster {

// What an instance knows of a partition.
struct PartitionState {
  PartitionId partition;
  bool is_leader = false;
  Term term;
  FollowerStats copy;
  Position position;  // where the log ends here
  absl::Status health;
  forwarding::ReplicaState::Kind kind = forwarding::ReplicaState::Kind::kKept;  // kNone: `copy` describes a new replica
  absl::Status damage = {};  // OK, or why the local replica does not count until it has been replaced
};

// A partition on an instance: a Replica, or a MovableReplica, which has one at times.
//
// Thread safety: every method from any thread.
class HostedPartition : public runtime::SharedPartition {
 public:
  // Where this instance takes commands from the others. Before Assign.
  virtual void Announce(std::string address) = 0;
  // The group proposes this instance as the leader, or another one.
  virtual void Assign(bus::Generation generation) = 0;
  virtual void Unassign() = 0;

  // For executors. It stays while leaders and replicas come and go.
  virtual runtime::Partition& partition() = 0;
  // Returns the local replica, or null if it is missing or incomplete. The pointer keeps it open.
  virtual std::shared_ptr<store::EventStore> copy() = 0;
  virtual PartitionState state() const = 0;
  // OK, or why this instance cannot be the leader again before a restart.
  virtual absl::Status health() const = 0;

  virtual void Stop(absl::Duration grace) = 0;
  // Ends this instance's term without waiting for a successor, and begins no other. The replica stays, and continues to
  // follow the journal. health() is `why` from then on.
  virtual void Fence(const absl::Status& /*why*/) { Unassign(); }
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_HOSTED_PARTITION_H_
