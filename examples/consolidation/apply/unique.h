#ifndef DAYBOOK_CONSOLIDATION_APPLY_UNIQUE_H_
#define DAYBOOK_CONSOLIDATION_APPLY_UNIQUE_H_

#include <string>

#include "consolidation/apply/batch.h"

namespace tables::apply {

// Returns the address of the row that has the change's values in a unique index, or nullopt if none can be found.
absl::StatusOr<Value> FindHolder(Batch& batch, const Change& change, const std::string& index);

// Gives rows temporary values in a unique index, so that other rows can take their present ones. `rows` need only
// their primary keys. kInvalidArgument: no column of the index can change.
absl::Status Vacate(Connection& database, const Table& table, const std::vector<const Values*>& rows,
                    const std::string& index);

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_UNIQUE_H_
