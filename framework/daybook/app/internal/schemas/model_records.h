#ifndef DAYBOOK_APP_INTERNAL_SCHEMAS_MODEL_RECORDS_H_
#define DAYBOOK_APP_INTERNAL_SCHEMAS_MODEL_RECORDS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/key_value.h"

// The table of an embedded read model records the folds and row schemas that have written it.
// Thread safety: call these functions before the read models start.
namespace daybook::app::internal {

// Returns whether the service keeps this model in its own store, with its current settings.
bool RunsEmbedded(const ModelPart& model);

// Returns the models whose tables a start deletes, if they exist.
std::vector<std::string> ModelsToDelete(const ServiceParts& parts);

// Returns why this program cannot continue the stored table, or "" if it can.
absl::StatusOr<std::string> WhyOutdated(const ServiceParts& parts, const ModelPart& model,
                                        const projection::ReadModel& stored);

// Updates the records of a model that `runner` has. An outdated table stays unchanged, and the runner rebuilds it.
absl::Status RecordOrRebuild(const ServiceParts& parts, const ModelPart& model, store::KeyValue& read_models,
                             projection::ProjectionRunner& runner);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_SCHEMAS_MODEL_RECORDS_H_
