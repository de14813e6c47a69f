#ifndef DAYBOOK_CLUSTER_INTERNAL_COPY_RANGE_H_
#define DAYBOOK_CLUSTER_INTERNAL_COPY_RANGE_H_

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

// Of which partitions an instance keeps a copy, given those that it decides: also of those that it would decide if any
// `copies` - 1 other instances were gone. So there are `copies` of each partition, or a few more, and any of these
// losses hands it to an instance that has one, or to one that had nothing to decide. With fewer instances, each has
// all.
//
//   const PartitionRange kept = CopiesFor({4, 8}, 16, 2);   // 0 to 10, of four instances
//
// It needs no knowledge of the others, and covers all numbers of instances with which it would decide these.
//
// Thread safety: free functions.
PartitionRange CopiesFor(const PartitionRange& decided, std::size_t partitions, std::size_t copies);

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_COPY_RANGE_H_
