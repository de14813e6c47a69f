// Finds the names of files that several sources use. The merge copies no files, so one would replace the other.
#ifndef DAYBOOK_CONSOLIDATION_APPLY_SHARED_FILES_H_
#define DAYBOOK_CONSOLIDATION_APPLY_SHARED_FILES_H_

#include <vector>

#include "absl/status/statusor.h"
#include "consolidation/apply/duplicates.h"
#include "consolidation/apply/schema.h"

namespace tables::apply {

// Compares all columns of all tables, and returns at most one duplicate for each column. The destination's own rows
// count as another source.
absl::StatusOr<std::vector<Duplicate>> FindSharedFiles(Connection& destination, const Schema& schema);

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_SHARED_FILES_H_
