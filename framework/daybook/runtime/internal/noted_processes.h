#ifndef DAYBOOK_RUNTIME_INTERNAL_NOTED_PROCESSES_H_
#define DAYBOOK_RUNTIME_INTERNAL_NOTED_PROCESSES_H_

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

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_INTERNAL_NOTED_PROCESSES_H_
