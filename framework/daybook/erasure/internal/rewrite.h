#ifndef DAYBOOK_ERASURE_INTERNAL_REWRITE_H_
#define DAYBOOK_ERASURE_INTERNAL_REWRITE_H_

#include <cstddef>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/core/log_place.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/store/event_store.h"
#include "daybook/store/rocks/internal/log_rewrite.h"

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

// Returns the process instances to which the erasing event is routed.
absl::StatusOr<std::vector<StreamId>> ProcessesOf(const std::vector<store::EventStore*>& logs, const Rules& rules,
                                                  const AggregatePart& aggregate, const ErasureNote& erasure);

// Plans the removal of a process instance's states and payloads from before the erasing event at `erased`. A running
// instance keeps its current state, and one that has ended keeps none. `planned` has the rewrites that are not applied
// yet. kUnavailable: a command or a call still needs its payload. kFailedPrecondition: the instance runs with personal
// data, and has not handled the event.
absl::StatusOr<Rewrite> PlanProcess(store::EventStore& log, const AggregatePart& process, const StreamId& instance,
                                    LogPlace erased, const store::StreamHead& head, const Rewrite& planned);

// Calls `visit` with each event of a stream, up to the revision `last`.
absl::Status VisitStream(store::EventStore& log, const StreamId& stream, Revision last,
                         absl::FunctionRef<absl::Status(const store::EventView&)> visit);

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_REWRITE_H_
