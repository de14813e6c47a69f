#ifndef DAYBOOK_CONSOLIDATION_APPLY_TRIGGERS_H_
#define DAYBOOK_CONSOLIDATION_APPLY_TRIGGERS_H_

#include <string>

#include "consolidation/apply/batch.h"

namespace tables::apply {

// Adds the triggers and rules that the plan does not decide, or that the user cannot disable, to the table's problems.
absl::Status FindTriggerProblems(Connection& database, Table& table);

// Disables the skipped triggers and rules that the batch could fire. Returns the SQL that enables them, which must run
// before the commit, so that other sessions never see them disabled.
absl::StatusOr<std::string> DisableTriggers(Batch& batch);

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_TRIGGERS_H_
