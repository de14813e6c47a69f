#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_STOPPED_LOG_SOURCE_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_STOPPED_LOG_SOURCE_H_

#include <memory>

#include "daybook/projection/internal/event_source.h"
#include "daybook/store/rocks/rocks_event_reader.h"

namespace daybook::topics::internal {

// Feeds the log of a stopped service to new projections. The log outlives the source. Thread safety: as EventSource.
std::unique_ptr<projection::EventSource> NewStoppedLogSource(const store::RocksEventReader& log);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_STOPPED_LOG_SOURCE_H_
