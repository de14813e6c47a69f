#include "daybook/base/internal/backoff.h"

#include <gtest/gtest.h>

#include <set>

namespace daybook::internal {
namespace {

TEST(BackoffTest, TheLimitDoublesUpToTheMaximumUntilItIsReset) {
  Backoff backoff(absl::Seconds(1), absl::Seconds(10));
  for (int round = 0; round < 2; ++round, backoff.Reset()) {
    for (const int limit : {1, 2, 4, 8, 10, 10}) {
      const absl::Duration delay = backoff.Next();
      EXPECT_GE(delay, absl::Seconds(limit) / 2);
      EXPECT_LE(delay, absl::Seconds(limit));
    }
  }
}

TEST(BackoffTest, ClientsThatFailTogetherGetDifferentDelays) {
  std::set<absl::Duration> delays;
  for (int i = 0; i < 20; ++i) delays.insert(Backoff(absl::Seconds(1), absl::Seconds(1)).Next());
  EXPECT_GT(delays.size(), 10U);
}

}  // namespace
}  // namespace daybook::internal
