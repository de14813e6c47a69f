#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_TOPICS_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_TOPICS_H_

#include <cstddef>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/host.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/projection/internal/event_source.h"
#include "daybook/topics/internal/query/command_service_watch.h"
#include "daybook/topics/internal/query/followed_history.h"
#include "daybook/topics/internal/query/query_role.h"

namespace daybook::topics::internal {

// Returns a source for each partition of the event topics. The host keeps them, and exposes their metrics and dead
// letters. `bus`, `history` and `watch`, which may be null, must outlive them. The brokers need not be running.
absl::StatusOr<std::vector<projection::EventSource*>> OpenTopicSources(const QueryRoleOptions& options,
                                                                       std::size_t partitions, bus::Bus& bus,
                                                                       FollowedHistory& history,
                                                                       CommandServiceWatch* watch, app::Host& host);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_TOPICS_H_
