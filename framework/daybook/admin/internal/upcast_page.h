#ifndef DAYBOOK_ADMIN_INTERNAL_UPCAST_PAGE_H_
#define DAYBOOK_ADMIN_INTERNAL_UPCAST_PAGE_H_

#include "daybook/app/engine.h"
#include "daybook/http/router.h"

namespace daybook::app::internal {

// Adds the admin page from which `daybook events` learns what stored events are read as. It is local only.
//
//   GET /upcasts?partition=0&from=1204       {"events":[{"position","parts":[{"type","data"}]}],"next":2204}
//
// It covers the positions before `next`, and lists the events that have an upcaster. Data is in base64. An event whose
// upcaster fails has "error" instead of "parts".
//
// Thread safety: the page from any thread. The engine outlives it.
void AddUpcastPage(Engine& engine, http::Router& router);

// Returns the events that a stored event is read as.
absl::StatusOr<std::vector<codec::Upcasters::Part>> Upcast(const AggregatePart& aggregate,
                                                           const store::EventView& event);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ADMIN_INTERNAL_UPCAST_PAGE_H_
