#include "daybook/erasure/internal/sweep/sweeper.h"

#include <algorithm>
#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/log.h"

namespace daybook::erasure::internal {
namespace {

constexpr absl::Duration kFirstSweepAfter = absl::Minutes(10);
constexpr absl::Duration kFirstRetryAfter = absl::Minutes(1);
constexpr absl::Duration kDuePoll = absl::Milliseconds(100);

}  // namespace

Sweeper::Sweeper(Schedule schedule, Sweep sweep, app::Host& host)
    : interval_(schedule.interval),
      sweep_(std::move(sweep)),
      host_(host),
      backoff_(kFirstRetryAfter, interval_),
      wait_ends_(MonotonicNow() + schedule.first_wait),
      due_(std::max(wait_ends_, MonotonicNow() + std::min(interval_, kFirstSweepAfter))) {
  if (interval_ != absl::InfiniteDuration()) task_.emplace(kDuePoll, [this] { SweepIfDue(); });
}

absl::StatusOr<std::uint64_t> Sweeper::Request() {
  if (interval_ == absl::InfiniteDuration()) {
    return absl::FailedPreconditionError(
        "The sweep is off. Restart the service without --erasure_sweep=never. Rewriting stored data cannot be undone.");
  }
  const absl::MutexLock lock(&mu_);
  is_requested_ = true;
  wait_ends_ = MonotonicNow();
  return ended_ + (activity_.empty() ? 1 : 2);  // a running sweep may have missed the latest erasures
}

bool Sweeper::Hasten() {
  const absl::MutexLock lock(&mu_);
  if (interval_ == absl::InfiniteDuration() || MonotonicNow() < wait_ends_) return false;
  is_requested_ = true;
  return true;
}

void Sweeper::Stop() {
  stop_.request_stop();
  task_.reset();
}

// Until then, other parts may add stores and copies to the host.
bool Sweeper::HasHostStarted() const {
  return std::ranges::count(host_.health().Report(), "starting", &observe::Health::Line::name) == 0;
}

void Sweeper::SweepIfDue() {
  {
    const absl::MutexLock lock(&mu_);
    if (!is_requested_ && MonotonicNow() < due_) return;
  }
  if (!HasHostStarted()) return;
  {
    const absl::MutexLock lock(&mu_);
    is_requested_ = false;
    activity_ = "starting";
  }
  const absl::StatusOr<SweepEnd> end =
      sweep_({host_, stop_.get_token(), [this](std::string activity) { SetActivity(std::move(activity)); }});
  if (stop_.stop_requested()) return;
  if (!end.ok())
    Log(LogLevel::kError, "the erasure sweep failed, and will be retried", {{"error", end.status().ToString()}});
  const absl::MutexLock lock(&mu_);
  const bool is_done = end.ok() && *end == SweepEnd::kDone;
  if (is_done) backoff_.Reset();
  due_ = MonotonicNow() + (is_done ? interval_ : backoff_.Next());
  if (end.ok()) succeeded_at_ = Clock::System().Now();
  error_ = end.status();
  activity_.clear();
  ++ended_;
}

void Sweeper::SetActivity(std::string activity) {
  const absl::MutexLock lock(&mu_);
  activity_ = std::move(activity);
}

bool Sweeper::is_sweeping() const {
  const absl::MutexLock lock(&mu_);
  return activity_ != kAwaitingPeers && (is_requested_ || !activity_.empty());
}

absl::Status Sweeper::error() const {
  const absl::MutexLock lock(&mu_);
  return error_;
}

void Sweeper::Describe(v1::ErasureReport& report) const {
  if (interval_ == absl::InfiniteDuration()) return;
  const absl::MutexLock lock(&mu_);
  report.set_sweep_interval(absl::FormatDuration(interval_));
  const absl::Duration left = std::max(due_ - MonotonicNow(), absl::ZeroDuration());
  report.set_next_sweep_at(FormatTimestamp(FromAbslTime(ToAbslTime(Clock::System().Now()) + left)));
  if (succeeded_at_) report.set_last_sweep_at(FormatTimestamp(*succeeded_at_));
  report.set_sweeps(ended_);
  if (!activity_.empty()) report.set_activity(activity_);
  if (!error_.ok()) report.set_error(std::string(error_.message()));
}

}  // namespace daybook::erasure::internal
