#ifndef DAYBOOK_API_INTERNAL_OPENAPI_WRITES_H_
#define DAYBOOK_API_INTERNAL_OPENAPI_WRITES_H_

#include <vector>

#include "daybook/api/internal/api.h"
#include "daybook/api/internal/openapi/schemas.h"

namespace daybook::app::internal::openapi {

// These return OpenAPI's operation objects.
json::object DescribeCommand(const CommandRoute& route, Schemas& schemas);
json::object DescribeBatch(const std::vector<CommandRoute>& commands, Schemas& schemas);
json::object DescribeOperationLookup(const std::string& path);

}  // namespace daybook::app::internal::openapi

#endif  // DAYBOOK_API_INTERNAL_OPENAPI_WRITES_H_
