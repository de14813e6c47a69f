#include "daybook/base/internal/periodic_task.h"

#include <gtest/gtest.h>

#include <atomic>

#include "absl/synchronization/notification.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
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

TEST(WaitForStopTest, WithoutAStopItLastsTheWholeTimeout) {
  const absl::Duration start = MonotonicNow();
  EXPECT_FALSE(WaitForStop({}, absl::Milliseconds(5)));
  EXPECT_GE(MonotonicNow() - start, absl::Milliseconds(5));
}

TEST(WaitForStopTest, AStopEndsAnInfiniteWaitAndEveryLaterOne) {
  std::stop_source source;
  const PeriodicTask stopper(absl::Milliseconds(5), [&] { source.request_stop(); });
  EXPECT_TRUE(WaitForStop(source.get_token(), absl::InfiniteDuration()));
  EXPECT_TRUE(WaitForStop(source.get_token(), absl::InfiniteDuration()));
}

}  // namespace
}  // namespace daybook::internal
