#ifndef DAYBOOK_APP_INTERNAL_STARTUP_MODEL_REBUILDS_H_
#define DAYBOOK_APP_INTERNAL_STARTUP_MODEL_REBUILDS_H_

#include "absl/status/status.h"
#include "daybook/app/engine.h"
#include "daybook/http/router.h"

// Rebuilds a read model at the next start, because its readers could otherwise see it half empty. The request is the
// empty file read-models/REBUILD-NAME. Thread safety: the routes from any thread. The arguments outlive them.
namespace daybook::app::internal {

// Adds GET /console/rebuilds, and PUT and DELETE /console/rebuilds/{model}.
void AddRebuildRoutes(const ServiceParts& parts, Engine& engine, http::Router& router);

// Drops the requested tables. Call it after the log was checked against them, and before the projections open them.
absl::Status DropModelsToRebuild(Engine& engine);
// Passes the requests on to the read models in other databases. Call it before they start.
void RequestExternalRebuilds(Engine& engine);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_STARTUP_MODEL_REBUILDS_H_
