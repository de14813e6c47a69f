#ifndef DAYBOOK_ERASURE_INTERNAL_TRACKED_LOG_H_
#define DAYBOOK_ERASURE_INTERNAL_TRACKED_LOG_H_

#include <atomic>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/erasure/internal/erased_processes.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/hidden_events.h"
#include "daybook/erasure/internal/log_sweep.h"
#include "daybook/erasure/internal/lost_erasures.h"
#include "daybook/erasure/internal/purged_erasures.h"
#include "daybook/erasure/internal/report.h"
#include "daybook/erasure/internal/restore_guard.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/erasure/internal/sweeper.h"
#include "daybook/erasure/sweep.h"

namespace daybook::erasure::internal {

// Follows a service's log, and keeps its list of erasures, its register and its metrics up to date. It tells the engine
// which values to hide, and which states, rows and calls to withhold.
// Thread safety: Open and the Start methods from the host's thread; everything else from any thread.
class TrackedLog final : public app::internal::ErasedData {
 public:
  struct Parts {
    const std::vector<AggregatePart>& aggregates;
    const std::vector<app::internal::ModelPart>* models;  // null if other programs serve the reads
    absl::Duration outcome_retention;
  };

  // The engine and the parts must be there whenever a method is called.
  TrackedLog(app::Engine& engine, const Parts& parts, SweepOptions options);

  // From here on, the engine hides erased values. Call it before the engine's process managers start.
  absl::Status Open();
  // Repeats the lost erasures if the options say how, and starts the background work. `sweeper` may be null, and is
  // otherwise a part of the host.
  absl::Status StartFollowing(Sweeper* sweeper, app::Host& host);
  void AddMetrics(observe::Metrics& metrics);

  std::unique_ptr<store::EventStore> Filter(store::EventStore& log) override;
  absl::StatusOr<bool> Filters(const StreamId& stream) override;
  std::shared_ptr<const app::internal::Withheld> withheld() const override { return lost_.withheld(); }
  bool IsErasedId(const StreamId& stream) const override { return erased_ids_.contains(stream.text()); }

  absl::StatusOr<SweepEnd> Sweep(const SweepContext& context) {
    return SweepLog({engine_, rules_, list_, hidden_, purged_}, context);
  }
  absl::Status Describe(std::vector<app::internal::DataCopy> copies, const ReportFilter& filter,
                        v1::ErasureReport& report);
  const SweepOptions& options() const { return options_; }
  bool has_erasing_types() const { return rules_.has_erasing_types(); }
  // Returns the error of the last search for erasing events, or of the register.
  absl::Status error() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  absl::Status WithholdLost();
  absl::Status RepeatLost();
  void Hide(const ErasureNote& erasure);
  bool WithholdsCall(const StreamId& process, std::string_view call_id);
  void Follow() ABSL_LOCKS_EXCLUDED(mu_);
  std::string DescribeLost() const;

  app::Engine& engine_;
  const absl::Duration outcome_retention_;
  const SweepOptions options_;
  const Rules rules_;
  RestoreGuard guard_;
  ErasureList list_;
  HiddenEvents hidden_;
  ErasedProcesses processes_;
  LostErasures lost_;
  PurgedErasures purged_;
  StringSet erased_ids_;                   // constant after Open
  std::atomic<bool> wants_sweep_ = false;  // the lost erasures have been repeated
  std::stop_source stop_;

  mutable absl::Mutex mu_;
  absl::Status error_ ABSL_GUARDED_BY(mu_);

  std::optional<daybook::internal::PeriodicTask> follower_;
  std::optional<daybook::internal::PeriodicTask> carrier_;  // runs processes_
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_TRACKED_LOG_H_
