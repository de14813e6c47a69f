#ifndef DAYBOOK_CLUSTER_INTERNAL_INSTANCE_ACCESS_H_
#define DAYBOOK_CLUSTER_INTERNAL_INSTANCE_ACCESS_H_

#include <memory>

#include "daybook/cluster/internal/instance.h"
#include "daybook/runtime/internal/leader_work.h"

namespace daybook::cluster::internal {

// What the framework needs of an instance, beyond its public methods. Thread safety: as Instance.
struct InstanceAccess {
  // As Peers::CheckProtocols.
  static absl::Status CheckProtocols(const Instance& instance);
  // As ProgressWatch::Watch. The result may outlive the instance.
  static std::shared_ptr<void> Watch(Instance& instance, runtime::internal::LeaderWork work);
  // As ReplicaGuard::needs_restart.
  static bool NeedsRestart(const Instance& instance);
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_INSTANCE_ACCESS_H_
