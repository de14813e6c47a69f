#ifndef DAYBOOK_PROCESS_INTERNAL_WAKER_H_
#define DAYBOOK_PROCESS_INTERNAL_WAKER_H_

#include <algorithm>
#include <condition_variable>
#include <mutex>

#include "absl/time/time.h"

namespace daybook::process::internal {

// Ends a thread's sleep. Abseil's timeouts follow the wall clock, and would last longer if it is set back.
//
// Thread safety: Wake from any thread.
class Waker {
 public:
  void Wake() {
    const std::lock_guard lock(mu_);
    if (is_awake_) return;
    is_awake_ = true;
    woken_.notify_one();
  }
  // Also returns at once if Wake was called since the last sleep.
  void SleepAtMost(absl::Duration time) {
    std::unique_lock lock(mu_);
    if (!is_awake_) woken_.wait_for(lock, absl::ToChronoNanoseconds(std::min(time, absl::Hours(1))));
    is_awake_ = false;
  }

 private:
  std::mutex mu_;
  std::condition_variable woken_;
  bool is_awake_ = false;  // guarded by mu_
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_WAKER_H_
