#include "daybook/process/internal/runner/deadline_timers.h"

#include <cstddef>

#include "daybook/base/internal/budget.h"
#include "daybook/process/internal/todo.h"

namespace daybook::process::internal {

namespace {

constexpr absl::Duration kTimedUpTo = absl::Hours(24);
constexpr std::size_t kTimersMax = 100'000;
// While the two clocks agree, the wall clock comes first.
constexpr absl::Duration kTimerMargin = absl::Milliseconds(50);

absl::Duration TimeLeft(std::string_view key, const Clock& clock) {
  return absl::FromUnixMicros(ReadDeadlineKey(key).due_us) - ToAbslTime(clock.Now());
}

}  // namespace

void DeadlineTimers::Add(const TodoRow& row) {
  const std::string& key = row.key;
  if (row.value == kAbsoluteDeadline || ends_.size() >= daybook::internal::FitCache(kTimersMax)) return;
  const absl::Duration left = TimeLeft(key, clock_);
  if (left > kTimedUpTo) return;
  const auto [timer, is_new] = ends_.emplace(key, clock_.Monotonic() + left + kTimerMargin);
  if (is_new) in_order_.emplace(timer->second, timer->first);
}

void DeadlineTimers::Remove(std::string_view key) {
  const auto timer = ends_.find(key);
  if (timer == ends_.end()) return;
  in_order_.erase({timer->second, timer->first});
  ends_.erase(timer);
}

std::optional<std::string> DeadlineTimers::TakeElapsed() {
  while (!in_order_.empty() && in_order_.begin()->first <= clock_.Monotonic()) {
    std::string key(in_order_.begin()->second);
    Remove(key);
    if (TimeLeft(key, clock_) > absl::ZeroDuration()) return key;
  }
  return std::nullopt;
}

}  // namespace daybook::process::internal
