#ifndef DAYBOOK_RUNTIME_INTERNAL_COMMIT_POINT_H_
#define DAYBOOK_RUNTIME_INTERNAL_COMMIT_POINT_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime {

// The one place where the engines differ: makes a batch durable. Embedded: the synced write of the store. Clustered: a
// record in the journal, after which the store holds a copy (cluster/internal/journal_commit_point.h). Everything
// before and after is the same code.
//
// Thread safety: Begin is called before the partition's threads start. Then they call the rest, one call at a time, in
// the order of the decisions.
class CommitPoint {
 public:
  virtual ~CommitPoint() = default;

  // Begins a term: afterwards nobody else can commit, and the store holds all that was committed. Returns the epoch to
  // write under. 0: the store's own epoch shuts others out, and the partition claims it.
  virtual absl::StatusOr<WriterEpoch> Begin() { return WriterEpoch(); }

  // Returns when `batch` is durable and visible. An error whose effect may be unknown poisons the partition.
  virtual absl::StatusOr<store::Appended> Commit(const store::Batch& batch) = 0;

  // Called before answers that depend on the state and store nothing. OK: when it was called, nobody else could have
  // changed the state. An error poisons the partition.
  virtual absl::Status Confirm() { return absl::OkStatus(); }

  // Stores snapshots, or leaves them out: that costs a replay, nothing else. `store` is the partition's.
  virtual absl::Status WriteSnapshots(store::EventStore& store, const std::vector<store::SnapshotRow>& snapshots) {
    return store.WriteSnapshots(snapshots);
  }
};

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_INTERNAL_COMMIT_POINT_H_
