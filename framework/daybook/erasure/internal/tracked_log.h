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
#include "daybook/engine/internal/peer_channel.h"
#include "daybook/erasure/internal/erased_processes.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/filtered_log.h"
#include "daybook/erasure/internal/hidden_events.h"
#include "daybook/erasure/internal/peers/resumed_models.h"
#include "daybook/erasure/internal/restore/lost_erasures.h"
#include "daybook/erasure/internal/restore/restore_guard.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/erasure/internal/sweep/log_sweep.h"
#include "daybook/erasure/internal/sweep/purged_erasures.h"
#include "daybook/erasure/internal/sweep/report.h"
#include "daybook/erasure/internal/sweep/sweeper.h"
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
    NoteStore* separate_notes;  // null without --copies
  };

  // The engine and the parts must be there whenever a method is called.
  TrackedLog(app::Engine& engine, const Parts& parts, SweepOptions options);

  // From here on, the engine hides erased values. Call it before the engine's process managers start.
  absl::Status Open();
  // Repeats the lost erasures if the options say how, and starts the background work. `sweeper` may be null, and is
  // otherwise a part of the host.
  absl::Status StartFollowing(Sweeper* sweeper, app::Host& host);
  void AddMetrics(observe::Metrics& metrics);
  // Records and registers the new erasures now. The background work does so too.
  void Follow() ABSL_LOCKS_EXCLUDED(mu_);

  std::unique_ptr<store::EventStore> Filter(store::EventStore& log) override;
  absl::StatusOr<bool> Filters(const StreamId& stream) override;
  std::shared_ptr<const app::internal::Withheld> withheld() const override { return lost_.withheld(); }
  bool IsErasedId(const StreamId& stream) const override { return is_compared_ && erased_ids_.contains(stream.text()); }

  absl::StatusOr<SweepEnd> Sweep(const SweepContext& context);
  void IncludePeersInNextSweep() { includes_peers_ = true; }
  absl::Status ForgetInstance(const std::string& address) { return peers_.Forget(address); }
  absl::Status Describe(std::vector<app::internal::DataCopy> copies, const ReportFilter& filter,
                        v1::ErasureReport& report);
  const SweepOptions& options() const { return options_; }
  // Returns how long the first sweep still had to wait when Open was called.
  absl::Duration first_sweep_wait() const { return first_sweep_wait_; }
  bool has_erasing_types() const { return rules_.has_erasing_types(); }
  // Returns the error of the last search for erasing events, or of the register.
  absl::Status error() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  SweptLog swept_log() {
    return {engine_, rules_, list_, hidden_, purged_, exposures_, peers_, processes_, replicas_.get(), resumed_.get()};
  }
  std::unique_ptr<LocalReplicas> NewReplicas();
  std::unique_ptr<ResumedModels> NewResumedModels();
  absl::Status BeginFirstSweepWait();
  absl::Status NoteModelsAtStart();
  absl::Status HideNoted();
  absl::Status CompareRegister();
  // With --copies, the comparison may need peers, and thus waits until this instance has joined them.
  absl::Status AwaitComparison(app::Host& host);
  absl::Status WithholdLost();
  absl::Status RepeatLost();
  absl::Status OnEvent(const store::EventView& event, PartitionId partition, const ErasureNote* erasure);
  void OnRecording(const std::vector<ErasureNote>& erasures);
  // With --copies: searches only the partitions that can affect the stream.
  absl::StatusOr<Revision> CutoffOf(std::string_view stream, ReadOf read);
  // Searches for erasures. It fails only for a partition from which the process instance may have values.
  absl::Status CatchUpFor(const StreamId& process);
  bool WithholdsCall(const StreamId& process, std::string_view call_id);
  std::string DescribeLost() const;

  app::Engine& engine_;
  const absl::Duration outcome_retention_;
  const SweepOptions options_;
  const Rules rules_;
  const std::vector<app::internal::ModelPart>* const models_;  // may be null
  app::internal::PeerChannel* const cluster_;                  // may be null
  const bool is_partial_;
  const std::unique_ptr<NoteStore> log_notes_;
  NoteStore* const notes_;  // may be null
  NotedExposures exposures_;
  RestoreGuard guard_;
  ErasureList list_;
  HiddenEvents hidden_;
  ErasedProcesses processes_;
  LostErasures lost_;
  const std::unique_ptr<LocalReplicas> replicas_;  // only with --copies, on disk
  PurgedErasures purged_;
  PeerSurvey peers_;
  const std::unique_ptr<ResumedModels> resumed_;  // only with replicas_
  std::vector<store::internal::ModelMark> marks_at_start_;
  absl::Duration first_sweep_wait_;        // constant after Open
  bool has_swept_ = false;                 // since the start; used by Sweep only
  std::atomic<bool> is_compared_ = false;  // with the register; until then, the log is not searched
  std::atomic<bool> includes_peers_ = false;
  StringSet erased_ids_;                   // constant once is_compared_
  std::atomic<bool> wants_sweep_ = false;  // the lost erasures have been repeated
  std::stop_source stop_;

  mutable absl::Mutex mu_;
  absl::Status error_ ABSL_GUARDED_BY(mu_);

  std::optional<daybook::internal::PeriodicTask> follower_;
  std::optional<daybook::internal::PeriodicTask> transport_;    // runs processes_
  std::optional<daybook::internal::PeriodicTask> model_check_;  // runs resumed_
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_TRACKED_LOG_H_
