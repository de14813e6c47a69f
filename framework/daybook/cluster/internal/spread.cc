#include "daybook/cluster/internal/spread.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace daybook::cluster::internal {
namespace {

// A minimum-cost flow, built from shortest paths. A path gives a partition to a member, which may pass one of its own
// partitions on to another member, and so on. Only the last member's load grows. No step may make the zones of its
// partition less even.
class Spreading {
 public:
  Spreading(const SpreadCosts& costs, const std::vector<std::string>& zones)
      : costs_(costs), chosen_(costs.size()), loads_(costs.front().size()) {
    for (std::size_t member = 0; member < loads_.size(); ++member) {
      const bool has_zone = member < zones.size() && !zones[member].empty();
      zones_.push_back(has_zone ? static_cast<std::size_t>(std::ranges::find(zones, zones[member]) - zones.begin())
                                : member);
    }
  }

  void AddMemberTo(std::size_t partition) {
    const std::vector<Hop> hops = FindPaths(partition);
    const auto rank = [&](std::size_t member) { return std::pair(loads_[member], hops[member].cost); };
    std::optional<std::size_t> last;
    for (std::size_t member = 0; member < hops.size(); ++member) {
      if (hops[member].cost != kUnreached && (!last || rank(member) < rank(*last))) last = member;
    }
    if (last) ++loads_[*last];
    for (; last; last = hops[*last].from) {
      std::vector<std::size_t>& members = chosen_[hops[*last].partition];
      std::erase(members, hops[*last].from);
      members.insert(std::ranges::lower_bound(members, *last), *last);
    }
  }

  const std::vector<std::vector<std::size_t>>& chosen() const { return chosen_; }

 private:
  static constexpr int kUnreached = std::numeric_limits<int>::max();

  // The last step of the cheapest path to a member.
  struct Hop {
    int cost = kUnreached;
    std::size_t partition = 0;
    std::optional<std::size_t> from;  // the member that gives it up
  };

  bool IsChosen(std::size_t partition, std::size_t member) const {
    return std::ranges::binary_search(chosen_[partition], member);
  }

  std::ptrdiff_t ChosenInZoneOf(std::size_t partition, std::size_t member) const {
    return std::ranges::count(chosen_[partition], zones_[member], [&](std::size_t other) { return zones_[other]; });
  }

  bool KeepsZonesEven(const Hop& offer, std::size_t member) const {
    const std::size_t partition = offer.partition;
    const std::ptrdiff_t there = ChosenInZoneOf(partition, member);
    if (there == 0) return true;
    if (offer.from) return zones_[*offer.from] == zones_[member] || there < ChosenInZoneOf(partition, *offer.from);
    for (std::size_t other = 0; other < zones_.size(); ++other) {
      if (costs_[partition][other] && !IsChosen(partition, other) && ChosenInZoneOf(partition, other) < there)
        return false;
    }
    return true;
  }

  // Offers a partition to the members that lack it. Returns whether that shortens a path.
  bool Offer(const Hop& offer, std::vector<Hop>& hops) const {
    bool is_shorter = false;
    for (std::size_t member = 0; member < hops.size(); ++member) {
      const std::optional<int>& cost = costs_[offer.partition][member];
      if (!cost || offer.cost + *cost >= hops[member].cost) continue;
      if (IsChosen(offer.partition, member) || !KeepsZonesEven(offer, member)) continue;
      hops[member] = {offer.cost + *cost, offer.partition, offer.from};
      is_shorter = true;
    }
    return is_shorter;
  }

  // Bellman-Ford. The choice so far is optimal, so no cycle has a negative cost.
  std::vector<Hop> FindPaths(std::size_t first) const {
    std::vector<Hop> hops(loads_.size());
    for (bool is_shorter = Offer({0, first, std::nullopt}, hops); std::exchange(is_shorter, false);) {
      for (std::size_t partition = 0; partition < chosen_.size(); ++partition) {
        for (const std::size_t member : chosen_[partition]) {
          if (hops[member].cost == kUnreached) continue;
          if (Offer({hops[member].cost - costs_[partition][member].value_or(0), partition, member}, hops))
            is_shorter = true;
        }
      }
    }
    return hops;
  }

  const SpreadCosts& costs_;
  std::vector<std::vector<std::size_t>> chosen_;
  std::vector<std::size_t> loads_;
  std::vector<std::size_t> zones_;  // by member: the first member of its zone
};

}  // namespace

std::vector<std::vector<std::size_t>> Spread(const SpreadCosts& costs, std::size_t count,
                                             const std::vector<std::string>& zones) {
  if (costs.empty()) return {};
  Spreading spreading(costs, zones);
  for (std::size_t partition = 0; partition < costs.size(); ++partition) {
    for (std::size_t i = 0; i < std::min(count, costs[partition].size()); ++i) spreading.AddMemberTo(partition);
  }
  return spreading.chosen();
}

}  // namespace daybook::cluster::internal
