#ifndef DAYBOOK_API_INTERNAL_OPENAPI_HISTORIES_H_
#define DAYBOOK_API_INTERNAL_OPENAPI_HISTORIES_H_

#include "daybook/api/internal/api.h"
#include "daybook/api/internal/openapi/schemas.h"

namespace daybook::app::internal::openapi {

// Returns OpenAPI's operation object for a History or a StateAt.
json::object DescribeHistory(const HistoryRoute& route, const Engine& engine, Schemas& schemas);

}  // namespace daybook::app::internal::openapi

#endif  // DAYBOOK_API_INTERNAL_OPENAPI_HISTORIES_H_
