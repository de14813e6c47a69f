#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_IDLE_PROCESSES_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_IDLE_PROCESSES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/store/rocks/rocks_event_reader.h"

namespace daybook::topics::internal {

// Returns the categories of the enabled process managers, without the outboxes. It rebuilds their to-do lists in the
// folder `scratch`, and then deletes it, because the stored lists may be missing or behind the logs.
//
// Thread safety: a free function. kFailedPrecondition: a process has a pending input.
absl::StatusOr<std::vector<std::string>> IdleProcesses(const app::internal::ServiceParts& parts,
                                                       const std::vector<const store::RocksEventReader*>& logs,
                                                       const std::string& scratch);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_IDLE_PROCESSES_H_
