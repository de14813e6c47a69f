#ifndef DAYBOOK_ADMIN_INTERNAL_EVENT_PAGE_H_
#define DAYBOOK_ADMIN_INTERNAL_EVENT_PAGE_H_

#include <vector>

#include "daybook/http/router.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"

namespace daybook::app {

// A page of the admin address that gives the next events of a log, to programs on this machine;
// `daybook events --follow` calls it again and again.
//
//   GET /events?log=events/0&from=1204        {"events":[{"position","stream","revision","type","envelope","data"}]}
//
// Envelope and data are in base64. Without new events, the list is empty. There are up to 1,000 events or 4 MiB in one
// answer.
//
// Thread safety: the page from any thread. The stores outlive it.
void AddEventPage(const std::vector<store::OpenStore>& stores, http::Router& router);

}  // namespace daybook::app

#endif  // DAYBOOK_ADMIN_INTERNAL_EVENT_PAGE_H_
