#ifndef DAYBOOK_APP_INTERNAL_MODEL_CHECK_H_
#define DAYBOOK_APP_INTERNAL_MODEL_CHECK_H_

#include <atomic>
#include <string_view>

#include "absl/status/status.h"
#include "daybook/projection/projector.h"

namespace daybook::app::internal {

// Engine::CheckModel for the version that is served. `caught_up` caches the result of the slow check.
absl::Status CheckServedModel(const projection::ProjectionRunner& models, std::string_view served,
                              std::atomic<bool>& caught_up);

// Returns CHANGES_PARKED, for a result that may depend on any of the model's parked events.
absl::Status ResultLacksChanges(std::string_view model);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_MODEL_CHECK_H_
