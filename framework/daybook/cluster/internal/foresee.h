#ifndef DAYBOOK_CLUSTER_INTERNAL_FORESEE_H_
#define DAYBOOK_CLUSTER_INTERNAL_FORESEE_H_

#include <vector>

#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

namespace daybook::cluster::internal {

// The result that an append will have.
struct Foreseen {
  Position first_position;          // the log's next one, even for a batch without events
  std::vector<Revision> revisions;  // of each append's stream before it
  store::Appended appended;
};

// Checks a batch as Append does, and writes nothing. It is called before the batch is sent, because one that no replica
// can apply would stop all of them. Errors as EventStore::Append.
// Precondition: nobody else writes to the store.
absl::StatusOr<Foreseen> Foresee(store::EventStore& store, const store::Batch& batch);

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_FORESEE_H_
