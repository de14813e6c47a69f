#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_SCRUB_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_SCRUB_H_

#include <cstdint>
#include <functional>

#include "absl/status/status.h"
#include "daybook/store/event_store.h"

// Finds damage in an open event store, so that a cluster can replace the replica. For a store that is not on disk,
// these functions do nothing and return OK.
//
// Thread safety: free functions. Other threads may use the store meanwhile.
namespace daybook::store::internal {

// Verifies the files that the store needs at its next open. It bypasses the block cache, and also the page cache where
// direct I/O works. Files that appear after it has begun are left to the next call.
//
// After about every MiB, and at the end, it calls `pace` with the bytes read since the last call. `pace` may sleep: no
// lock is held, and files can be deleted.
//   kDataLoss     a file is corrupt, truncated, missing or on a bad sector; the message names it
//   kCancelled    `pace` returned false
//   kUnavailable  any other error, which says nothing about the data
// Precondition: the store's directory has not been moved or deleted.
absl::Status ScrubLog(EventStore& log, const std::function<bool(std::uint64_t bytes)>& pace);

// From now on, a call that meets damage returns kUnavailable with the reason REPLICA_DAMAGED instead of kDataLoss.
void TreatAsReplica(EventStore& log);

// The first damage that a read, ScrubLog or a background job has met, as kDataLoss; otherwise OK. It is set before any
// caller sees that error. It never blocks.
absl::Status KnownDamage(EventStore& log);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_SCRUB_H_
