#include "daybook/cluster/internal/journal_batch.h"

#include "daybook/store/internal/batch_encoding.h"

namespace daybook::cluster {

std::string EncodeBatch(const store::Batch& batch, Position first_position, std::span<const Revision> revisions,
                        std::span<const store::SnapshotRow> snapshots) {
  return store::internal::EncodeBatch(batch, first_position, revisions, snapshots);
}

absl::StatusOr<store::Batch> DecodeBatch(std::string_view bytes) { return store::internal::DecodeBatch(bytes); }

}  // namespace daybook::cluster
