#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_CLOCK_WATCH_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_CLOCK_WATCH_H_

#include <atomic>
#include <cstdint>
#include <optional>

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/process/internal/runner/own_processes.h"

namespace daybook::process::internal {

// Reports a wall clock that is set back or forward, or is behind the events of the log, because this moves deadlines.
// It also reports a pause in which outcomes have expired.
//
// Thread safety: Look from one thread, behind_seconds from any. The clock outlives it.
class ClockWatch {
 public:
  explicit ClockWatch(const Clock& clock) : clock_(clock) {}

  // Compares the clocks. After a start or a takeover, it also reads the times of the last events.
  void Look(const OwnProcesses& own);

  // How far the wall clock is behind the latest time that is known.
  std::uint64_t behind_seconds() const { return behind_seconds_; }

 private:
  const Clock& clock_;
  absl::Time latest_ = absl::InfinitePast();
  std::optional<absl::Time> origin_;  // the wall clock's time when the monotonic clock was zero
  std::uint64_t own_version_ = 0;
  std::atomic<std::uint64_t> behind_seconds_ = 0;
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_CLOCK_WATCH_H_
