#include "daybook/observe/lag_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace daybook::observe {
namespace {

using ::testing::HasSubstr;

constexpr absl::Duration kStep = absl::Seconds(1);

TEST(LagWatchTest, OneThatIsNeverAtTheEndButReachesEachIsNotBehind) {
  LagWatch watch("events", absl::Seconds(3));
  for (std::uint64_t i = 1; i < 100; ++i) {
    EXPECT_EQ(watch.Check(10 * i, 10 * i + 9, kStep * static_cast<int>(i)), absl::OkStatus()) << i;
  }
}

TEST(LagWatchTest, OneThatDoesNotReachWhatWasTheEndIsBehindUntilItDoes) {
  LagWatch watch("events", absl::Seconds(3));
  EXPECT_EQ(watch.Check(5, 5, 1 * kStep), absl::OkStatus());
  EXPECT_EQ(watch.Check(5, 100, 2 * kStep), absl::OkStatus());
  EXPECT_EQ(watch.Check(30, 200, 5 * kStep), absl::OkStatus());
  const absl::Status behind = watch.Check(60, 300, 7 * kStep);
  EXPECT_TRUE(absl::IsUnavailable(behind));
  EXPECT_THAT(std::string(behind.message()), HasSubstr("behind for 5 s: 240 events are waiting"));
  EXPECT_EQ(watch.Check(300, 310, 8 * kStep), absl::OkStatus());
}

TEST(LagWatchTest, OneThatFallsFurtherBehindNeverLooksWellInBetween) {
  LagWatch watch("events", absl::Seconds(3));
  for (std::uint64_t i = 1; i < 10'000; ++i) {
    ASSERT_EQ(watch.Check(5 * i, 10 * i, kStep * static_cast<int>(i)).ok(), i < 9) << i;
  }
  EXPECT_EQ(watch.Check(100'000, 100'005, 10'000 * kStep), absl::OkStatus());
}

TEST(LagWatchTest, AQuietSourceIsNotBehind) {
  LagWatch watch("events", absl::Seconds(3));
  EXPECT_EQ(watch.Check(7, 7, 1 * kStep), absl::OkStatus());
  EXPECT_EQ(watch.Check(7, 7, 1000 * kStep), absl::OkStatus());
}

TEST(LagWatchTest, AfterARestartTheCountBeginsAgain) {
  LagWatch watch("events", absl::Seconds(3));
  EXPECT_EQ(watch.Check(50, 90, 1 * kStep), absl::OkStatus());
  EXPECT_EQ(watch.Check(0, 3, 9 * kStep), absl::OkStatus());
  EXPECT_EQ(watch.Check(2, 3, 10 * kStep), absl::OkStatus());
}

}  // namespace
}  // namespace daybook::observe
