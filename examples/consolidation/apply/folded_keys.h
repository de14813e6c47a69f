#ifndef DAYBOOK_CONSOLIDATION_APPLY_FOLDED_KEYS_H_
#define DAYBOOK_CONSOLIDATION_APPLY_FOLDED_KEYS_H_

#include "consolidation/apply/batch.h"

namespace tables::apply {

// A citext reference can differ from its parent's key in case, but the key map has only the parent's spelling. These
// functions do nothing unless the schema has such a reference.

// Indexes the key map and the waiting rows in lower case.
absl::Status IndexFoldedKeys(Connection& database, const Schema& schema);
// Finds the written parents that the newly added changes spell differently.
absl::Status LinkFoldedKeys(Batch& batch);
// Makes the rows due that wait for another spelling of a changed row.
absl::Status WakeFoldedKeys(Batch& batch);

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_FOLDED_KEYS_H_
