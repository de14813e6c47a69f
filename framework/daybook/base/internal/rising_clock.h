#ifndef DAYBOOK_BASE_INTERNAL_RISING_CLOCK_H_
#define DAYBOOK_BASE_INTERNAL_RISING_CLOCK_H_

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "absl/time/time.h"
#include "daybook/base/clock.h"

namespace daybook {

// Another clock whose time of day rises with each call. If partitions share one, what follows from an event gets a
// later time than the event. Instances that share a log tell each other their times (SetForward) for the same reason.
//
// Thread safety: every method from any thread. The other clock outlives it.
class RisingClock final : public Clock {
 public:
  // All times are later than `after`.
  RisingClock(const Clock& clock, Timestamp after) : clock_(clock), last_(after.micros()) {}

  Timestamp Now() const override {
    const std::int64_t now = clock_.Now().micros();
    std::int64_t last = last_.load(std::memory_order_relaxed);
    while (!last_.compare_exchange_weak(last, std::max(now, last + 1), std::memory_order_acq_rel)) {
    }
    return Timestamp::FromMicros(std::max(now, last + 1));
  }
  absl::Duration Monotonic() const override { return clock_.Monotonic(); }

  // The times after this call are later than `seen`, which another machine's clock has shown. False, and nothing
  // changes: it is more than kAheadMax ahead, so one of the two clocks is wrong.
  bool SetForward(Timestamp seen) {
    if (seen.micros() - clock_.Now().micros() > absl::ToInt64Microseconds(kAheadMax)) return false;
    std::int64_t last = last_.load(std::memory_order_relaxed);
    while (last < seen.micros() && !last_.compare_exchange_weak(last, seen.micros(), std::memory_order_acq_rel)) {
    }
    return true;
  }
  static constexpr absl::Duration kAheadMax = absl::Minutes(1);

 private:
  const Clock& clock_;
  mutable std::atomic<std::int64_t> last_;
};

}  // namespace daybook

#endif  // DAYBOOK_BASE_INTERNAL_RISING_CLOCK_H_
