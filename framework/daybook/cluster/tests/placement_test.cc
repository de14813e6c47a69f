// The plan, with members that carry it out at once.

#include "daybook/cluster/internal/placement.h"

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "daybook/cluster/internal/progress_watch.h"
#include "daybook/cluster/internal/redundancy.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace daybook::cluster::placement_test {
namespace {

using internal::Moves;
using ::testing::Each;
using ::testing::ElementsAre;

struct PlannedCluster {
  v1::Share& Add(const std::string& address) {
    v1::Share& share = members[address];
    share.set_copies(static_cast<std::uint32_t>(copies));
    for (int i = 0; i < partitions; ++i) share.add_partitions();
    return share;
  }
  // Returns how many replicas were created.
  int Apply(Moves moves, const std::set<std::size_t>& overdue = {}) {
    int created = 0;
    for (int round = 0; round < 2; ++round) {  // replicas, then their leaders
      const v1::Placement plan = internal::Place(members, moves, overdue);
      for (auto& [address, share] : members) {
        for (int i = 0; i < partitions; ++i) {
          v1::Share::Partition& held = *share.mutable_partitions(i);
          held.set_is_leader(plan.partitions(i).leader() == address);
          EXPECT_TRUE(held.is_complete() || !held.is_leader());
          held.set_is_wanted(absl::c_linear_search(plan.partitions(i).keepers(), address));
          if (held.is_wanted() && !held.has_files()) ++created;
          held.set_has_files(held.is_wanted());
          held.set_is_complete(held.is_wanted());
        }
        internal::NoteStartedRoles(internal::Shares(members), share);
      }
    }
    return created;
  }
  int GrowTo(int count) {
    while (std::ssize(members) < count) Add(absl::StrCat(members.size()));
    return Apply(Moves::kForNewMembers);
  }
  std::vector<int> Count(bool (v1::Share::Partition::*is_so)() const) const {
    std::vector<int> counts;
    for (const auto& [address, share] : members)
      counts.push_back(static_cast<int>(absl::c_count_if(share.partitions(), std::mem_fn(is_so))));
    return counts;
  }
  std::vector<int> kept() const { return Count(&v1::Share::Partition::has_files); }
  std::vector<int> led() const { return Count(&v1::Share::Partition::is_leader); }

  int partitions = 12;
  int copies = 2;
  internal::Shares members = {};
};

void ExpectEven(const std::vector<int>& counts, int sum) {
  EXPECT_EQ(absl::c_accumulate(counts, 0), sum);
  EXPECT_LE(std::ranges::max(counts) - std::ranges::min(counts), 1) << ::testing::PrintToString(counts);
}

TEST(ReplicaPlanTest, EachZoneHasEveryPartition) {
  PlannedCluster cluster;
  for (const std::string name : {"a1", "a2", "b1", "b2"}) {
    cluster.Add(name).set_zone(name.substr(0, 1));
    cluster.Apply(Moves::kForNewMembers);
  }
  cluster.members.erase("a1");
  cluster.members.erase("a2");
  EXPECT_EQ(cluster.Apply(Moves::kForLeaders), 0);
  EXPECT_THAT(cluster.led(), ElementsAre(6, 6));
}

TEST(ReplicaPlanTest, AShortageOutlivesRestartsAndIsRepairedWithoutARebalancing) {
  PlannedCluster cluster = {3};
  cluster.GrowTo(3);
  cluster.members.erase("2");
  const auto observe = [&](const std::string& name, std::int64_t now_us) {
    v1::Share& own = cluster.members[name];
    for (auto& held : *own.mutable_partitions()) held.clear_short_since_us();  // as after a restart
    internal::NoteShortages(internal::Shares(cluster.members), 2, Timestamp::FromMicros(now_us), own);
    return std::ranges::count(own.partitions(), 1, &v1::Share::Partition::short_since_us);
  };
  EXPECT_EQ(observe("0", 1), 2);
  EXPECT_EQ(observe("1", 2), 2);
  EXPECT_EQ(observe("0", 3), 2);
  EXPECT_EQ(cluster.Apply(Moves::kForNewMembers), 0);
  EXPECT_EQ(cluster.Apply(Moves::kForNewMembers, {0, 1, 2}), 2);
  EXPECT_EQ(observe("0", 4), 0);
}

TEST(ReplicaPlanTest, ADamagedReplicaLeadsOnlyIfItIsTheLast) {
  PlannedCluster cluster = {2};
  cluster.GrowTo(2);
  for (auto& held : *cluster.members["0"].mutable_partitions()) held.set_is_damaged(true);
  cluster.Apply(Moves::kAll);
  EXPECT_THAT(cluster.led(), ElementsAre(0, 2));
  cluster.members.erase("1");
  cluster.Apply(Moves::kAll);
  EXPECT_THAT(cluster.led(), ElementsAre(2));
}

TEST(StallRecordTest, OnlyWorkThatDoesNotAdvanceStallsAndEachRelapseDoublesTheProbation) {
  constexpr auto kNoProbe = internal::StallRecord::Probe::kNone;
  const absl::Duration session = absl::Seconds(6);
  internal::StallRecord record(session);
  for (std::uint64_t done = 0; done <= 9; ++done) record.ObserveAsLeader({done, true}, kNoProbe, session);
  EXPECT_FALSE(record.has_stalled());
  for (const int probation : {10, 20, 40}) {
    record.ObserveAsLeader({9, true}, kNoProbe, 2 * session);
    int sessions = 0;
    for (; record.has_stalled(); ++sessions) record.ObserveAsFollower(kNoProbe, session);
    EXPECT_EQ(sessions, probation);
  }
}

TEST(ReplicaPlanTest, EveryShapeIsEvenAndOnlyTheNewMemberCopies) {
  for (const int partitions : {1, 2, 5, 12, 16, 33}) {
    for (const int copies : {2, 3}) {
      PlannedCluster cluster = {partitions, copies};
      for (int count = 1; count <= 10; ++count) {
        SCOPED_TRACE(absl::StrCat(partitions, " partitions, ", copies, " copies, ", count, " members"));
        const int created = cluster.GrowTo(count);
        EXPECT_EQ(created, cluster.kept().back());
        ExpectEven(cluster.kept(), partitions * std::min(copies, count));
        ExpectEven(cluster.led(), partitions);
        EXPECT_EQ(cluster.Apply(Moves::kAll), 0);
      }
    }
  }
}

TEST(ReplicaPlanTest, HoldersTakeOverAndOnlyLostReplicasAreReplacedLater) {
  PlannedCluster cluster;
  cluster.GrowTo(6);
  cluster.members.erase("2");
  EXPECT_EQ(cluster.Apply(Moves::kForLeaders), 0);
  EXPECT_EQ(absl::c_accumulate(cluster.led(), 0), 12);
  EXPECT_EQ(cluster.Apply(Moves::kAll), 4);
  ExpectEven(cluster.kept(), 24);
}

TEST(ReplicaPlanTest, APartitionWithoutHoldersWaitsAndThenGetsOneReplica) {
  PlannedCluster cluster;
  cluster.GrowTo(3);
  cluster.members.erase("0");
  cluster.members.erase("1");
  EXPECT_EQ(cluster.Apply(Moves::kForNewMembers), 0);
  EXPECT_EQ(cluster.Apply(Moves::kForLeaders), 4);
  EXPECT_THAT(cluster.led(), ElementsAre(12));
}

TEST(ReplicaPlanTest, TheHighestNumberOfCopiesApplies) {
  PlannedCluster cluster;
  cluster.Add("0").set_copies(3);
  cluster.GrowTo(4);
  EXPECT_THAT(cluster.kept(), Each(9));
  EXPECT_THAT(internal::DescribeDisagreement(cluster.members),
              ::testing::StartsWith("--copies is 2 at 1, 2, 3. --copies is 3 at 0."));
}

TEST(ReplicaPlanTest, AnUpgradeThatAddsAManagerMovesDataOnlyIfItStalls) {
  PlannedCluster cluster;
  cluster.GrowTo(3);
  cluster.members["0"].add_processes("payout");
  EXPECT_EQ(cluster.Apply(Moves::kForLeaders), 0);
  EXPECT_THAT(cluster.led(), ElementsAre(8, 2, 2));
  EXPECT_EQ(cluster.Apply(Moves::kAll), 4);
  EXPECT_THAT(cluster.led(), ElementsAre(12, 0, 0));
}

TEST(ReplicaPlanTest, ARoleThatHasRunGetsAReplicaAsEarlyAsAMissingLeader) {
  PlannedCluster cluster;
  for (const char* const address : {"0", "1", "2", "3"}) cluster.Add(address).add_roles("--publish_events");
  cluster.Apply(Moves::kAll);
  for (const char* const address : {"1", "2", "3"}) cluster.members[address].clear_roles();
  EXPECT_EQ(cluster.Apply(Moves::kForNewMembers), 0);
  EXPECT_EQ(cluster.Apply(Moves::kForLeaders), 6);
  EXPECT_THAT(cluster.led(), ElementsAre(12, 0, 0, 0));
}

TEST(ReplicaPlanTest, ANewRoleMovesDataOnlyWhenItIsOverdue) {
  PlannedCluster cluster;
  cluster.Add("0").add_roles("--publish_events");
  cluster.Apply(Moves::kAll);
  cluster.members["0"].clear_roles();  // a role that no instance has is forgotten
  cluster.GrowTo(3);
  cluster.members["0"].add_roles("--publish_events");
  EXPECT_EQ(cluster.Apply(Moves::kForLeaders), 0);
  EXPECT_EQ(cluster.Apply(Moves::kForDuties), 4);
  EXPECT_THAT(cluster.led(), ElementsAre(12, 0, 0));
}

TEST(ReplicaPlanTest, AnUpgradedMemberWithAnEmptyDiskCopiesOnlyItsShare) {
  PlannedCluster cluster;
  cluster.GrowTo(3);
  cluster.members.erase("0");
  cluster.Add("0").add_roles("--publish_events");
  EXPECT_EQ(cluster.Apply(Moves::kForNewMembers), 8);
}

TEST(ReplicaPlanTest, CommandsThatWaitForACapableHolderAreNamed) {
  PlannedCluster cluster;
  cluster.GrowTo(3);
  cluster.members["0"].add_processes("payout");
  for (auto& [address, share] : cluster.members) {
    for (v1::Share::Partition& held : *share.mutable_partitions()) held.add_required("payout");
  }
  cluster.Apply(Moves::kForNewMembers);
  const StalledWork stalled = internal::FindStalledWork(cluster.members["1"], cluster.members, internal::Heard::kAll);
  EXPECT_THAT(stalled.description, ::testing::HasSubstr("commands wait, because the holders lack payout"));
  EXPECT_TRUE(stalled.leaderless.empty());
}

TEST(ReplicaPlanTest, AReplacedReadModelIsNotMissed) {
  PlannedCluster cluster;
  cluster.Add("0").add_roles("the read model totals.v1");
  cluster.Add("1").add_retired("the read model totals.v1");
  EXPECT_EQ(internal::DescribeDisagreement(cluster.members), "");
}

TEST(ReplicaPlanTest, AListenerNeedsOnlyPartitionZero) {
  PlannedCluster cluster;
  cluster.GrowTo(3);
  auto& [address, listener] =
      *absl::c_find_if(cluster.members, [](const auto& one) { return !one.second.partitions(0).has_files(); });
  listener.add_roles("--listen");
  cluster.Apply(Moves::kForLeaders);
  EXPECT_THAT(internal::FindStalledWork(listener, cluster.members, internal::Heard::kAll).description,
              ::testing::StartsWith("In partition 0, work waits, because the leader lacks --listen."));
  EXPECT_EQ(cluster.Apply(Moves::kForDuties), 1);
  EXPECT_TRUE(listener.partitions(0).is_leader());
}

// The event that has stopped a list could stop the next holder's too.
TEST(ReplicaPlanTest, AStoppedListMovesLeadersButNoReplicas) {
  PlannedCluster cluster;
  cluster.GrowTo(3);
  for (const char* const address : {"0", "1"}) cluster.members[address].add_stopped("todo.payout");
  EXPECT_EQ(cluster.Apply(Moves::kAll), 0);
  EXPECT_THAT(cluster.led(), ElementsAre(2, 2, 8));
}

}  // namespace
}  // namespace daybook::cluster::placement_test
