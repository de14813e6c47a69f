#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_REPORT_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_REPORT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/core/timestamp.h"
#include "daybook/forwarding/internal/replica_state.h"

namespace daybook::topics {

// The states of another instance's replicas by partition, or the reason why it does not respond.
using PeerReplicas = absl::StatusOr<std::vector<forwarding::ReplicaState>>;

// What an instance knows of its cluster.
struct ClusterView {
  std::string address;  // where the others reach it
  absl::Status health;  // as cluster::Instance::health
  std::vector<cluster::PartitionState> partitions;
  std::map<std::string, PeerReplicas> others;  // by address; those that have not been asked yet are missing
  absl::Status topic_health = {};              // as in cluster::Instance
  std::size_t unused_partitions = 0;           // partitions added to the topic that the journal does not use
  std::map<std::string, Timestamp> lost = {};  // the instances that stopped responding in the last hour, and when
  absl::Status isolation = {};                 // as in cluster::Instance
  std::vector<std::string> isolated_peers = {};
  std::string disagreement = {};    // as in cluster::Instance
  absl::Status move_error = {};     // as in cluster::Instance
  std::size_t wanted_replicas = 0;  // --copies
  cluster::StalledWork stalled = {};
  cluster::ReplicaShortage shortage = {};
  absl::Status currency = {};                     // the first error of cluster::Instance::CheckCurrent
  std::map<std::string, std::string> zones = {};  // by address
};

// The same for operators.
struct ClusterReport {
  struct Partition {
    std::uint64_t lag = 0;           // records of the journal that this replica lacks
    std::uint64_t void_records = 0;  // of all kinds
    bool has_leader = false;         // that answers
    std::string state;               // one sentence
    std::size_t copies = 0;          // that are sound, here and on the other instances that are known
  };

  bool is_well = true;
  std::string summary;                // that all is well; or what is wrong, and what to do
  std::vector<Partition> partitions;  // by their numbers
};

// Thread safety: a free function.
ClusterReport ReportOn(const ClusterView& view);

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_REPORT_H_
