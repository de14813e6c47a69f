#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_FOLD_WATCH_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_FOLD_WATCH_H_

#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/engine.h"
#include "daybook/engine/internal/upgrade/check_progress.h"
#include "daybook/engine/internal/upgrade/fold_sample.h"
#include "daybook/engine/internal/upgrade/pacer.h"
#include "daybook/engine/internal/upgrade/tag_watch.h"

namespace daybook::app::internal {

// Compares the rows, snapshots and tags of a data directory with what a new build makes of the events. Samples come
// first, because they find most changes within a second. Complete passes follow, and continue after a restart. A
// difference is handled like a raised version, once per build. A query service compares its own rows, and leaves the
// external models to the command side, which writes them.
//
// Thread safety: CheckRowSample first; then one thread each for Check, CheckExternalModels and RepairTagsOnDemand. The
// other methods from any. The engine outlives it.
class FoldWatch {
 public:
  // Applies the recorded corrections, so create it before any state is loaded. `program` identifies the build.
  FoldWatch(const ServiceParts& parts, Engine& engine, std::string program);

  // Returns whether another build may have written the data.
  bool is_new_build() const { return is_new_build_; }
  // For a new build, it rebuilds the models that fail the row sample (row_sample.h). An error must end the start.
  absl::Status CheckRowSample();
  // Call it again after an error. It skips what it has finished.
  absl::Status Check(Pacer& pacer);
  // Compares the external models that ask for it. They do so again after a restore of their database.
  absl::Status CheckExternalModels(Pacer& pacer);
  // As TagWatch::RepairOnDemand.
  void RepairTagsOnDemand(const std::stop_token& stop);
  // Describes the differences, and what cannot be compared; "" if there is nothing to say.
  std::string report() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  bool IsCorrected(const std::string& category) const;
  FoldSample SampleOf(const AggregatePart& aggregate, const std::vector<std::string>& models, Pacer& pacer) const;

  absl::Status CheckSamples(Pacer& pacer);
  absl::Status CheckAllRows(Pacer& pacer);
  absl::Status CheckAllSnapshots(Pacer& pacer);
  absl::Status CheckExternal(const std::string& model, const std::string& category, Pacer& pacer);
  absl::StatusOr<std::string> FindInSample(const FoldSample& sample, const std::stop_token& stop) const;
  absl::StatusOr<std::string> FindInAllStreams(const FoldSample& sample, const std::string& pass, Pacer& pacer);

  // Does nothing if `difference` is empty.
  absl::Status CorrectStates(const std::string& category, const std::string& difference);
  void NoteRebuild(const std::string& difference) ABSL_LOCKS_EXCLUDED(mu_);
  // Replaces what report() says about `subject`.
  void Note(const std::string& subject, const std::string& text) ABSL_LOCKS_EXCLUDED(mu_);

  Engine& engine_;
  const std::string program_;
  CheckProgress progress_;
  // Constant after construction.
  bool is_new_build_ = false;
  std::map<std::string, std::vector<std::string>> folds_;  // the categories, with the embedded models that fold them
  std::optional<TagWatch> tags_;                           // unless this process stores no events
  // Only Check uses it.
  bool has_sampled_ = false;

  mutable absl::Mutex mu_;
  std::map<std::string, std::string> notes_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_FOLD_WATCH_H_
