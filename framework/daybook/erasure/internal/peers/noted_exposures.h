#ifndef DAYBOOK_ERASURE_INTERNAL_PEERS_NOTED_EXPOSURES_H_
#define DAYBOOK_ERASURE_INTERNAL_PEERS_NOTED_EXPOSURES_H_

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/exposures.h"
#include "daybook/erasure/internal/peers/note_store.h"
#include "daybook/v1/erasure.pb.h"

namespace daybook::erasure::internal {

// Remembers the process instances of each erasure. With --copies, another instance may rewrite the stream first, and
// a route that depends on a personal field is then gone. Thread safety: any thread.
class NotedExposures {
 public:
  // With null notes, it remembers nothing. Both arguments outlive it.
  NotedExposures(NoteStore* notes, const Rules& rules) : notes_(notes), rules_(rules) {}

  absl::StatusOr<v1::ErasureExposures> Read(const ErasureNote& erasure) const;

  // Adds to what is noted. It becomes durable with the next change of the list of erasures.
  absl::Status Merge(const ErasureNote& erasure, const v1::ErasureExposures& more) ABSL_LOCKS_EXCLUDED(mu_);

  // Notes `found`, and extends it with what was noted before.
  absl::Status Complete(const ErasureNote& erasure, Exposures& found);

  absl::Status SetRewritten(const ErasureNote& erasure);
  absl::Status SetBoundary(const ErasureNote& erasure, const StreamId& instance, Revision boundary);
  // Returns whether a sweep on any instance has found the process instance to be done with the erasure.
  bool HasBoundary(const ErasureNote& erasure, const StreamId& instance) const;

 private:
  NoteStore* const notes_;
  const Rules& rules_;
  absl::Mutex mu_;
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_PEERS_NOTED_EXPOSURES_H_
