#ifndef DAYBOOK_TOOL_STORED_MODELS_H_
#define DAYBOOK_TOOL_STORED_MODELS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace boost::json {
class value;
}  // namespace boost::json

namespace daybook::tool {

// The read models in a data directory or a backup that no service uses. Thread safety: free functions.

// Where each stands, in the form of the service's /models, without what only the service knows. Errors as
// DataSource::Open; kDataLoss: damaged.
absl::StatusOr<boost::json::value> StoredModels(const std::string& name);

// Removes the rows of a read model. The service then builds it again from its log.
// kFailedPrecondition: a service uses the directory, it is a backup, or its log lacks events that were recorded;
// kNotFound: there is no such read model.
absl::Status RemoveStoredModel(const std::string& directory, const std::string& model);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_STORED_MODELS_H_
