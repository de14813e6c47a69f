#ifndef DAYBOOK_ERASURE_INTERNAL_PEERS_RESUMED_MODELS_H_
#define DAYBOOK_ERASURE_INTERNAL_PEERS_RESUMED_MODELS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/peers/model_feeds.h"
#include "daybook/erasure/internal/peers/note_store.h"
#include "daybook/erasure/internal/peers/noted_exposures.h"
#include "daybook/erasure/internal/peers/peer_survey.h"
#include "daybook/store/internal/history.h"

namespace daybook::erasure::internal {

// Finds the read models that continue with a peer's rewritten events, after they have stored a stream's original
// values. Such a model may be unable to find its rows, so it is rebuilt.
//
// A sweep waits for the read models of all instances. So this happens only in a data directory that the sweep did not
// ask: one from a backup or a volume snapshot, or one that was forgotten.
//
// Thread safety: Open first; Update from one thread at a time; everything else from any thread.
// Invariants:
//   1. This instance agrees to a sweep only after Check has returned OK. An unchecked erasure that is already being
//      rewritten was therefore swept without it.
//   2. The erasures of a partition are checked in order, and the position of the last one is stored.
class ResumedModels {
 public:
  // All arguments outlive it.
  ResumedModels(app::Engine& engine, const Rules& rules, ErasureList& list, NoteStore& notes, NotedExposures& exposures,
                PeerSurvey& peers)
      : engine_(engine),
        rules_(rules),
        notes_(notes),
        exposures_(exposures),
        peers_(peers),
        feeds_(rules, list, notes) {}

  // Call it before the read models start from these marks. It must outlive them.
  absl::Status Open(const std::vector<app::internal::ModelPart>& parts,
                    const std::vector<store::internal::ModelMark>& marks) ABSL_LOCKS_EXCLUDED(mu_);

  // Queues pending erasures. Those of a later call follow them in their partitions, or repeat them.
  void Add(const std::vector<ErasureNote>& erasures) ABSL_LOCKS_EXCLUDED(mu_);
  // Checks the queued erasures. It asks all instances, and blocks for a few seconds if one does not respond.
  void Update() ABSL_LOCKS_EXCLUDED(mu_);

  // kUnavailable: the erasure has not been checked, or a read model awaits its rebuild.
  absl::Status Check(const ErasureNote& erasure) const ABSL_LOCKS_EXCLUDED(mu_);
  // Returns an error once a rebuild has been requested. The next start does it.
  absl::Status rebuild() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  // Returns the models that may have got the stream's original values.
  absl::StatusOr<std::vector<std::string>> ModelsAtRisk(const ErasureNote& erasure);
  absl::Status CheckAll(const std::vector<ErasureNote>& erasures) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status RebuildAffected(const ErasureNote& erasure) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status StoreChecked(std::uint32_t partition, Position position) ABSL_LOCKS_EXCLUDED(mu_);

  app::Engine& engine_;
  const Rules& rules_;
  NoteStore& notes_;
  NotedExposures& exposures_;
  PeerSurvey& peers_;
  ModelFeeds feeds_;
  std::map<std::string, std::vector<std::string>> models_;  // by the category that they read; constant after Open
  absl::Duration retry_at_;                                 // monotonic; only Update uses it

  mutable absl::Mutex mu_;
  std::vector<Position> checked_ ABSL_GUARDED_BY(mu_){engine_.partitions().size()};  // by partition
  std::vector<ErasureNote> queue_ ABSL_GUARDED_BY(mu_);
  absl::Status obstacle_ ABSL_GUARDED_BY(mu_);  // of the last Update
  absl::Status rebuild_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_PEERS_RESUMED_MODELS_H_
