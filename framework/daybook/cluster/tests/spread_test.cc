#include "daybook/cluster/internal/spread.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace daybook::cluster::internal {
namespace {

using MembersByPartition = std::vector<std::vector<std::size_t>>;

struct SpreadProblem {
  // The unevenness of zones, the unevenness of loads, and the cost. Each unevenness counts pairs.
  using Score = std::tuple<int, int, int>;

  Score ScoreOf(const MembersByPartition& choice) const {
    Score score;
    std::map<std::size_t, int> loads;
    for (std::size_t partition = 0; partition < choice.size(); ++partition) {
      std::map<std::string, int> in_zone;
      for (const std::size_t member : choice[partition]) {
        if (!zones[member].empty()) std::get<0>(score) += in_zone[zones[member]]++;
        std::get<1>(score) += loads[member]++;
        std::get<2>(score) += costs[partition][member].value_or(0);
      }
    }
    return score;
  }

  std::set<std::vector<std::size_t>> ValidChoices(std::size_t partition) const {
    const auto forbidden = std::ranges::count(costs[partition], std::optional<int>());
    std::set<std::vector<std::size_t>> all;
    for (unsigned bits = 0; bits < 1U << zones.size(); ++bits) {
      std::vector<std::size_t> members;
      for (std::size_t member = 0; member < zones.size(); ++member) {
        if ((bits >> member & 1U) != 0 && costs[partition][member]) members.push_back(member);
      }
      if (members.size() == std::min(count, zones.size() - static_cast<std::size_t>(forbidden))) all.insert(members);
    }
    return all;
  }

  Score BestScore(MembersByPartition begun = {}) const {
    if (begun.size() == costs.size()) return ScoreOf(begun);
    std::set<Score> scores;
    begun.emplace_back();
    for (const std::vector<std::size_t>& members : ValidChoices(begun.size() - 1)) {
      begun.back() = members;
      scores.insert(BestScore(begun));
    }
    return *scores.begin();
  }

  SpreadCosts costs;
  std::size_t count = 0;
  std::vector<std::string> zones;
};

TEST(SpreadTest, MatchesBruteForce) {
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    const std::size_t members = 2 + random() % 5;
    SpreadProblem problem = {SpreadCosts(members < 5 ? 4 : 3), 1 + random() % 4, {}};
    for (std::size_t member = 0; member < members; ++member) {
      problem.zones.emplace_back(random() % (3 + seed % 2), 'z');
      for (auto& row : problem.costs) {
        row.push_back(random() % 5 == 0 ? std::nullopt : std::optional(static_cast<int>(random() % (1 + seed % 9))));
      }
    }
    const MembersByPartition choice = Spread(problem.costs, problem.count, problem.zones);
    for (std::size_t i = 0; i < choice.size(); ++i) ASSERT_TRUE(problem.ValidChoices(i).contains(choice[i])) << seed;
    ASSERT_EQ(problem.ScoreOf(choice), problem.BestScore()) << seed;
    ASSERT_EQ(Spread(problem.costs, problem.count, std::vector<std::string>(members, "one")),
              Spread(problem.costs, problem.count));
  }
}

TEST(SpreadTest, ZonesMatterMoreThanLoadsAndCosts) {
  EXPECT_EQ(Spread({{0, 1, 1, 9}, {1, 0, 1, 9}, {1, 1, 0, 9}}, 2, {"a", "a", "a", "b"}),
            (MembersByPartition{{0, 3}, {1, 3}, {2, 3}}));
}

TEST(SpreadTest, ALargeClusterGetsDistinctZonesAndEqualLoads) {
  std::mt19937 random(1);
  SpreadProblem problem = {SpreadCosts(256), 3, {}};
  for (std::size_t member = 0; member < 32; ++member) {
    problem.zones.push_back(std::to_string(member % 4));
    for (auto& row : problem.costs) row.emplace_back(static_cast<int>(random() % 16));
  }
  const auto [zones, loads, cost] = problem.ScoreOf(Spread(problem.costs, problem.count, problem.zones));
  EXPECT_EQ(zones, 0);
  EXPECT_EQ(loads, 32 * (24 * 23 / 2));
}

}  // namespace
}  // namespace daybook::cluster::internal
