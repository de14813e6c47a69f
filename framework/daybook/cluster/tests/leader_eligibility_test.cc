// Instances that decide together on a simulated network. Each is named by a letter.
#include "daybook/cluster/internal/leader_eligibility.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace daybook::cluster::internal {
namespace {

constexpr absl::Duration kSimulatedSession = absl::Seconds(6);
constexpr int kStepsPerSession = 12;

class SimulatedGroup {
 public:
  explicit SimulatedGroup(const std::string& names) {
    for (const char name : names) instances_.try_emplace({name}, std::string{name}, kSimulatedSession);
    Run(1);
  }

  // Returns the members at the end.
  std::string Run(int sessions) {
    for (int i = 0; i < sessions * kStepsPerSession; ++i) Step();
    std::string names;
    for (const std::string& name : members_) names += name;
    return names;
  }

  std::set<std::string> cut;  // "ab": a cannot call b
  std::set<std::string> without_kafka;
  std::set<std::string> idle;  // these do not notice that they have lost Kafka
  int resignations = 0;
  bool was_empty = false;

 private:
  Observation ObservationOf(const std::string& name) {
    Observation seen;
    seen.members = members_;
    if (without_kafka.contains(name) && !idle.contains(name)) seen.journal = absl::UnavailableError("it cannot commit");
    for (const auto& [other, report] : reports_) {
      if (other == name) continue;
      PeerState& peer = seen.peers[other];
      peer.response = std::vector<forwarding::ReplicaState>();
      if (cut.contains(name + other)) peer.response = absl::UnavailableError("cut");
      if (!cut.contains(name + other) || !cut.contains(other + name)) peer.report = report;
    }
    return seen;
  }

  void Step() {
    for (auto& [name, eligibility] : instances_)
      eligibility.Observe(ObservationOf(name), kSimulatedSession / kStepsPerSession);
    for (const auto& [name, eligibility] : instances_) {
      const bool was_member = members_.erase(name) > 0;
      if (eligibility.standing() == LeaderEligibility::Standing::kMember) members_.insert(name);
      if (was_member && !members_.contains(name)) ++resignations;
      v1::PeerReport report;
      report.set_can_lead(eligibility.can_lead());
      report.set_journal_checks(reports_[name].journal_checks() + (without_kafka.contains(name) ? 0 : 1));
      for (const auto& [other, unused] : instances_) {
        *(cut.contains(name + other) ? report.add_unreachable() : report.add_reached()) = other;
        if (cut.contains(other + name)) report.add_unreached_by(other);
      }
      reports_[name] = report;
    }
    was_empty = was_empty || members_.empty();
  }

  std::map<std::string, LeaderEligibility> instances_;
  std::map<std::string, v1::PeerReport> reports_;
  std::multiset<std::string> members_;
};

TEST(LeaderEligibilityTest, AnInstanceThatNobodyReachesResignsAlone) {
  SimulatedGroup group("abc");
  group.cut = {"ba", "ca"};
  EXPECT_EQ(group.Run(1), "abc");
  EXPECT_EQ(group.Run(2), "bc");
  EXPECT_EQ(group.Run(100), "bc");
  EXPECT_EQ(group.resignations, 1);
}

TEST(LeaderEligibilityTest, EveryCombinationOfCutsSettlesOnConnectedMembersAndHeals) {
  const std::vector<std::string> links = {"ab", "ba", "ac", "ca", "bc", "cb"};
  for (std::uint32_t mask = 0; mask < 1U << links.size(); ++mask) {
    SimulatedGroup group("abc");
    for (std::uint32_t i = 0; i < links.size(); ++i) {
      if (((mask >> i) & 1U) != 0) group.cut.insert(links[i]);
    }
    SCOPED_TRACE(::testing::PrintToString(group.cut));
    const std::string members = group.Run(3);
    for (const std::string& link : group.cut) EXPECT_NE(link.find_first_not_of(members), std::string::npos) << members;
    const int resignations = group.resignations;
    group.Run(10);
    group.cut.clear();
    EXPECT_EQ(group.Run(2), "abc");
    EXPECT_EQ(group.resignations, resignations);
    EXPECT_FALSE(group.was_empty);
  }
}

TEST(LeaderEligibilityTest, ANewInstanceWaitsWhileItsAddressIsTaken) {
  LeaderEligibility twin("a", kSimulatedSession);
  Observation seen;
  seen.members = std::multiset<std::string>{"a"};
  twin.Observe(seen, kSimulatedSession);
  EXPECT_EQ(twin.standing(), LeaderEligibility::Standing::kNew);
  seen.members.emplace();
  twin.Observe(seen, kSimulatedSession);
  EXPECT_EQ(twin.standing(), LeaderEligibility::Standing::kMember);
}

TEST(LeaderEligibilityTest, OfTwoHalvesOneStays) {
  SimulatedGroup group("abcd");
  group.cut = {"ab", "ba", "ac", "ca", "db", "bd", "dc", "cd"};
  EXPECT_EQ(group.Run(3), "bc");
}

TEST(LeaderEligibilityTest, NobodyResignsWhenAllLoseKafkaEvenIfOneHasNotNoticed) {
  SimulatedGroup group("abc");
  group.without_kafka = {"a", "b", "c"};
  group.idle = {"c"};
  EXPECT_EQ(group.Run(100), "abc");
  EXPECT_EQ(group.resignations, 0);
}

TEST(LeaderEligibilityTest, AFlappingInstanceStaysOutLongerEachTime) {
  SimulatedGroup group("abc");
  for (int i = 0; i < 20; ++i) {
    group.without_kafka = {"a"};
    EXPECT_EQ(group.Run(2), "bc");
    group.without_kafka.clear();
    group.Run(3);
  }
  EXPECT_EQ(group.resignations, 3);
  EXPECT_EQ(group.Run(2), "abc");
}

}  // namespace
}  // namespace daybook::cluster::internal
