#include "daybook/process/internal/runner/call_queue.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace daybook::process::internal {
namespace {

QueuedCall Numbered(std::uint64_t number, std::size_t bytes = 1) {
  QueuedCall call;
  call.number = {number, 0};
  call.row_value.assign(bytes, 'x');
  return call;
}

std::vector<QueuedCall> TakeUpTo(CallQueue& queue, std::size_t room, absl::Duration now = absl::Seconds(1)) {
  return queue.Take(now, [&](const std::string& /*destination*/) { return room; });
}

TEST(CallQueueTest, NewCallsAndRetriesTakeTurns) {
  CallQueue queue;
  for (const std::uint64_t number : {1U, 2U, 3U, 4U}) queue.AddAt(Numbered(number), absl::Seconds(1));
  EXPECT_TRUE(TakeUpTo(queue, 1, absl::ZeroDuration()).empty());
  for (const std::uint64_t number : {11U, 12U}) queue.Add(Numbered(number), CallQueue::Lane::kNew);
  EXPECT_TRUE(queue.Remove({2, 0}).has_value());
  std::vector<std::uint64_t> order;
  while (queue.size() > 0) order.push_back(TakeUpTo(queue, 1).at(0).number.first);
  EXPECT_EQ(order, (std::vector<std::uint64_t>{11, 1, 12, 3, 4}));
}

TEST(CallQueueTest, ANewCallDoesNotWaitForABacklogThatFails) {
  CallQueue queue;
  for (std::uint64_t number = 1; number < 100; ++number) queue.Add(Numbered(number), CallQueue::Lane::kNew);
  QueuedCall failed = TakeUpTo(queue, 1).at(0);
  failed.failures = 1;
  queue.AddAt(failed, absl::Seconds(1));
  queue.Add(Numbered(100), CallQueue::Lane::kNew);
  std::vector<std::uint64_t> order;
  for (const QueuedCall& call : TakeUpTo(queue, 3)) order.push_back(call.number.first);
  EXPECT_EQ(order, (std::vector<std::uint64_t>{1, 100, 2}));
}

TEST(CallQueueTest, RetriesLeaveRoomForANewCallsPayload) {
  CallQueue queue;
  queue.AddAt(Numbered(1, CallQueue::kValueBytesMax), absl::Hours(1));
  queue.Add(Numbered(2), CallQueue::Lane::kNew);
  EXPECT_EQ(TakeUpTo(queue, 1).at(0).row_value, "x");
}

TEST(CallQueueTest, PayloadsBeyondTheBudgetStayOnDisk) {
  constexpr std::size_t kCalls = 100'000;
  CallQueue queue;
  for (std::uint64_t number = 0; number < kCalls; ++number) queue.AddAt(Numbered(number, 1024), absl::Seconds(1));
  const std::vector<QueuedCall> calls = TakeUpTo(queue, kCalls);
  std::size_t bytes = 0;
  for (const QueuedCall& call : calls) bytes += call.row_value.size();
  EXPECT_EQ(calls.size(), kCalls);
  EXPECT_EQ(bytes, CallQueue::kValueBytesMax);
}

}  // namespace
}  // namespace daybook::process::internal
