#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_PACER_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_PACER_H_

#include <algorithm>
#include <stop_token>
#include <utility>

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"

namespace daybook::app::internal {

// Lets a thread work for a twentieth of the time. Thread safety: one thread at a time.
class Pacer {
 public:
  // It does not sleep before the monotonic time `begin`.
  Pacer(std::stop_token stop, absl::Duration begin)
      : stop_(std::move(stop)), resumed_at_(std::max(begin, MonotonicNow())) {}

  // Sleeps in proportion to the time since the last call, or until a stop.
  void Pause() {
    const absl::Duration work = MonotonicNow() - resumed_at_;
    if (work < kWorkMin) return;
    daybook::internal::WaitForStop(stop_, std::min(kPausePerWork * work, kPauseMax));
    resumed_at_ = MonotonicNow();
  }
  const std::stop_token& stop() const { return stop_; }

 private:
  static constexpr int kPausePerWork = 19;
  static constexpr absl::Duration kWorkMin = absl::Milliseconds(2);
  static constexpr absl::Duration kPauseMax = absl::Seconds(5);  // a longer step has probably waited

  const std::stop_token stop_;
  absl::Duration resumed_at_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_PACER_H_
