#ifndef DAYBOOK_CLUSTER_INTERNAL_SPREAD_H_
#define DAYBOOK_CLUSTER_INTERNAL_SPREAD_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace daybook::cluster::internal {

// By partition, then by member: the cost of choosing that member. nullopt forbids it.
using SpreadCosts = std::vector<std::vector<std::optional<int>>>;

// Chooses `count` members for each partition, or all allowed ones if there are fewer. Its goals, by priority:
//   1. Each partition's members cover as many zones as possible, as evenly as possible.
//   2. The members' loads are as even as possible.
//   3. The total cost is the lowest.
// `zones` is by member; one whose entry is empty or missing has a zone of its own. Returns the members of each
// partition, ascending.
//
// Thread safety: a free function.
std::vector<std::vector<std::size_t>> Spread(const SpreadCosts& costs, std::size_t count,
                                             const std::vector<std::string>& zones = {});

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_SPREAD_H_
