#ifndef DAYBOOK_ERASURE_INTERNAL_STREAM_SEARCH_H_
#define DAYBOOK_ERASURE_INTERNAL_STREAM_SEARCH_H_

#include <memory>
#include <vector>

#include "daybook/app/internal/erased_data.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/store/event_store.h"

namespace daybook::erasure::internal {

// Returns the revision of the stream's last erasing event, or 0.
absl::StatusOr<Revision> LastErasure(store::EventStore& log, const Rules& rules, std::string_view stream);

// Hides erased values in a query service, which cannot follow the log.
// Each cursor reads its streams backwards, up to their last erasing events. `streams` has all streams. It and the
// aggregates outlive the result.
std::unique_ptr<app::internal::ErasedData> NewStreamSearch(const std::vector<AggregatePart>& aggregates,
                                                           store::EventStore& streams);

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_STREAM_SEARCH_H_
