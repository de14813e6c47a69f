#ifndef DAYBOOK_STORE_INTERNAL_BATCH_ENCODING_H_
#define DAYBOOK_STORE_INTERNAL_BATCH_ENCODING_H_

#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

// The encoding of a batch in the journal and in continuous backups. cluster/internal/journal_batch.h describes the
// parameters.
// Thread safety: free functions.
namespace daybook::store::internal {

std::string EncodeBatch(const Batch& batch, Position first_position, std::span<const Revision> revisions,
                        std::span<const SnapshotRow> snapshots);

// kDataLoss: the bytes are not a batch.
absl::StatusOr<Batch> DecodeBatch(std::string_view bytes);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_INTERNAL_BATCH_ENCODING_H_
