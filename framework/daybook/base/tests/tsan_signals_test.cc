// ThreadSanitizer must see that a signal orders two threads, even if it was given before the wait began.
#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "absl/functional/function_ref.h"
#include "absl/synchronization/blocking_counter.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"

namespace daybook {
namespace {

// Another thread writes 42 and calls `signal`. After that, this one calls `wait` and reads the value. Only those two
// calls order the write and the read.
int ReadAfterEarlySignal(absl::FunctionRef<void()> signal, absl::FunctionRef<void()> wait) {
  int written = 0;
  std::atomic<bool> signalled = false;
  const std::jthread writer([&] {
    written = 42;
    signal();
    signalled.store(true, std::memory_order_relaxed);
  });
  while (!signalled.load(std::memory_order_relaxed)) std::this_thread::yield();
  wait();
  return written;
}

TEST(TsanSignalsTest, ANotificationOrdersALaterWait) {
  absl::Notification done;
  EXPECT_EQ(ReadAfterEarlySignal([&] { done.Notify(); }, [&] { done.WaitForNotification(); }), 42);
}

TEST(TsanSignalsTest, ANotificationOrdersALaterWaitWithATimeout) {
  absl::Notification done;
  const auto wait = [&] { EXPECT_TRUE(done.WaitForNotificationWithTimeout(absl::InfiniteDuration())); };
  EXPECT_EQ(ReadAfterEarlySignal([&] { done.Notify(); }, wait), 42);
}

TEST(TsanSignalsTest, ANotificationOrdersALaterWaitWithADeadline) {
  absl::Notification done;
  const auto wait = [&] { EXPECT_TRUE(done.WaitForNotificationWithDeadline(absl::InfiniteFuture())); };
  EXPECT_EQ(ReadAfterEarlySignal([&] { done.Notify(); }, wait), 42);
}

TEST(TsanSignalsTest, ANotificationOrdersALaterCheck) {
  absl::Notification done;
  const auto poll = [&] {
    while (!done.HasBeenNotified()) std::this_thread::yield();
  };
  EXPECT_EQ(ReadAfterEarlySignal([&] { done.Notify(); }, poll), 42);
}

TEST(TsanSignalsTest, ACounterOrdersEveryDecrementAndNotOnlyTheLast) {
  absl::BlockingCounter counter(2);
  const auto finish = [&] {
    EXPECT_TRUE(counter.DecrementCount());
    counter.Wait();
  };
  EXPECT_EQ(ReadAfterEarlySignal([&] { counter.DecrementCount(); }, finish), 42);
}

}  // namespace
}  // namespace daybook
