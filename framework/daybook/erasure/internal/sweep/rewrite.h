#ifndef DAYBOOK_ERASURE_INTERNAL_SWEEP_REWRITE_H_
#define DAYBOOK_ERASURE_INTERNAL_SWEEP_REWRITE_H_

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/erasure/internal/erased_instance.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/store/event_store.h"
#include "daybook/store/rocks/internal/log_rewrite.h"
#include "daybook/v1/process.pb.h"

// Works out what an erasure changes, without writing anything. User code may throw. Thread safety: free functions.
namespace daybook::erasure::internal {

// The changes to one log.
struct Rewrite {
  store::TagPositions tags;
  store::internal::StreamRevisions snapshots;
  store::internal::EventReplacements events;
};

// Plans the rewrite of the events before an erasing event. kFailedPrecondition: it would change the state.
absl::StatusOr<Rewrite> PlanStream(store::EventStore& log, const AggregatePart& aggregate, const ErasureNote& erasure);

// Plans the removal of a process instance's values before its boundary. `planned` has the rewrites that are not applied
// yet. kUnavailable: a command or a call still needs its payload.
absl::StatusOr<Rewrite> PlanProcess(store::EventStore& log, const StreamId& instance, const ErasedInstance& erased,
                                    const Rewrite& planned);

// Calls `visit` with each event of a stream, up to the revision `last`.
absl::Status VisitStream(store::EventStore& log, const StreamId& stream, Revision last,
                         absl::FunctionRef<absl::Status(const store::EventView&)> visit);

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_SWEEP_REWRITE_H_
