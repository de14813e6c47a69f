#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_REFILLED_EVENTS_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_REFILLED_EVENTS_H_

#include <memory>
#include <string>
#include <vector>

#include "daybook/bus/internal/bus.h"
#include "daybook/core/strong.h"
#include "daybook/projection/internal/event_source.h"
#include "daybook/topics/internal/query/command_service_watch.h"

namespace daybook::topics::internal {

// Returns the events of one partition. They come from `on_topics`, a bus::TopicEventSource, except for those that have
// expired there, which come from the command side. All arguments that are references must outlive the source.
//
// Invariant: a feed returns to the topics at offsets that it noted before it asked for the end of the log, and only
// after it has reached that end. So every record before those offsets is one that it has.
std::unique_ptr<projection::EventSource> NewRefilledEventSource(projection::EventSource& on_topics, bus::Bus& bus,
                                                                const std::vector<std::string>& topics,
                                                                PartitionId partition, CommandServiceWatch& watch);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_REFILLED_EVENTS_H_
