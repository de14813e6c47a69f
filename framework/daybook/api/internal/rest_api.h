#ifndef DAYBOOK_API_INTERNAL_REST_API_H_
#define DAYBOOK_API_INTERNAL_REST_API_H_

#include <memory>
#include <string>
#include <vector>

#include "daybook/api/internal/api.h"
#include "daybook/http/router.h"

namespace daybook::app::internal {

// The REST routes of a service: its own, those of operations, and /openapi.json, which responds with `document`.
std::vector<http::Router::Route> MakeRoutes(const std::shared_ptr<const Api>& api, std::string document);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_REST_API_H_
