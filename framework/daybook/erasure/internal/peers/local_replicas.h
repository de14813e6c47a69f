#ifndef DAYBOOK_ERASURE_INTERNAL_PEERS_LOCAL_REPLICAS_H_
#define DAYBOOK_ERASURE_INTERNAL_PEERS_LOCAL_REPLICAS_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/engine.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/store/internal/history.h"

namespace daybook::erasure::internal {

// Keeps the list of erasures true to the files of an instance whose replicas come and go.
//
// Thread safety: any thread.
// Invariants:
//   1. A replica has a note for each erasure that was swept in its own files. The notes move with the files, and a
//      replica that is rebuilt from the journal has none.
//   2. After Check has returned OK, each swept erasure has that note in every local replica that it affects, and the
//      data directory has no files of any other replica.
class LocalReplicas {
 public:
  // By partition; null where there is no replica. A replica cannot be removed while its pointer lives.
  using Held = std::vector<std::shared_ptr<store::EventStore>>;
  using OnArrival = std::function<absl::Status(store::EventStore& replica)>;

  // The first three arguments outlive it.
  LocalReplicas(app::Engine& engine, ErasureList& list, const Rules& rules, OnArrival on_arrival)
      : engine_(engine), list_(list), rules_(rules), on_arrival_(std::move(on_arrival)) {}

  // Reopens the erasures that a replica has brought back.
  absl::Status Update() ABSL_LOCKS_EXCLUDED(mu_);
  // Updates, and then returns kUnavailable if there are files that no sweep reaches.
  absl::Status Check() ABSL_LOCKS_EXCLUDED(mu_);

  // Reopens the erasures that a running read model had not reached at these marks. It may get the original events
  // from a peer.
  absl::Status ReopenBehind(const std::vector<store::internal::ModelMark>& marks);

  // Begins a sweep of the pending erasures, except those at the packed places `skipped`.
  absl::StatusOr<Held> BeginSweep(const std::set<std::uint64_t>& skipped) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status NoteSwept(const Held& replicas, const std::vector<ErasureNote>& erasures) const;

  // Returns whether erasures have been reopened since the last call.
  bool TakeReopened() { return has_reopened_.exchange(false); }

 private:
  absl::StatusOr<Held> HoldAndCompare() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool Affects(const ErasureNote& erasure, std::size_t partition) const;
  std::set<std::size_t> PartitionsOnDisk() const;
  // A null replica counts as unswept.
  absl::Status FindReturned(std::size_t partition, store::EventStore* replica, const std::vector<ErasureNote>& erasures)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status Reopen(const std::vector<ErasureNote>& erasures);

  app::Engine& engine_;
  ErasureList& list_;
  const Rules& rules_;
  const OnArrival on_arrival_;
  std::atomic<bool> has_reopened_ = false;

  absl::Mutex mu_;
  std::vector<std::weak_ptr<store::EventStore>> compared_ ABSL_GUARDED_BY(mu_){list_.logs().size()};
  std::uint64_t compared_marks_ ABSL_GUARDED_BY(mu_) = 0;
  // The replicas of the last run that have not been compared. One may have arrived just before a crash.
  std::set<std::size_t> unseen_ ABSL_GUARDED_BY(mu_) = PartitionsOnDisk();
  // The packed places of erasures whose values have arrived since their sweep began. Even if the replica leaves again,
  // the to-do lists may have copied them.
  std::set<std::uint64_t> returned_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_PEERS_LOCAL_REPLICAS_H_
