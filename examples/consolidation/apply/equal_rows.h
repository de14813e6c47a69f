#ifndef DAYBOOK_CONSOLIDATION_APPLY_EQUAL_ROWS_H_
#define DAYBOOK_CONSOLIDATION_APPLY_EQUAL_ROWS_H_

#include "consolidation/apply/batch.h"

namespace tables::apply {

// Returns whether the destination's row with this key has the change's translated values, apart from new numbers.
absl::StatusOr<bool> EqualsRow(Batch& batch, Change& change, const Values& key);

// For a row that is the same as another: returns whether merge_equal made it so. Unlike a decision, that rule requires
// the two to stay equal.
absl::StatusOr<bool> IsMergedByRule(Connection& database, const Change& change);

// Makes a merged row the one that is written, if the source of the written one has deleted it. The numbers stay.
absl::StatusOr<bool> TakeOverRow(Batch& batch, Change& change);

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_EQUAL_ROWS_H_
