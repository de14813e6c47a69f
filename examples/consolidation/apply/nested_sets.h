// Joins the trees of a nested set. A decision gives a root a parent, and the application then rebuilds the positions.
// Rebuilt positions differ from the source's, so they are checked against the parent references.
#ifndef DAYBOOK_CONSOLIDATION_APPLY_NESTED_SETS_H_
#define DAYBOOK_CONSOLIDATION_APPLY_NESTED_SETS_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "consolidation/apply/schema.h"

namespace tables::apply {

// Returns the reference of a table to its own rows that is named like parent_id, or nullptr.
const Reference* ParentReference(const Table& table);
// Returns the column with the left bounds of a nested set whose trees move whole.
std::optional<std::size_t> LeftColumn(const Table& table);

struct RebuiltSet {
  Columns positions;  // empty unless a decision has given a node another parent
  std::int64_t broken_trees = 0;
};

absl::StatusOr<RebuiltSet> CheckRebuiltSet(Connection& database, const Table& table);

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_NESTED_SETS_H_
