#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_REMOTE_EVENTS_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_REMOTE_EVENTS_H_

#include <memory>
#include <optional>

#include "daybook/core/strong.h"
#include "daybook/projection/internal/event_source.h"
#include "daybook/topics/internal/query/command_service_watch.h"

namespace daybook::topics::internal {

struct RemoteEventsOptions {
  PartitionId partition;
  // A position at which the read models were complete in an earlier run. Those that have reached it are served even
  // while the command side is down. Without it, they wait for the command side's first load.
  std::optional<Position> complete_at;
  bool omits_process_events = false;  // for a program that does not know their types
};

// Returns the stored events of one partition, read from the command side. Each feed holds one page at a time, and
// feeds at the same position share it. The watch must outlive the source.
std::unique_ptr<projection::EventSource> NewRemoteEventSource(const RemoteEventsOptions& options,
                                                              CommandServiceWatch& watch);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_REMOTE_EVENTS_H_
