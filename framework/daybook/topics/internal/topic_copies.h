#ifndef DAYBOOK_TOPICS_INTERNAL_TOPIC_COPIES_H_
#define DAYBOOK_TOPICS_INTERNAL_TOPIC_COPIES_H_

#include <functional>
#include <string>
#include <vector>

#include "daybook/app/internal/erased_data.h"
#include "daybook/bus/internal/admin.h"
#include "daybook/bus/internal/event_publisher.h"
#include "daybook/core/internal/log_place.h"

// Lists topics among the places that hold copies of a service's data (app::Host::copies).
//
// Thread safety: free functions. `admin` must outlive the entries.
namespace daybook::topics::internal {

using DataCopies = std::vector<app::internal::DataCopy>;

// Returns one entry for several topics, with the longest of their lifetimes. A missing topic holds nothing.
app::internal::DataCopy CopyOnTopics(bus::Admin& admin, std::string place, std::vector<std::string> topics,
                                     std::string remedy);

// These add the topics and their dead-letter topics. `has_passed` may be empty.
void AddCommandTopicCopies(bus::Admin& admin, const std::vector<std::string>& topics, DataCopies& copies);
void AddPublishedCopies(bus::Admin& admin, const std::vector<bus::EventRoute>& routes,
                        const std::function<bool(LogPlace)>& has_passed, DataCopies& copies);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_TOPIC_COPIES_H_
