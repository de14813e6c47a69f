#ifndef DAYBOOK_CLUSTER_INTERNAL_JOURNAL_BATCH_H_
#define DAYBOOK_CLUSTER_INTERNAL_JOURNAL_BATCH_H_

#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

namespace daybook::cluster {

// A whole store::Batch as the journal has it. It holds results: the revision that each stream had, not the one that was
// expected. So each replica that applies the batch checks that it is equal to the leader's.
//
//   const std::string bytes = EncodeBatch(batch, Position(18), {{Revision(3)}});   // appends to one stream
//   DAYBOOK_ASSIGN_OR_RETURN(store::Batch copied, DecodeBatch(bytes));
//
// `first_position` is the log's next one, even for a batch without events. `revisions` has the revision of each
// append's stream before that append. The epoch is left out: it is in the batch's records.
// `snapshots` are added to those of the batch. docs/internals/formats/journal.md describes the bytes.
//
// Thread safety: free functions.
std::string EncodeBatch(const store::Batch& batch, Position first_position, std::span<const Revision> revisions,
                        std::span<const store::SnapshotRow> snapshots = {});

// kDataLoss: the bytes are no batch.
absl::StatusOr<store::Batch> DecodeBatch(std::string_view bytes);

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_JOURNAL_BATCH_H_
