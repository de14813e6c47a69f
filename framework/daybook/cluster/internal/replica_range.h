#ifndef DAYBOOK_CLUSTER_INTERNAL_REPLICA_RANGE_H_
#define DAYBOOK_CLUSTER_INTERNAL_REPLICA_RANGE_H_

#include <cstddef>

#include "daybook/core/strong.h"

namespace daybook::cluster {

// Partitions that follow each other: from `begin` to the one before `end`.
struct PartitionRange {
  std::size_t begin = 0;
  std::size_t end = 0;

  bool Has(PartitionId partition) const { return partition.value() >= begin && partition.value() < end; }
  friend bool operator==(const PartitionRange&, const PartitionRange&) = default;
};

// What Kafka's range assignment gives to the member at `place` among so many.
PartitionRange AssignedTo(std::size_t place, std::size_t members, std::size_t partitions);

// Returns the partitions that an instance replicates, given those that it leads. They include the partitions that it
// would lead if any `copies` - 1 other instances failed. Each partition thus has at least `copies` replicas, and its
// next leader either holds one or led nothing before. With fewer instances, each replicates all partitions.
//
//   const PartitionRange kept = ReplicaRangeFor({4, 8}, 16, 2);   // 0 to 10, of four instances
//
// It needs no knowledge of the others, and covers all numbers of instances with which it would decide these.
//
// Thread safety: free functions.
PartitionRange ReplicaRangeFor(const PartitionRange& decided, std::size_t partitions, std::size_t copies);

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_REPLICA_RANGE_H_
