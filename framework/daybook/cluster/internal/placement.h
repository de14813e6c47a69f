#ifndef DAYBOOK_CLUSTER_INTERNAL_PLACEMENT_H_
#define DAYBOOK_CLUSTER_INTERNAL_PLACEMENT_H_

#include <cstddef>
#include <cstdint>
#include <set>

#include "daybook/cluster/internal/duties.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::cluster::internal {

// Which replicas may be created. Each value includes those before it.
enum class Moves : std::uint8_t {
  kForNewMembers,  // the share of a member that has nothing
  kForLeaders,     // one for each partition that no member can lead, or whose holders lack a started role
  kForDuties,      // one for each partition whose holders lack any duty that another member has
  kAll,
};

// Decides which members keep and lead each partition. It continues from what they report, so it needs no stored state.
// Precondition: there is a member, and all have the same number of partitions.
//
// Thread safety: a free function.
// Invariants:
//   1. A leader has a complete replica, and every process manager that the partition requires.
//   2. With kAll, the loads of members with equal duties differ by at most one, and as few replicas as possible move.
//      Spreading each partition over the zones takes precedence.
//   3. A partition that is `overdue` gets the replicas that it lacks, whatever `moves` is.
//   4. Stalled work moves a partition only to a holder that reports that it can do this work.
v1::Placement Place(const Shares& members, Moves moves, const std::set<std::size_t>& overdue = {});

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_PLACEMENT_H_
