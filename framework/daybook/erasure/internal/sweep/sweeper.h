#ifndef DAYBOOK_ERASURE_INTERNAL_SWEEP_SWEEPER_H_
#define DAYBOOK_ERASURE_INTERNAL_SWEEP_SWEEPER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/app/host.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/erasure/internal/sweep/log_sweep.h"
#include "daybook/v1/erasure.pb.h"

namespace daybook::erasure::internal {

inline constexpr const char* kAwaitingPeers = "waiting for the sweeps of the other instances";

// Runs sweeps on its own thread: soon after the start or the first wait, so that frequent restarts cannot postpone
// them, then at the interval, and on request. After an error, or while erasures are waiting, it retries with a backoff.
// Thread safety: Stop from one thread; everything else from any thread.
class Sweeper {
 public:
  using Sweep = std::function<absl::StatusOr<SweepEnd>(const SweepContext&)>;

  struct Schedule {
    absl::Duration interval;    // if it is infinite, nothing is ever swept
    absl::Duration first_wait;  // for this long, only Request starts a sweep
  };

  Sweeper(Schedule schedule, Sweep sweep, app::Host& host);

  // Returns how many sweeps will have ended with the requested one. kFailedPrecondition: the sweep is off.
  absl::StatusOr<std::uint64_t> Request() ABSL_LOCKS_EXCLUDED(mu_);
  // For a sweep that no operator has asked for. Returns whether it will start, which it does not during the first wait.
  bool Hasten() ABSL_LOCKS_EXCLUDED(mu_);
  // Cancels a running sweep, and waits for it.
  void Stop();

  bool HasHostStarted() const;
  // Returns whether a sweep is about to run, or has work left here. Two instances thus never wait for each other.
  bool is_sweeping() const ABSL_LOCKS_EXCLUDED(mu_);
  // Returns the error of the last sweep.
  absl::Status error() const ABSL_LOCKS_EXCLUDED(mu_);
  void Describe(v1::ErasureReport& report) const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  void SweepIfDue() ABSL_LOCKS_EXCLUDED(mu_);
  void SetActivity(std::string activity) ABSL_LOCKS_EXCLUDED(mu_);

  const absl::Duration interval_;
  const Sweep sweep_;
  app::Host& host_;
  std::stop_source stop_;

  mutable absl::Mutex mu_;
  daybook::internal::Backoff backoff_ ABSL_GUARDED_BY(mu_);
  absl::Duration wait_ends_ ABSL_GUARDED_BY(mu_);  // monotonic
  absl::Duration due_ ABSL_GUARDED_BY(mu_);        // monotonic
  bool is_requested_ ABSL_GUARDED_BY(mu_) = false;
  std::uint64_t ended_ ABSL_GUARDED_BY(mu_) = 0;
  std::string activity_ ABSL_GUARDED_BY(mu_);  // "" between sweeps
  std::optional<Timestamp> succeeded_at_ ABSL_GUARDED_BY(mu_);
  absl::Status error_ ABSL_GUARDED_BY(mu_);

  std::optional<daybook::internal::PeriodicTask> task_;
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_SWEEP_SWEEPER_H_
