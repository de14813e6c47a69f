#include "daybook/cluster/internal/replica_range.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace daybook::cluster {
namespace {

constexpr std::size_t kPartitionsMax = 128;
constexpr std::size_t kInstancesMax = 24;

bool HasAll(const PartitionRange& kept, const PartitionRange& next) {
  return next.begin >= kept.begin && next.end <= kept.end;
}

std::vector<PartitionRange> KeptByAll(std::size_t instances, std::size_t partitions, std::size_t copies) {
  std::vector<PartitionRange> kept;
  for (std::size_t i = 0; i < instances; ++i) {
    const PartitionRange decided = AssignedTo(i, instances, partitions);
    kept.push_back(decided.begin == decided.end ? PartitionRange() : ReplicaRangeFor(decided, partitions, copies));
  }
  return kept;
}

TEST(ReplicaRangeTest, AnyLossHandsEachPartitionToAnInstanceThatHasACopy) {
  for (std::size_t partitions = 1; partitions <= kPartitionsMax; partitions += partitions < 40 ? 1 : 11) {
    for (std::size_t instances = 2; instances <= kInstancesMax; ++instances) {
      const std::vector<PartitionRange> kept = KeptByAll(instances, partitions, 2);
      for (std::size_t lost = 0; lost < instances; ++lost) {
        for (std::size_t i = 0; i < instances; ++i) {
          if (i == lost) continue;
          const PartitionRange next = AssignedTo(i < lost ? i : i - 1, instances - 1, partitions);
          if (kept[i] == PartitionRange() || next.begin == next.end) continue;  // more instances than partitions
          ASSERT_TRUE(HasAll(kept[i], next))
              << partitions << " partitions, " << instances << " instances: " << i << " lacks some without " << lost;
        }
      }
    }
  }
}

TEST(ReplicaRangeTest, AnyTwoLossesAreCoveredByThreeCopies) {
  for (const std::size_t partitions : {1u, 7u, 16u, 64u}) {
    for (std::size_t instances = 3; instances <= kInstancesMax; ++instances) {
      const std::vector<PartitionRange> kept = KeptByAll(instances, partitions, 3);
      for (std::size_t a = 0; a < instances; ++a) {
        for (std::size_t b = a + 1; b < instances; ++b) {
          for (std::size_t i = 0; i < instances; ++i) {
            if (i == a || i == b) continue;
            const std::size_t place = i - (a < i ? 1 : 0) - (b < i ? 1 : 0);
            const PartitionRange next = AssignedTo(place, instances - 2, partitions);
            if (kept[i] == PartitionRange() || next.begin == next.end) continue;
            ASSERT_TRUE(HasAll(kept[i], next))
                << partitions << " partitions, " << instances << " instances without " << a << " and " << b;
          }
        }
      }
    }
  }
}

TEST(ReplicaRangeTest, ThereAreAsManyCopiesAsAskedForOrAFewMore) {
  for (const std::size_t partitions : {16u, 32u, 64u}) {
    for (std::size_t instances = 1; instances <= partitions / 2 && instances <= kInstancesMax; ++instances) {
      std::size_t copies = 0;
      for (const PartitionRange& kept : KeptByAll(instances, partitions, 2)) copies += kept.end - kept.begin;
      EXPECT_GE(copies, std::min<std::size_t>(instances, 2) * partitions);
      EXPECT_LE(copies, 3 * partitions) << partitions << " partitions, " << instances << " instances";
    }
  }
}

TEST(ReplicaRangeTest, AFewInstancesHaveEverything) {
  const PartitionRange all = {0, 16};
  EXPECT_EQ(ReplicaRangeFor(all, 16, 2), all);
  EXPECT_EQ(ReplicaRangeFor({0, 8}, 16, 2), all);
  EXPECT_EQ(ReplicaRangeFor({6, 11}, 16, 3), all);
  EXPECT_NE(ReplicaRangeFor({4, 8}, 16, 2), all);
}

}  // namespace
}  // namespace daybook::cluster
