#ifndef DAYBOOK_ENGINE_INTERNAL_STARTUP_MODEL_REBUILDS_H_
#define DAYBOOK_ENGINE_INTERNAL_STARTUP_MODEL_REBUILDS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/app/internal/finding.h"
#include "daybook/http/router.h"
#include "daybook/projection/internal/refold.h"

// Decides which read models a service rebuilds. Thread safety: AddPlannedModels and RequestExternalRebuilds before the
// read models start; everything else from any thread. The arguments outlive the routes.
namespace daybook::app::internal {

// Returns the embedded read models that a start would build, rebuild or delete. It writes nothing.
absl::StatusOr<Findings> PlanModels(const ServiceParts& parts, store::KeyValue& read_models);

// Returns whether the state that an embedded model has stored for the stream differs from `refold` at its revision.
// Returns false if it has none, if an operator has dropped events of the stream, or if its rows are known to be wrong.
absl::StatusOr<bool> HasOtherState(Engine& engine, const std::string& model, const StreamId& stream,
                                   const google::protobuf::Message& empty, const projection::internal::Refold& refold);

// Durably marks the rows of an embedded model as wrong, so that they are not served, and starts to rebuild them.
absl::Status RebuildWrongModel(Engine& engine, const std::string& model);

// Adds GET /console/rebuilds, and PUT and DELETE /console/rebuilds/{model}. They request a rebuild at the next start,
// with the empty file read-models/REBUILD-NAME.
void AddRebuildRoutes(const ServiceParts& parts, Engine& engine, http::Router& router);

// Adds the embedded models to the engine's runner, and logs and applies what PlanModels finds and operators have
// requested. Call it after the log was checked against the tables.
// kFailedPrecondition (reason SCHEMA_INCOMPATIBLE): a table is outdated, but its rebuild would lose changes.
absl::Status AddPlannedModels(const ServiceParts& parts, Engine& engine);
// Passes the requests on to the read models in other databases. Call it before they start.
void RequestExternalRebuilds(Engine& engine);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_STARTUP_MODEL_REBUILDS_H_
