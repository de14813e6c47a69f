#ifndef DAYBOOK_ERASURE_INTERNAL_TRACKED_LOG_H_
#define DAYBOOK_ERASURE_INTERNAL_TRACKED_LOG_H_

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

namespace daybook::erasure::internal {

// Follows a service's log, and keeps its list of erasures, its register and its metrics up to date.
// Thread safety: Open and Start from the host's thread; everything else from any thread.
class TrackedLog {
 public:
  TrackedLog(app::Engine& engine, const std::vector<AggregatePart>& aggregates, std::string register_file,
             absl::Duration outcome_retention);

  // kUnimplemented: the log cannot be rewritten.
  absl::Status Open();
  void Start(app::Host& host);

  absl::StatusOr<SweepEnd> Sweep(const SweepContext& context) { return SweepLog(engine_, rules_, list_, context); }
  absl::Status Describe(std::vector<app::internal::DataCopy> copies, const ReportFilter& filter,
                        v1::ErasureReport& report);
  bool has_erasing_types() const { return rules_.has_erasing_types(); }
  // Returns the error of the last search for erasing events.
  absl::Status error() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  void Follow() ABSL_LOCKS_EXCLUDED(mu_);

  app::Engine& engine_;
  const absl::Duration outcome_retention_;
  const Rules rules_;
  RestoreGuard guard_;
  ErasureList list_;
  std::stop_source stop_;

  mutable absl::Mutex mu_;
  absl::Status error_ ABSL_GUARDED_BY(mu_);

  std::optional<daybook::internal::PeriodicTask> task_;
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_TRACKED_LOG_H_
