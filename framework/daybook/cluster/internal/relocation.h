#ifndef DAYBOOK_CLUSTER_INTERNAL_RELOCATION_H_
#define DAYBOOK_CLUSTER_INTERNAL_RELOCATION_H_

#include <cstddef>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/cluster/internal/journal_import.h"

namespace daybook::cluster::internal {

// Like ImportLogs, but without a journal: the new stores become the logs of a single instance.
// Thread safety: a free function.
absl::StatusOr<ImportReport> RelocateLogs(
    const ImportOptions& options, const std::vector<const store::RocksEventReader*>& logs, std::size_t partitions,
    absl::FunctionRef<absl::StatusOr<std::vector<store::EventStore*>>()> open_stores);

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_RELOCATION_H_
