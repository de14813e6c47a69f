#ifndef DAYBOOK_ERASURE_INTERNAL_RESTORE_LOST_ERASURES_H_
#define DAYBOOK_ERASURE_INTERNAL_RESTORE_LOST_ERASURES_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/engine.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/exposures.h"
#include "daybook/erasure/internal/hidden_events.h"

namespace daybook::erasure::internal {

// Withholds what is affected by the erasures that a restore has undone, until they are repeated.
//
// Thread safety: Add before everything else; the rest from any thread.
// Invariants:
//   1. Until a stream's erasing event is stored again, all its events are hidden. So are those of the process
//      instances that got them, and these instances make no calls.
//   2. Its state and the rows that may come from it are withheld until the read models have applied that event.
//   3. The embedded read models do not wait for those in another database. Such a model can wait for a rollout to
//      finish, and the rollout waits for this instance to become ready.
class LostErasures {
 public:
  using Withheld = app::internal::Withheld;

  // The logs are by partition. `models` is null if it is unknown who reads the log. All arguments outlive it.
  LostErasures(app::Engine& engine, const Rules& rules, const std::vector<store::EventStore*>& logs,
               const std::vector<app::internal::ModelPart>* models, HiddenEvents& hidden)
      : engine_(engine), models_(models), hidden_(hidden), finder_(rules, logs) {}

  // Adds a stream that has data from before its registered erasure. Call Update afterwards.
  absl::Status Add(const StreamId& stream, std::int64_t erased_at_us) ABSL_LOCKS_EXCLUDED(mu_);
  // Follows the log. `erasure` is null unless the event erases.
  void OnEvent(const store::EventView& event, PartitionId partition, const ErasureNote* erasure)
      ABSL_LOCKS_EXCLUDED(mu_);
  // Brings withheld() up to date. Returns true once, when nothing is withheld any more.
  bool Update() ABSL_LOCKS_EXCLUDED(mu_);
  // Decides whether Executor::Load returns the states of the streams.
  enum class States : bool { kWithheld, kLoadable };
  void SetStates(States states) ABSL_LOCKS_EXCLUDED(mu_);

  bool is_empty() const { return is_empty_; }
  std::shared_ptr<const Withheld> withheld() const ABSL_LOCKS_EXCLUDED(snapshot_mu_);
  bool WithholdsCallsOf(const StreamId& instance) const ABSL_LOCKS_EXCLUDED(mu_);
  // Returns whether every caller is affected, because a served read model is withheld whole.
  bool AffectsEveryone() const;

 private:
  struct Stream {
    std::int64_t erased_at_us = 0;
    Exposures exposures;
    std::optional<LogPlace> repeated_at;
    bool is_applied_here = false;  // only read models in another database lack the repeated erasure
  };

  void Expose(Stream& stream, Exposures found) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  std::vector<std::string> ModelsOf(const Withheld::Names& categories) const;
  Withheld::Names ModelsOfStates() const;
  void ReleaseApplied() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Publish() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) ABSL_LOCKS_EXCLUDED(snapshot_mu_);

  app::Engine& engine_;
  const std::vector<app::internal::ModelPart>* const models_;
  HiddenEvents& hidden_;
  std::atomic<bool> is_empty_ = true;

  mutable absl::Mutex mu_;
  ExposureFinder finder_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, Stream, std::less<>> streams_ ABSL_GUARDED_BY(mu_);
  std::map<StreamId, std::size_t> instances_ ABSL_GUARDED_BY(mu_);  // each with its streams that are not repeated
  Withheld::Names models_of_states_ ABSL_GUARDED_BY(mu_);
  States states_ ABSL_GUARDED_BY(mu_) = States::kWithheld;
  bool has_changed_ ABSL_GUARDED_BY(mu_) = false;

  mutable absl::Mutex snapshot_mu_ ABSL_ACQUIRED_AFTER(mu_);
  std::shared_ptr<const Withheld> withheld_ ABSL_GUARDED_BY(snapshot_mu_);
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_RESTORE_LOST_ERASURES_H_
