#ifndef DAYBOOK_PROJECTION_INTERNAL_PARKED_ERASURES_H_
#define DAYBOOK_PROJECTION_INTERNAL_PARKED_ERASURES_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/projection/projector.h"

namespace daybook::projection::internal {

// Names an old event type that is upcast to an erasing one, so that it is never dropped. Call it after the projections
// are added, and before the runner starts.
void DeclareErasingType(ProjectionRunner& runner, const std::string& type);

// Like ProjectionRunner::IsParked, but for this very version, even if it is not served. From any thread.
bool IsParkedInVersion(const ProjectionRunner& runner, std::string_view version, std::string_view stream_key);

// Returns the keys of the streams whose events the served version has parked; nullopt if there are more than `limit`.
std::optional<std::vector<std::string>> ParkedStreamKeys(const ProjectionRunner& runner, std::string_view model,
                                                         std::size_t limit);

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_PARKED_ERASURES_H_
