// Compiled into base/ under ThreadSanitizer only, like tsan_mutex.cc. A Notification that is already set, and every
// decrement of a BlockingCounter but the last, order threads through an atomic inside Abseil's library instead of a
// mutex. The sanitizer cannot see that, so these definitions tell it.
#include <sanitizer/tsan_interface.h>

#include <atomic>

#include "absl/synchronization/blocking_counter.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "daybook/base/internal/abseil_original.h"

namespace absl {
ABSL_NAMESPACE_BEGIN

using daybook::internal::AbseilOriginal;

// Releases the flag itself, because HasBeenNotified is inline and acquires it in instrumented code.
void Notification::Notify() {
  static auto* const original = AbseilOriginal<void(Notification*)>("_ZN", "12Notification6NotifyEv");
  __tsan_release(&notified_yet_);
  original(this);
}

void Notification::WaitForNotification() const {
  static auto* const original =
      AbseilOriginal<void(const Notification*)>("_ZNK", "12Notification19WaitForNotificationEv");
  original(this);
  __tsan_acquire(const_cast<std::atomic<bool>*>(&notified_yet_));
}

bool Notification::WaitForNotificationWithTimeout(absl::Duration timeout) const {
  static auto* const original = AbseilOriginal<bool(const Notification*, absl::Duration)>(
      "_ZNK", "12Notification30WaitForNotificationWithTimeoutENS0_8DurationE");
  return original(this, timeout) && HasBeenNotified();
}

bool Notification::WaitForNotificationWithDeadline(absl::Time deadline) const {
  static auto* const original = AbseilOriginal<bool(const Notification*, absl::Time)>(
      "_ZNK", "12Notification31WaitForNotificationWithDeadlineENS0_4TimeE");
  return original(this, deadline) && HasBeenNotified();
}

bool BlockingCounter::DecrementCount() {
  static auto* const original = AbseilOriginal<bool(BlockingCounter*)>("_ZN", "15BlockingCounter14DecrementCountEv");
  __tsan_release(&count_);
  const bool last = original(this);
  if (last) __tsan_acquire(&count_);
  return last;
}

void BlockingCounter::Wait() {
  static auto* const original = AbseilOriginal<void(BlockingCounter*)>("_ZN", "15BlockingCounter4WaitEv");
  original(this);
  __tsan_acquire(&count_);
}

ABSL_NAMESPACE_END
}  // namespace absl
