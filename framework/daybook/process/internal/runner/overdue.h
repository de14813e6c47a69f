#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_OVERDUE_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_OVERDUE_H_

#include "absl/time/time.h"
#include "daybook/core/timestamp.h"
#include "daybook/projection/read_model.h"

namespace daybook::process::internal {

// Returns how long the oldest event or due deadline on a to-do list has waited, whichever instance leads its partition.
// It skips damaged rows, which the runner reports. Thread safety: from any thread.
absl::Duration Overdue(const projection::ReadModel& todo_list, Timestamp now);

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_OVERDUE_H_
