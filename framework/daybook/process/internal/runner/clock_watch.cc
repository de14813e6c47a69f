#include "daybook/process/internal/runner/clock_watch.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "daybook/base/log.h"
#include "daybook/runtime/internal/last_recorded_at.h"

namespace daybook::process::internal {

namespace {

constexpr absl::Duration kStepMin = absl::Seconds(1);

absl::Time LastEventTime(const OwnProcesses& own) {
  Timestamp last;
  for (std::size_t log = 0; log < own.logs().size(); ++log) {
    if (own.HasLog(log)) last = std::max(last, runtime::LastRecordedAt(own.logs()[log]->store()).value_or(last));
  }
  return ToAbslTime(last);
}

// A deposed leader resends its pending commands before it notices the failover. Only their outcomes suppress them.
void ReportLongPause(absl::Duration pause, const OwnProcesses& own) {
  if (pause <= own.logs().front()->options().outcome_retention) return;
  Log(LogLevel::kError,
      "this instance has paused for longer than --outcome_retention. If it belongs to a cluster, its process managers "
      "may repeat commands that the next leader has sent too. Look for their new events with `daybook events`",
      {{"for", absl::FormatDuration(pause)}});
}

}  // namespace

void ClockWatch::Look(const OwnProcesses& own) {
  const bool has_begun = std::exchange(own_version_, own.version()) != own.version();
  const absl::Time recorded = has_begun ? LastEventTime(own) : absl::InfinitePast();
  const absl::Duration before = clock_.Monotonic();
  const absl::Time now = ToAbslTime(clock_.Now());
  if (recorded - now > kStepMin) {
    Log(LogLevel::kWarning,
        "the wall clock is behind the last event of the log. Deadlines that were set before can be that late. Check "
        "the time synchronization",
        {{"by", absl::FormatDuration(recorded - now)}});
  }
  if (latest_ != absl::InfinitePast()) ReportLongPause(now - latest_, own);
  latest_ = std::max({latest_, recorded, now});
  behind_seconds_ = static_cast<std::uint64_t>(absl::ToInt64Seconds(latest_ - now));
  if (clock_.Monotonic() - before > kStepMin / 2) return;  // the thread was paused between the two clocks
  const absl::Duration step = origin_ ? now - before - *origin_ : absl::ZeroDuration();
  origin_ = now - before;
  if (absl::AbsDuration(step) <= kStepMin) return;
  Log(LogLevel::kWarning,
      step > absl::ZeroDuration()
          ? "the wall clock was set forward. Deadlines that it has passed are reached now"
          : "the wall clock was set back. Long deadlines, and those from before the last start, can be that late",
      {{"by", absl::FormatDuration(absl::AbsDuration(step))}});
}

}  // namespace daybook::process::internal
