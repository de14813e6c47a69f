#include "daybook/cluster/internal/placement.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/cluster/internal/spread.h"

namespace daybook::cluster::internal {
namespace {

constexpr int kCostOfCopying = 10000;
// Varies the members that share partitions, so that the load of a failed one goes to several others.
constexpr std::uint64_t kTieBreakers = 16;

class Planner {
 public:
  explicit Planner(const Shares& shares)
      : shares_(shares), keepers_(static_cast<std::size_t>(shares.begin()->second.partitions_size())) {
    for (const auto& [address, share] : shares) {
      members_.push_back({address, &share, MissingDuties(share, shares)});
      zones_.push_back(share.zone());
      copies_ = std::max<std::size_t>(copies_, share.copies());
    }
  }

  v1::Placement Plan(Moves moves, const std::set<std::size_t>& overdue) {
    ChooseKeepers(moves);
    SpreadCosts leading;
    for (std::size_t partition = 0; partition < keepers_.size(); ++partition) {
      const std::vector<std::size_t> able = AbleToLead(partition);
      if (overdue.contains(partition)) Repair(partition);
      KeepForLeader(partition, able, moves);
      KeepForDuties(partition, able, moves);
      leading.push_back(CostsOfLeading(partition, able));
    }
    const Choice leaders = Spread(leading, 1);

    v1::Placement plan;
    for (const Candidate& member : members_) plan.add_members(member.address);
    for (std::size_t partition = 0; partition < keepers_.size(); ++partition) {
      v1::Placement::Partition& placed = *plan.add_partitions();
      for (const std::size_t member : keepers_[partition]) placed.add_keepers(members_[member].address);
      if (!leaders[partition].empty()) placed.set_leader(members_[leaders[partition].front()].address);
      placed.set_epoch(LatestReplica(shares_, static_cast<int>(partition)).epoch());
    }
    return plan;
  }

 private:
  using Choice = std::vector<std::vector<std::size_t>>;  // the members of each partition

  struct Candidate {
    std::string address;
    const v1::Share* share;
    std::set<std::string> missing_duties;
  };

  const v1::Share::Partition& Held(std::size_t member, std::size_t partition) const {
    return members_[member].share->partitions(static_cast<int>(partition));
  }
  bool Keeps(std::size_t member, std::size_t partition) const {
    return absl::c_linear_search(keepers_[partition], member);
  }
  static std::ptrdiff_t LoadOf(std::size_t member, const Choice& choice) {
    return absl::c_count_if(choice, [&](const auto& members) { return absl::c_linear_search(members, member); });
  }
  bool IsNew(std::size_t member) const {
    return members_[member].share->is_new() ||
           absl::c_none_of(members_[member].share->partitions(),
                           [](const auto& held) { return held.is_wanted() || held.has_files(); });
  }

  int CostOfKeeping(std::size_t member, std::size_t partition) const {
    const v1::Share::Partition& held = Held(member, partition);
    if (held.has_files() && !held.is_damaged()) return held.is_wanted() ? 0 : 1;
    if (held.is_wanted()) return kCostOfCopying;
    const std::uint64_t hash = Hash64(absl::StrCat(members_[member].address, "/", partition));
    return kCostOfCopying + static_cast<int>(kTieBreakers + hash % kTieBreakers);
  }

  // Members that lack duties get replicas only if there are too few others. Until kAll, those that have replicas keep
  // their share, or an upgraded member with an empty disk would copy everything.
  Choice Balance(Moves moves) const {
    const auto missing = [](const Candidate& member) { return member.missing_duties.size(); };
    const std::size_t fewest = missing(*std::ranges::min_element(members_, {}, missing));
    std::map<std::size_t, std::vector<std::size_t>> tiers;
    for (std::size_t member = 0; member < members_.size(); ++member)
      tiers[moves == Moves::kAll || IsNew(member) ? missing(members_[member]) : fewest].push_back(member);
    Choice all(keepers_.size());
    for (const auto& [missing_duties, tier] : tiers) {
      SpreadCosts costs(all.size(), SpreadCosts::value_type(members_.size()));
      for (std::size_t partition = 0; partition < all.size(); ++partition) {
        for (const std::size_t member : tier) costs[partition][member] = CostOfKeeping(member, partition);
      }
      const Choice more = Spread(costs, copies_ - all.front().size(), zones_);
      for (std::size_t i = 0; i < all.size(); ++i) all[i].insert(all[i].end(), more[i].begin(), more[i].end());
    }
    return all;
  }

  void ChooseKeepers(Moves moves) {
    std::vector<std::size_t> new_members;
    for (std::size_t member = 0; member < members_.size(); ++member) {
      if (IsNew(member)) new_members.push_back(member);
      for (std::size_t partition = 0; partition < keepers_.size(); ++partition) {
        if (copies_ == 0 || Held(member, partition).is_wanted()) keepers_[partition].push_back(member);
      }
    }
    if (copies_ == 0 || (moves != Moves::kAll && new_members.empty())) return;
    Choice balanced = Balance(moves);
    const auto gains = [&](std::size_t member) { return LoadOf(member, balanced) > 0; };
    if (moves == Moves::kAll || absl::c_any_of(new_members, gains)) keepers_ = std::move(balanced);
  }

  // Adds keepers until enough of them have a replica, or room for one.
  void Repair(std::size_t partition) {
    std::vector<std::size_t>& keepers = keepers_[partition];
    const auto has_room = [&](std::size_t member) { return !Held(member, partition).lacks_room(); };
    const auto rank = [&](std::size_t member) {
      const v1::Share::Partition& held = Held(member, partition);
      const auto shares_zone = [&](std::size_t other) {
        return !zones_[other].empty() && zones_[other] == zones_[member];
      };
      return std::tuple(!held.has_files(), !held.is_wanted(), absl::c_count_if(keepers, shares_zone),
                        LoadOf(member, keepers_));
    };
    while (std::cmp_less(absl::c_count_if(keepers, has_room), copies_) && keepers.size() < members_.size()) {
      std::vector<std::size_t> others;
      for (std::size_t member = 0; member < members_.size(); ++member) {
        if (!Keeps(member, partition)) others.push_back(member);
      }
      keepers.push_back(std::ranges::min(others, {}, rank));
    }
  }

  std::vector<std::size_t> AbleToLead(std::size_t partition) const {
    const auto& required = LatestReplica(shares_, static_cast<int>(partition)).required();
    std::vector<std::size_t> able;
    for (std::size_t member = 0; member < members_.size(); ++member) {
      const auto is_covered = [&](const std::string& process) { return Covers(*members_[member].share, process); };
      if (absl::c_all_of(required, is_covered)) able.push_back(member);
    }
    return able;
  }

  // Adds a keeper if the partition would otherwise stay without a leader.
  void KeepForLeader(std::size_t partition, const std::vector<std::size_t>& able, Moves moves) {
    const auto is_complete = [&](std::size_t member) { return Held(member, partition).is_complete(); };
    if (able.empty() || absl::c_any_of(able, is_complete)) return;
    const std::size_t best = std::ranges::min(able, {}, [&](std::size_t member) {
      return std::tuple(!Held(member, partition).has_files(), !Keeps(member, partition),
                        members_[member].missing_duties.size(), LoadOf(member, keepers_));
    });
    const bool is_allowed = moves >= Moves::kForLeaders || Held(best, partition).has_files();
    if (is_allowed && !Keeps(best, partition)) keepers_[partition].push_back(best);
  }

  // Adds a keeper if the holders lack a duty that another member has. A duty that has never run on the partition is
  // usually being rolled out, and will reach the holders soon.
  void KeepForDuties(std::size_t partition, const std::vector<std::size_t>& able, Moves moves) {
    std::vector<std::size_t> holders = able;
    std::erase_if(holders, [&](std::size_t member) { return !Held(member, partition).is_complete(); });
    if (holders.empty()) return;
    const auto rank = [&](std::size_t member) {
      return std::tuple(members_[member].missing_duties.size(), !Held(member, partition).has_files(),
                        !Keeps(member, partition), LoadOf(member, keepers_));
    };
    const std::size_t best = std::ranges::min(able, {}, rank);
    const std::set<std::string>& missing = members_[std::ranges::min(holders, {}, rank)].missing_duties;
    if (Keeps(best, partition) || members_[best].missing_duties.size() == missing.size()) return;
    const auto is_due = [&](const std::string& duty) {
      if (!Concerns(duty, static_cast<int>(partition)) || members_[best].missing_duties.contains(duty)) return false;
      const v1::Share::Partition& held = Held(best, partition);
      return held.has_files() ||
             moves >= (absl::c_linear_search(held.started(), duty) ? Moves::kForLeaders : Moves::kForDuties);
    };
    if (absl::c_any_of(missing, is_due)) keepers_[partition].push_back(best);
  }

  // Returns how much of the partition's stalled work the member cannot do, and whether it should not take the partition
  // merely to even out the load.
  std::pair<std::ptrdiff_t, bool> RankByProgress(std::size_t member, std::size_t partition) const {
    const v1::Share& share = *members_[member].share;
    if (Held(member, partition).is_leader()) return {Held(member, partition).stalled_size(), false};
    std::set<std::string> stalled;
    for (std::size_t other = 0; other < members_.size(); ++other)
      stalled.insert(Held(other, partition).stalled().begin(), Held(other, partition).stalled().end());
    const auto is_unable = [&](const std::string& work) { return !absl::c_linear_search(share.able(), work); };
    const auto has_stalled = [](const v1::Share::Partition& held) { return !held.stalled().empty(); };
    return {absl::c_count_if(stalled, is_unable), !stalled.empty() || absl::c_any_of(share.partitions(), has_stalled)};
  }

  SpreadCosts::value_type CostsOfLeading(std::size_t partition, std::vector<std::size_t> able) const {
    SpreadCosts::value_type costs(members_.size());
    std::erase_if(able, [&](std::size_t member) { return !Held(member, partition).is_complete(); });
    if (able.empty()) return costs;
    const auto rank = [&](std::size_t member) {
      const v1::Share::Partition& held = Held(member, partition);
      const auto [undone, is_avoided] = RankByProgress(member, partition);
      return std::tuple(held.is_damaged(), members_[member].missing_duties.size(),
                        members_[member].share->stopped_size(), undone, held.is_replaying(), !Keeps(member, partition),
                        is_avoided);
    };
    const auto best = rank(std::ranges::min(able, {}, rank));
    for (const std::size_t member : able) {
      if (rank(member) == best) costs[member] = Held(member, partition).is_leader() ? 0 : 1;
    }
    return costs;
  }

  const Shares& shares_;
  std::vector<Candidate> members_;
  std::vector<std::string> zones_;  // by member
  std::size_t copies_ = 0;          // 0 = every member keeps everything
  Choice keepers_;
};

}  // namespace

v1::Placement Place(const Shares& members, Moves moves, const std::set<std::size_t>& overdue) {
  return Planner(members).Plan(moves, overdue);
}

}  // namespace daybook::cluster::internal
