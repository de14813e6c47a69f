#include "daybook/base/internal/periodic_task.h"

#include <utility>

#include "daybook/base/internal/check.h"
#include "daybook/base/internal/wait.h"

namespace daybook::internal {

PeriodicTask::PeriodicTask(absl::Duration interval, absl::AnyInvocable<void()> run) {
  DAYBOOK_CHECK(interval > absl::ZeroDuration(), "the interval of a periodic task is positive");
  thread_ = StartThread("periodic", [interval, run = std::move(run)](const std::stop_token& stop) mutable {
    while (!WaitForStop(stop, interval)) run();
  });
}

}  // namespace daybook::internal
