#ifndef DAYBOOK_RUNTIME_INTERNAL_NOTED_PROCESSES_H_
#define DAYBOOK_RUNTIME_INTERNAL_NOTED_PROCESSES_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime {

// The categories of the process managers that have run on this log, so that some of its events are theirs. A program
// without them asks before it takes the log over.
absl::StatusOr<std::vector<std::string>> NotedProcesses(store::EventStore& store);

// Adds to them. It does not wait: the note is durable before whatever is given to the partition later.
void NoteProcesses(const std::vector<std::string>& categories, Partition& partition);

// The input under which a cluster stores its RequiredProcesses, with blanks between them.
inline constexpr char kRequiredProcesses[] = "daybook.processes.required";

// Returns the process managers that a cluster's leader of this log must run. Unlike NotedProcesses, it lacks those that
// were retired, or removed under an earlier release.
absl::StatusOr<std::set<std::string>> RequiredProcesses(store::EventStore& log);

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_INTERNAL_NOTED_PROCESSES_H_
