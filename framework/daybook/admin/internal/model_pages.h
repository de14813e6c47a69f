#ifndef DAYBOOK_ADMIN_INTERNAL_MODEL_PAGES_H_
#define DAYBOOK_ADMIN_INTERNAL_MODEL_PAGES_H_

#include <string>

#include "daybook/http/router.h"
#include "daybook/projection/projector.h"

namespace daybook::app {

// Routes of the admin address by which operators deal with read models; `daybook models` calls them.
//
//   GET  /models                                       where each stands
//   POST /models/{model}:serve                         serve this version, at once for all readers
//   DELETE /models/{model}                             remove a version that is not served
//   PUT  /models/{model}/rebuild                       rebuild it online; with ?wrong, serve no old rows meanwhile
//   DELETE /models/{model}/rebuild                     cancel that; with ?wrong, also if its rows are marked as wrong
//   GET  /models/{model}/parked?after=KEY              what it could not apply, up to 100 keys
//   POST /models/{model}/parked:retry?key=KEY          or ?all instead of a key; also :skip and :drop
//
// Thread safety: the routes from any thread. The runner outlives them.
void AddModelPages(projection::ProjectionRunner& runner, http::Router& router);

// What /readyz?verbose says of parked events; "" = none are.
std::string DescribeParked(const projection::ProjectionRunner& runner);

}  // namespace daybook::app

#endif  // DAYBOOK_ADMIN_INTERNAL_MODEL_PAGES_H_
