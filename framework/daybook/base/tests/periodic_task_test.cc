#include "daybook/base/internal/periodic_task.h"

#include <gtest/gtest.h>

#include <atomic>

#include "daybook/testing/eventually.h"

namespace daybook::internal {
namespace {

TEST(PeriodicTaskTest, ItRunsRepeatedly) {
  std::atomic<int> runs = 0;
  const PeriodicTask task(absl::Milliseconds(1), [&] { ++runs; });
  EXPECT_TRUE(daybook::testing::Eventually([&] { return runs >= 3; }));
}

TEST(PeriodicTaskTest, TheDestructorEndsAPauseWithoutAnotherRun) {
  std::atomic<int> runs = 0;
  {
    const PeriodicTask task(absl::Hours(1), [&] { ++runs; });
  }
  EXPECT_EQ(runs, 0);
}

TEST(PeriodicTaskTest, TheDestructorWaitsForARunInProgress) {
  std::atomic<int> begun = 0;
  std::atomic<int> finished = 0;
  absl::Notification may_finish;
  {
    const PeriodicTask task(absl::Milliseconds(1), [&] {
      ++begun;
      may_finish.WaitForNotification();
      ++finished;
    });
    EXPECT_TRUE(daybook::testing::Eventually([&] { return begun == 1; }));
    may_finish.Notify();
  }
  EXPECT_EQ(finished.load(), begun.load());
}

}  // namespace
}  // namespace daybook::internal
