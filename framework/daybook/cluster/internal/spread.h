#ifndef DAYBOOK_CLUSTER_INTERNAL_SPREAD_H_
#define DAYBOOK_CLUSTER_INTERNAL_SPREAD_H_

#include <cstddef>
#include <optional>
#include <vector>

namespace daybook::cluster::internal {

// By partition, then by member: the cost of choosing that member. nullopt forbids it.
using SpreadCosts = std::vector<std::vector<std::optional<int>>>;

// Chooses `count` members for each partition, or all allowed ones if there are fewer. The members' loads are as even
// as possible, and among such choices the total cost is the lowest. Returns the members of each partition, ascending.
//
// Thread safety: a free function.
std::vector<std::vector<std::size_t>> Spread(const SpreadCosts& costs, std::size_t count);

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_SPREAD_H_
