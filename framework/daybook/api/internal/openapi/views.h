#ifndef DAYBOOK_API_INTERNAL_OPENAPI_VIEWS_H_
#define DAYBOOK_API_INTERNAL_OPENAPI_VIEWS_H_

#include "daybook/api/internal/api.h"
#include "daybook/api/internal/openapi/schemas.h"

namespace daybook::app::internal::openapi {

// These return OpenAPI's operation objects.
json::object DescribeView(const ViewRoute& route, Schemas& schemas);
json::object DescribeQuery(const QueryRoute& route, Schemas& schemas);

}  // namespace daybook::app::internal::openapi

#endif  // DAYBOOK_API_INTERNAL_OPENAPI_VIEWS_H_
