#ifndef DAYBOOK_BASE_INTERNAL_WAIT_H_
#define DAYBOOK_BASE_INTERNAL_WAIT_H_

#include <pthread.h>

#include <algorithm>
#include <condition_variable>
#include <cstddef>
#include <mutex>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <type_traits>
#include <utility>

#include "absl/time/time.h"

// Starts threads, and makes them wait on the monotonic clock. Abseil's timeouts follow the wall clock, and last
// longer if it is set back.
namespace daybook::internal {

// Starts a thread with a name for top, perf and debuggers. Linux keeps its first 15 bytes. `run` may take a stop token.
template <class Function>
std::jthread StartThread(std::string_view name, Function run) {
  constexpr std::size_t kNameBytesMax = 15;
  return std::jthread([kept = std::string(name.substr(0, kNameBytesMax)),
                       run = std::move(run)]([[maybe_unused]] const std::stop_token& stop) mutable {
    pthread_setname_np(pthread_self(), kept.c_str());
    if constexpr (std::is_invocable_v<Function&, const std::stop_token&>) {
      run(stop);
    } else {
      run();
    }
  });
}

// Ends a thread's sleep.
//
// Thread safety: Wake from any thread.
class Waker {
 public:
  void Wake() {
    const std::lock_guard lock(mu_);
    if (!std::exchange(is_awake_, true)) woken_.notify_one();
  }
  // Returns whether it was woken. It returns at once if Wake was called since the last sleep.
  bool SleepAtMost(absl::Duration time) {
    constexpr absl::Duration kCentury = absl::Hours(24 * 365 * 100);  // an infinite deadline would overflow
    const auto limit = absl::ToChronoNanoseconds(std::clamp(time, absl::ZeroDuration(), kCentury));
    std::unique_lock lock(mu_);
    woken_.wait_for(lock, limit, [this] { return is_awake_; });
    return std::exchange(is_awake_, false);
  }

 private:
  std::mutex mu_;
  std::condition_variable woken_;
  bool is_awake_ = false;  // guarded by mu_
};

// Returns true as soon as a stop is requested, or false after `timeout`.
inline bool WaitForStop(const std::stop_token& stop, absl::Duration timeout) {
  Waker waker;
  const std::stop_callback wake(stop, [&waker] { waker.Wake(); });
  return waker.SleepAtMost(timeout);
}

// Cannot be cancelled, so use it only between attempts at something that offers no condition to wait for.
inline void Sleep(absl::Duration time) { Waker().SleepAtMost(time); }

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_WAIT_H_
