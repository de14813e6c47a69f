#ifndef DAYBOOK_ERASURE_INTERNAL_TRACKED_LOG_H_
#define DAYBOOK_ERASURE_INTERNAL_TRACKED_LOG_H_

#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/log_sweep.h"
#include "daybook/erasure/internal/report.h"
#include "daybook/erasure/internal/restore_guard.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/erasure/internal/sweeper.h"
#include "daybook/erasure/sweep.h"

namespace daybook::erasure::internal {

// Follows a service's log, and keeps its list of erasures, its register and its metrics up to date. If a restore has
// undone erasures, it withholds reads until they have been repeated and swept.
// Thread safety: Open and Start from the host's thread; everything else from any thread.
class TrackedLog {
 public:
  TrackedLog(app::Engine& engine, const std::vector<AggregatePart>& aggregates, std::string register_file,
             absl::Duration outcome_retention);

  absl::Status Open();
  // Call it between Open and Start.
  absl::Status RepeatLost(const RepeatErasure& repeat);
  // The sweeper is a part of the host.
  void Start(Sweeper& sweeper, app::Host& host);

  absl::StatusOr<SweepEnd> Sweep(const SweepContext& context) { return SweepLog(engine_, rules_, list_, context); }
  absl::Status Describe(std::vector<app::internal::DataCopy> copies, const ReportFilter& filter,
                        v1::ErasureReport& report);
  bool has_erasing_types() const { return rules_.has_erasing_types(); }
  // Returns the error of the last search for erasing events, or of the register.
  absl::Status error() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  void Follow() ABSL_LOCKS_EXCLUDED(mu_);
  void ResumeReadsIfSafe(Sweeper& sweeper);
  absl::Status Readiness() const;

  app::Engine& engine_;
  const absl::Duration outcome_retention_;
  const Rules rules_;
  RestoreGuard guard_;
  ErasureList list_;
  std::stop_source stop_;

  // Set once the missing erasures have been repeated. Only the task uses them.
  std::optional<LogPlaces> repeated_by_;
  std::uint64_t awaited_sweeps_ = 0;

  mutable absl::Mutex mu_;
  absl::Status error_ ABSL_GUARDED_BY(mu_);

  std::optional<daybook::internal::PeriodicTask> task_;
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_TRACKED_LOG_H_
