#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_CHECKED_EVENTS_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_CHECKED_EVENTS_H_

#include <string>
#include <vector>

#include "daybook/app/host.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/engine/internal/startup/schema_check.h"
#include "daybook/projection/internal/event_source.h"
#include "daybook/topics/internal/query/command_service_watch.h"

namespace daybook::topics::internal {

// Wraps the sources of a query service that reads topics. Their feeds fail with SCHEMA_INCOMPATIBLE, before their first
// event, if `reader` would misread what `schemas_topic` or the command side describes. They also fail soon after
// a later writer adds such schemas to the topic. `watch` may be null.
// The host keeps the new sources, and the other arguments must outlive them.
void CheckSchemasBeforeEvents(std::vector<projection::EventSource*>& sources, const app::internal::SchemaReader& reader,
                              bus::Bus& bus, const std::string& schemas_topic, const CommandServiceWatch* watch,
                              app::Host& host);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_CHECKED_EVENTS_H_
