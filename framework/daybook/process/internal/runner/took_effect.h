#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_TOOK_EFFECT_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_TOOK_EFFECT_H_

#include "absl/status/statusor.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/timestamp.h"
#include "daybook/process/internal/runner/own_processes.h"
#include "daybook/runtime/partition.h"

namespace daybook::process::internal {

// Returns whether an earlier run has sent `command`, which follows from the event at `cause`, and it took effect so
// long ago that its outcome may have expired. A more recent command is deduplicated by its outcome.
absl::StatusOr<bool> TookEffect(const bus::BusCommand& command, const LogPlace& cause, const OwnProcesses& own,
                                runtime::Partition& partition, Timestamp now);

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_TOOK_EFFECT_H_
