#ifndef DAYBOOK_API_INTERNAL_OPENAPI_H_
#define DAYBOOK_API_INTERNAL_OPENAPI_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/api/internal/api.h"

namespace daybook::app::internal {

// The OpenAPI 3.1 description of the service's REST routes. kInvalidArgument: malformed `extension_paths`.
absl::StatusOr<std::string> DescribeApi(const Api& api, const std::string& about, const std::string& version,
                                        const std::vector<std::string>& extension_paths);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_OPENAPI_H_
