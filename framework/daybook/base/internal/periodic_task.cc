#include "daybook/base/internal/periodic_task.h"

#include <utility>

#include "daybook/base/check.h"

namespace daybook::internal {

PeriodicTask::PeriodicTask(absl::Duration interval, absl::AnyInvocable<void()> run) {
  DAYBOOK_CHECK(interval > absl::ZeroDuration(), "the interval of a periodic task is positive");
  thread_ = std::jthread([this, interval, run = std::move(run)]() mutable {
    while (!stopped_.WaitForNotificationWithTimeout(interval)) run();
  });
}

PeriodicTask::~PeriodicTask() { stopped_.Notify(); }

}  // namespace daybook::internal
